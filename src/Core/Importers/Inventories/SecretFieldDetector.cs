namespace Cavra.Actors.Importers.Inventories;

/// <summary>
/// Detects likely secrets, which inventories often store next to addresses. Labels are visible to everyone who can read runs, so a secret
/// must never become a label.
/// </summary>
public static class SecretFieldDetector
{
    private static readonly string[] SecretKeywords = ["pass", "pwd", "secret", "token", "private", "apikey", "api_key", "credential", "vault"];

    // Next to one of these terms, "private" describes a network and not a secret, as in `private_ip`.
    private static readonly string[] NetworkTerms =
        ["ip", "ips", "ipv4", "ipv6", "address", "addresses", "dns", "host", "hostname", "domain", "subnet", "network", "vlan", "zone", "cidr"];

    /// <summary>Returns whether a field's name or value suggests that it holds a secret.</summary>
    public static bool IsLikelySecret(string name, string value) =>
        SecretKeywords.Any(w => name.Contains(w, StringComparison.OrdinalIgnoreCase) && !(w == "private" && IsNetworkFieldName(name)))
        || value.StartsWith("$ANSIBLE_VAULT", StringComparison.Ordinal)
        || value.StartsWith("-----BEGIN", StringComparison.Ordinal)
        || HasUrlPassword(value);

    private static bool HasUrlPassword(string value) =>
        value.Split("://", 2) is [_, var rest] && rest.Split('/')[0].Split('@') is [var login, _, ..] && login.Contains(':', StringComparison.Ordinal);

    private static bool IsNetworkFieldName(string name)
    {
        var words = name.Split([' ', '_', '-', '.'], StringSplitOptions.RemoveEmptyEntries);
        return words.Any(w => NetworkTerms.Contains(w, StringComparer.OrdinalIgnoreCase)) && !words.Contains("key", StringComparer.OrdinalIgnoreCase);
    }
}
