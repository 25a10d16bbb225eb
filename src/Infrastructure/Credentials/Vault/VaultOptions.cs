namespace Cavra.Actors.Credentials.Vault;

/// <summary>How this process logs in at Vault.</summary>
public enum VaultLogin
{
    /// <summary><c>auth/approle/login</c> with a role id and a secret id from a file.</summary>
    AppRole,

    /// <summary><c>auth/jwt/login</c> with a role and a token from a file.</summary>
    Jwt,

    /// <summary>Any login endpoint of Vault's, with a body from a file: for example Azure or GCP, where another program writes the file.</summary>
    Endpoint,

    /// <summary>Kubernetes auth, with the pod's service account token.</summary>
    Kubernetes,

    /// <summary>A TLS client certificate.</summary>
    Certificate,

    /// <summary>AWS IAM auth, with a signed STS request.</summary>
    Aws,

    /// <summary>Servers only: a token from a file, without a login.</summary>
    Token,
}

/// <summary>One Vault and how to log in to it (settings <c>CAVRA_VAULT__...</c>, docs/guides/vault.md).</summary>
public sealed partial record VaultOptions
{
    /// <summary>The cluster's nodes, or the one address of what stands before them. Tokens go to these hosts only.</summary>
    public required ImmutableArray<Uri> Addresses { get; init; }

    /// <summary>Name for metrics and ledger.</summary>
    public required string Cluster { get; init; }

    /// <summary>Namespace (Vault Enterprise), or null.</summary>
    public string? Namespace { get; init; }

    /// <summary>The CA that signs Vault's certificate; null trusts the machine's.</summary>
    public string? CaFile { get; init; }

    /// <summary>How to log in.</summary>
    public VaultLogin Login { get; init; } = VaultLogin.AppRole;

    /// <summary>Path below <c>v1/</c> to log in at.</summary>
    public string LoginPath { get; init; } = "";

    /// <summary>The mount of the auth method.</summary>
    public string AuthMount { get; init; } = "";

    /// <summary>Whether this is the server's own login, and not a worker's.</summary>
    public bool IsServer { get; init; }

    /// <summary>The PEM file of the client certificate and its chain. Its key is in <see cref="SecretFile"/>.</summary>
    public string CertificateFile { get; init; } = "";

    /// <summary>The settings of the AWS login, or null for another method.</summary>
    public AwsLoginOptions? Aws { get; init; }

    /// <summary>AppRole: the role id. Other methods: the role's name.</summary>
    public string Role { get; init; } = "";

    /// <summary>File of the secret id, of the token, of the private key, or of the whole login body.</summary>
    public string SecretFile { get; init; } = "";

    /// <summary>Bound of one call.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>Reads the settings; null when there is no address.</summary>
    /// <param name="setting">Answers a setting by its name after <c>CAVRA_VAULT__</c>.</param>
    /// <param name="needsLogin">False for a process that only needs the address, e.g. to revoke with a token of its own.</param>
    /// <exception cref="VaultSettingException">A setting is missing or wrong; the message names it.</exception>
    public static VaultOptions? Read(Func<string, string?> setting, bool needsLogin = true)
    {
        if (Text(setting, "ADDRESS") is not { } address)
            return null;
        var options = new VaultOptions
        {
            Addresses = ReadAddresses(address),
            Cluster = Text(setting, "CLUSTER") ?? "default",
            Namespace = Text(setting, "NAMESPACE"),
            CaFile = Text(setting, "CA_FILE"),
            Timeout = ReadTimeout(Text(setting, "TIMEOUT")),
        };
        return needsLogin ? options.ReadLogin(setting) : options;
    }

    /// <summary>Says where, never with what.</summary>
    public override string ToString() => $"{nameof(VaultOptions)} {{ {Cluster} at {string.Join(", ", Addresses)} by {Login} }}";

    private static ImmutableArray<Uri> ReadAddresses(string text)
    {
        var parts = text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        var addresses = parts.Select(ReadAddress).ToImmutableArray();
        return addresses.IsEmpty ? [ReadAddress(text)] : addresses;
    }

    private static Uri ReadAddress(string text)
    {
        if (!Uri.TryCreate(text, UriKind.Absolute, out var address) || address.Scheme is not ("https" or "http") || address.UserInfo.Length > 0)
            throw new VaultSettingException("ADDRESS", "must be an https URL such as https://vault.example:8200, or a comma-separated list of them");
        // Values and tokens in clear on a network are no better than none.
        return address.Scheme == "https" || address.IsLoopback
            ? address
            : throw new VaultSettingException("ADDRESS", "must be https; http is allowed only for a Vault on a loopback address");
    }

    private static TimeSpan ReadTimeout(string? text)
    {
        if (text is null)
            return TimeSpan.FromSeconds(10);
        var seconds = text.EndsWith('s') ? text[..^1] : text;
        return int.TryParse(seconds, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number is >= 1 and <= 60
            ? TimeSpan.FromSeconds(number)
            : throw new VaultSettingException("TIMEOUT", "must be 1s to 60s");
    }

    private static string? Text(Func<string, string?> setting, string name) =>
        setting(name) is { } text && !string.IsNullOrWhiteSpace(text) ? text.Trim() : null;
}

/// <summary>A Vault setting that a process cannot start with.</summary>
public sealed class VaultSettingException(string name, string problem) : Exception($"CAVRA_VAULT__{name} {problem}");
