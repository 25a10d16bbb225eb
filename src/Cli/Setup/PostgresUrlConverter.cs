using System.Data.Common;
using System.Text.RegularExpressions;

namespace Cavra.Actors.Cli.Setup;

/// <summary>Converts a <c>postgresql://</c> URL, as hosted databases provide it, to the server's connection string.</summary>
internal static class PostgresUrlConverter
{
    private static readonly Dictionary<string, string> Keywords = new(StringComparer.Ordinal)
    {
        ["host"] = "Host",
        ["port"] = "Port",
        ["dbname"] = "Database",
        ["user"] = "Username",
        ["password"] = "Password",
        ["passfile"] = "Passfile",
        ["sslmode"] = "SSL Mode",
        ["sslrootcert"] = "Root Certificate",
        ["sslcert"] = "SSL Certificate",
        ["sslkey"] = "SSL Key",
        ["channel_binding"] = "Channel Binding",
        ["connect_timeout"] = "Timeout",
        ["application_name"] = "Application Name",
        ["options"] = "Options",
    };

    // `Uri` cannot parse a list of hosts, or a socket's folder as the host.
    private static BoundedRegex UrlPattern => field ??= new(
        @"^postgres(ql)?://((?<user>[^:@/]*)(:(?<password>[^@/]*))?@)?(?<host>[^@/?\s]*?)(:(?<port>[0-9]{1,5}))?(/(?<dbname>[^@?\s]*))?(\?(?<query>\S*))?$",
        RegexOptions.ExplicitCapture, limitMs: 5000);

    /// <summary>Returns other text unchanged. Errors quote no part of the URL, because any part may be a misplaced password.</summary>
    internal static string ToConnectionString(string text)
    {
        if (!text.StartsWith("postgresql://", StringComparison.Ordinal) && !text.StartsWith("postgres://", StringComparison.Ordinal)) return text;
        var values = ReadParameters(text);
        if (!values.ContainsKey("host")) throw CreateError("must name a host");
        // The server uses the system's CAs unless it is given a file.
        if (values.GetValueOrDefault("sslrootcert") == "system")
        {
            values.Remove("sslrootcert");
            values["sslmode"] = "verify-full";
        }

        var builder = new DbConnectionStringBuilder();
        foreach (var (name, value) in values)
        {
            if (value.Any(char.IsControl)) throw CreateError("must not contain control characters");
            builder[Keywords[name]] = name == "sslmode" ? ConvertSslMode(value) : value;
        }

        return builder.ConnectionString;
    }

    private static Dictionary<string, string> ReadParameters(string url)
    {
        var match = UrlPattern.Match(url);
        if (!match.Success) throw CreateError("must have the form postgresql://USER:PASSWORD@HOST/DATABASE. In a password, write @ as %40 and / as %2F");
        var values = Keywords.Keys.Where(name => match.Groups[name].Length > 0)
            .ToDictionary(name => name, name => Uri.UnescapeDataString(match.Groups[name].Value), StringComparer.Ordinal);
        if (values.TryGetValue("host", out var host))
        {
            // In a list, the last port belongs only to the last host.
            if (!host.Contains(',', StringComparison.Ordinal)) values["host"] = host.Trim('[', ']');
            else if (values.Remove("port", out var port)) values["host"] = $"{host}:{port}";
        }

        foreach (var parameter in match.Groups["query"].Value.Split('&', StringSplitOptions.RemoveEmptyEntries))
        {
            if (parameter.Split('=', 2) is not [var name, var value] || !Keywords.ContainsKey(name))
                throw CreateError($"can have only these parameters: {string.Join(", ", Keywords.Keys)}");
            values[name] = Uri.UnescapeDataString(value);
        }

        return values;
    }

    private static string ConvertSslMode(string mode) => mode switch
    {
        "disable" or "allow" or "prefer" or "require" => mode,
        "verify-ca" => "VerifyCA",
        "verify-full" => "VerifyFull",
        _ => throw CreateError("has an unknown sslmode. Use one such as require or verify-full"),
    };

    private static CliFailureException CreateError(string problem) =>
        CliFailureException.WithCode("database_setting_invalid", $"the database URL {problem}.", ExitCodes.Usage);
}
