using System.Text.RegularExpressions;

namespace Cavra.Actors.Redaction.Secrets;

/// <summary>Classifies a credential field's value based on the field's name.</summary>
internal enum CredentialFieldKind
{
    /// <summary>The name is not recognized, so the value may be a secret.</summary>
    Unknown,

    /// <summary>A field that describes where or for whom the credential applies, such as <c>namespace</c>.</summary>
    Public,

    /// <summary>A secret field, such as <c>token</c> or <c>client-key-data</c>.</summary>
    Secret,
}

/// <summary>Classifies credential fields by name. Only names on an allow list are considered public.</summary>
internal static partial class CredentialFieldClassifier
{
    private static readonly string[] SecretSubstrings =
        ["pass", "pwd", "secret", "token", "key", "credential", "private", "hook", "dsn", "salt", "cookie"];

    private static readonly string[] SecretTerms = ["auth", "pin", "pw", "pat", "otp", "seed"];

    private static readonly HashSet<string> PublicEndings = CreateSet(
        "version kind type name namespace cluster context server host hostname port address endpoint url uri domain region zone location user "
        + "username email database db dbname schema bucket project profile environment env command provider mode sslmode protocol output format "
        + "level timeout arn");

    // Only these IDs are public. Others can be secrets, such as Vault's `secret_id` and `role_id`.
    private static readonly HashSet<string> PublicIds = CreateSet("project client tenant subscription account");

    // In a service account file, these fields have the same values for everyone.
    private static readonly HashSet<string> PublicNames = CreateSet("auth_uri token_uri auth_provider_x509_cert_url token_type");

    internal static CredentialFieldKind ClassifyByName(string name)
    {
        if (PublicNames.Contains(name)) return CredentialFieldKind.Public;
        var words = NamePartRegex().Matches(name).Select(word => word.Value.ToLowerInvariant()).ToArray();
        if (IsSecretGroup(name) || words.Any(SecretTerms.Contains)) return CredentialFieldKind.Secret;
        return words switch
        {
            [.., var owner, "id"] when PublicIds.Contains(owner) => CredentialFieldKind.Public,
            // libpq variable names have no separator, as in `PGHOST`.
            [.., var last] when PublicEndings.Contains(last) || (last is ['p', 'g', .. var rest] && PublicEndings.Contains(rest)) =>
                CredentialFieldKind.Public,
            _ => CredentialFieldKind.Unknown,
        };
    }

    /// <summary>Returns whether everything in a map or section with this name, such as <c>passwords</c>, is secret.</summary>
    internal static bool IsSecretGroup(string name) => SecretSubstrings.Any(part => name.Contains(part, StringComparison.OrdinalIgnoreCase));

    private static HashSet<string> CreateSet(string words) => new(words.Split(' '), StringComparer.OrdinalIgnoreCase);

    [GeneratedRegex("[A-Z]?[a-z0-9]+|[A-Z0-9]+(?![a-z])", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex NamePartRegex();
}
