namespace Cavra.Actors.Importers.Inventories;

/// <summary>Inventories often hold passwords beside addresses. A label is shown to everybody who may read runs, so none becomes one.</summary>
public static class SecretNames
{
    private static readonly string[] Words = ["pass", "pwd", "secret", "token", "private", "apikey", "api_key", "credential", "vault"];

    // Of networks, private says from where they can be reached.
    private static readonly string[] OfNetwork =
        ["ip", "ips", "ipv4", "ipv6", "address", "addresses", "dns", "host", "hostname", "domain", "subnet", "network", "vlan", "zone", "cidr"];

    /// <summary>Whether a field may hold a secret, by its name or by its value.</summary>
    public static bool IsLikely(string name, string value) =>
        Words.Any(w => name.Contains(w, StringComparison.OrdinalIgnoreCase) && !(w == "private" && IsOfNetwork(name)))
        || value.StartsWith("$ANSIBLE_VAULT", StringComparison.Ordinal)
        || value.StartsWith("-----BEGIN", StringComparison.Ordinal);

    private static bool IsOfNetwork(string name)
    {
        var words = name.Split([' ', '_', '-', '.'], StringSplitOptions.RemoveEmptyEntries);
        return words.Any(w => OfNetwork.Contains(w, StringComparer.OrdinalIgnoreCase)) && !words.Contains("key", StringComparer.OrdinalIgnoreCase);
    }
}
