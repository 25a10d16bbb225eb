using System.IO.Enumeration;
using System.Text.RegularExpressions;

namespace Cavra.Actors.Cli.Wrap.Keys;

/// <summary>Finds the cloud keys and database passwords in an environment, which an agent could use instead of the drop-ins.</summary>
internal sealed partial class KeyVariables
{
    /// <param name="tokenVariables">The variables that the inventory's clouds log in with.</param>
    /// <param name="keep">The names that stay as they are. * matches any text.</param>
    internal KeyVariables(IEnumerable<KeyValuePair<string, string>> environment, IReadOnlyCollection<string> tokenVariables, string[] keep)
    {
        foreach (var (name, value) in environment.Where(entry => entry.Value.Length > 0).OrderBy(entry => entry.Key, StringComparer.Ordinal))
        {
            var replacement = tokenVariables.Contains(name) || IsKeyName(name) ? null : RemovePassword(value);
            if (replacement == value)
                continue;
            if (keep.Any(pattern => FileSystemName.MatchesSimpleExpression(pattern, name, ignoreCase: false)))
                Kept.Add(name);
            else
                Replacements[name] = replacement;
        }
    }

    /// <summary>The agent's values: null for a key, and the address alone for a connection string.</summary>
    internal OrderedDictionary<string, string?> Replacements { get; } = new(StringComparer.Ordinal);

    /// <summary>The keys that the person has chosen to pass on.</summary>
    internal List<string> Kept { get; } = [];

    private static bool IsKeyName(string name) =>
        ExactNameRegex().IsMatch(name) || (ServiceRegex().IsMatch(name) && SecretRegex().IsMatch(name) && !ModelKeyRegex().IsMatch(name));

    private static string RemovePassword(string value)
    {
        if (DatabaseUrlRegex().IsMatch(value))
            return QueryPasswordRegex().Replace(UrlPasswordRegex().Replace(value, "${user}@"), "").TrimEnd('?', '&');
        return HostSettingRegex().IsMatch(value) ? PasswordSettingRegex().Replace(value, "").TrimEnd() : value;
    }

    [GeneratedRegex(
        @"\A(PGPASSWORD|PGSSLPASSWORD|MC_HOST_.+|AWS_CONTAINER_CREDENTIALS_\w+_URI|AWS_CONTAINER_AUTHORIZATION_TOKEN\w*|AZURE_STORAGE_CONNECTION_STRING)\z",
        RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex ExactNameRegex();

    [GeneratedRegex(
        @"(\A|_)(AWS|S3|R2|B2|MINIO|RCLONE|GOOGLE|GCP|GCLOUD|CLOUDSDK|AZURE|ARM|HCLOUD|HETZNER|DIGITALOCEAN|DO|CLOUDFLARE|CF|LINODE|SCW|VULTR|OCI|OS"
            + "|DB|DATABASE|PG|POSTGRES|POSTGRESQL|MYSQL|MARIADB)_",
        RegexOptions.ExplicitCapture | RegexOptions.IgnoreCase | RegexOptions.CultureInvariant, Timeout.Infinite)]
    private static partial Regex ServiceRegex();

    [GeneratedRegex(
        @"_((SECRET|PASS|PASSWD|PASSWORD|PWD|CREDENTIALS|KEYFILE_JSON|(ACCESS|API|SECRET|ACCOUNT|STORAGE|APPLICATION)_KEY(_ID)?)|TOKEN(_FILE)?|CREDENTIAL_FILE_OVERRIDE)\z",
        RegexOptions.ExplicitCapture | RegexOptions.IgnoreCase | RegexOptions.CultureInvariant, Timeout.Infinite)]
    private static partial Regex SecretRegex();

    // An agent reaches its model with these, and they open no cloud account.
    [GeneratedRegex(@"OPENAI|\AGOOGLE_(\w+_)?API_KEY\z", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex ModelKeyRegex();

    [GeneratedRegex(@"\A(jdbc:)?(postgres|postgresql|postgis|mysql2?|mariadb)(\+\w+)?://", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex DatabaseUrlRegex();

    [GeneratedRegex(@"(?<user>\A[^/]+//[^:/@]*):(?!\d+/)[^\s]*@", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex UrlPasswordRegex();

    [GeneratedRegex("(?<=[?&])password=[^&]*&?", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex QueryPasswordRegex();

    [GeneratedRegex(@"(\A|[ ;])(host|server|dbname|database)=", RegexOptions.ExplicitCapture | RegexOptions.IgnoreCase | RegexOptions.CultureInvariant, Timeout.Infinite)]
    private static partial Regex HostSettingRegex();

    [GeneratedRegex(
        @"(?<=\A|[ ;])(password|pwd)=('[^']*'|[^;]*;|[^ ]*) ?",
        RegexOptions.ExplicitCapture | RegexOptions.IgnoreCase | RegexOptions.CultureInvariant, Timeout.Infinite)]
    private static partial Regex PasswordSettingRegex();
}
