using System.Text.RegularExpressions;

namespace Cavra.Actors.Redaction.Secrets;

/// <summary>What the name of a field in a credential says about its value.</summary>
internal enum FieldKind
{
    /// <summary>The name says nothing, so the value may be a secret.</summary>
    Unknown,

    /// <summary>Describes where and for whom the credential is, such as <c>namespace</c>.</summary>
    Public,

    /// <summary>Such as <c>token</c> or <c>client-key-data</c>.</summary>
    Secret,
}

/// <summary>Classifies field names. Only an allow-list of names is public.</summary>
internal static partial class FieldNames
{
    private static readonly string[] SecretParts =
        ["pass", "pwd", "secret", "token", "key", "credential", "private", "hook", "dsn", "salt", "cookie"];

    private static readonly string[] SecretWords = ["auth", "pin", "pw", "pat", "otp", "seed"];

    private static readonly HashSet<string> PublicEndings = Split(
        "version kind type name namespace cluster context server host hostname port address endpoint url uri domain region zone location user "
        + "username email database db dbname schema bucket project profile environment env command provider mode sslmode protocol output format "
        + "level timeout arn");

    // An id can be a secret: Vault's secret_id and role_id.
    private static readonly HashSet<string> PublicIds = Split("project client tenant subscription account");

    // In a service account file these are the same addresses for everybody.
    private static readonly HashSet<string> PublicNames = Split("auth_uri token_uri auth_provider_x509_cert_url token_type");

    internal static FieldKind Classify(string name)
    {
        if (PublicNames.Contains(name)) return FieldKind.Public;
        var words = Word().Matches(name).Select(word => word.Value.ToLowerInvariant()).ToArray();
        if (IsSecretGroup(name) || words.Any(SecretWords.Contains)) return FieldKind.Secret;
        return words switch
        {
            [.., var owner, "id"] when PublicIds.Contains(owner) => FieldKind.Public,
            // libpq's variables have no separator: PGHOST.
            [.., var last] when PublicEndings.Contains(last) || (last is ['p', 'g', .. var rest] && PublicEndings.Contains(rest)) => FieldKind.Public,
            _ => FieldKind.Unknown,
        };
    }

    /// <summary>Whether everything in a map or section of this name is secret, such as <c>passwords</c>.</summary>
    internal static bool IsSecretGroup(string name) => SecretParts.Any(part => name.Contains(part, StringComparison.OrdinalIgnoreCase));

    private static HashSet<string> Split(string words) => new(words.Split(' '), StringComparer.OrdinalIgnoreCase);

    [GeneratedRegex("[A-Z]?[a-z0-9]+|[A-Z0-9]+(?![a-z])", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex Word();
}
