namespace Cavra.Actors.Runbooks.Hosts;

/// <summary>Validates a host's <c>key_exchange</c> setting, which becomes the <c>KexAlgorithms</c> option of the OpenSSH client.</summary>
public static class SshKeyExchange
{
    /// <summary>The value with which an import restores OpenSSH's default algorithms.</summary>
    public const string Default = "default";

    public const int MaxLength = 512;

    /// <summary>The algorithms that a current OpenSSH client offers by default. A host can select from them, but cannot add weaker ones.</summary>
    private static readonly ImmutableArray<string> Allowed =
    [
        "mlkem768x25519-sha256", "sntrup761x25519-sha512", "sntrup761x25519-sha512@openssh.com", "curve25519-sha256", "curve25519-sha256@libssh.org",
        "ecdh-sha2-nistp256", "ecdh-sha2-nistp384", "ecdh-sha2-nistp521", "diffie-hellman-group-exchange-sha256", "diffie-hellman-group16-sha512",
        "diffie-hellman-group18-sha512", "diffie-hellman-group14-sha256",
    ];

    /// <summary>Returns an error message, to follow the field's name, or null if the comma-separated list is valid.</summary>
    public static string? Validate(string algorithms)
    {
        if (algorithms.Length > MaxLength)
            return $"must have at most {MaxLength} characters";
        if (algorithms.Split(',').FirstOrDefault(name => !Allowed.Contains(name, StringComparer.Ordinal)) is not { } invalid)
            return null;
        if (invalid.Length == 0 || invalid.Any(char.IsWhiteSpace) || invalid[0] is '+' or '-' or '^')
            return "must be a comma-separated list of algorithms without spaces or a +, - or ^ prefix, such as curve25519-sha256,ecdh-sha2-nistp256";
        var name = HostSelector.SanitizeForMessage(invalid);
        return invalid.EndsWith("-sha1", StringComparison.Ordinal)
            ? $"must not contain '{name}', which uses SHA-1 and is insecure. Use a modern algorithm such as curve25519-sha256"
            : $"contains the unsupported algorithm '{name}'. Use one or more of: {string.Join(", ", Allowed)}";
    }
}
