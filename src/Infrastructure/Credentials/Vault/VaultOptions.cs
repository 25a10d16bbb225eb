namespace Cavra.Actors.Credentials.Vault;

/// <summary>The auth method that this process uses to log in to Vault.</summary>
public enum VaultAuthMethod
{
    /// <summary>AppRole auth (<c>auth/approle/login</c>), with a role ID and a secret ID read from a file.</summary>
    AppRole,

    /// <summary>JWT auth (<c>auth/jwt/login</c>), with a role and a token read from a file.</summary>
    Jwt,

    /// <summary>
    /// Any Vault login endpoint, with the request body read from a file. Use it for methods such as Azure or GCP, where another program
    /// writes the file.
    /// </summary>
    Endpoint,

    /// <summary>Kubernetes auth, with the pod's service account token.</summary>
    Kubernetes,

    /// <summary>A TLS client certificate.</summary>
    Certificate,

    /// <summary>AWS IAM auth, with a signed STS request.</summary>
    Aws,

    /// <summary>A token read from a file, without a login. Only servers can use it.</summary>
    Token,
}

/// <summary>The connection and login settings for one Vault cluster (<c>CAVRA_VAULT__...</c>, see <c>docs/guides/vault.md</c>).</summary>
public sealed partial record VaultOptions
{
    /// <summary>The URLs of the cluster's nodes, or of a load balancer in front of them. Tokens are sent only to these hosts.</summary>
    public required ImmutableArray<Uri> Addresses { get; init; }

    /// <summary>The Vault cluster name used in metrics and the lease ledger.</summary>
    public required string Cluster { get; init; }

    /// <summary>The Vault Enterprise namespace, or null.</summary>
    public string? Namespace { get; init; }

    /// <summary>The PEM file of the CA that signs Vault's certificate, or null to use the system trust store.</summary>
    public string? CaFile { get; init; }

    public VaultAuthMethod AuthMethod { get; init; } = VaultAuthMethod.AppRole;

    /// <summary>The login endpoint's path, relative to <c>v1/</c>.</summary>
    public string LoginPath { get; init; } = "";

    /// <summary>The mount path of the auth method.</summary>
    public string AuthMount { get; init; } = "";

    /// <summary>Whether these options are for a server's own login instead of a worker's.</summary>
    public bool IsServer { get; init; }

    /// <summary>The PEM file of the client certificate and its chain. Its key is in <see cref="SecretFile"/>.</summary>
    public string CertificateFile { get; init; } = "";

    /// <summary>The settings of the AWS login, or null for another method.</summary>
    public AwsLoginOptions? Aws { get; init; }

    /// <summary>The role ID for AppRole, or the role name for other auth methods.</summary>
    public string Role { get; init; } = "";

    /// <summary>The file that contains the secret ID, token, private key or complete login body, depending on the auth method.</summary>
    public string SecretFile { get; init; } = "";

    /// <summary>The timeout for a single call.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>Reads the options from settings. Returns null if no Vault address is configured.</summary>
    /// <param name="getSetting">Gets a setting by its name after <c>CAVRA_VAULT__</c>.</param>
    /// <param name="needsLogin">False if the process needs only the address, for example to revoke leases with a separate token.</param>
    /// <exception cref="VaultSettingException">A setting is missing or invalid. The message names the setting.</exception>
    public static VaultOptions? FromSettings(Func<string, string?> getSetting, bool needsLogin = true)
    {
        if (GetTrimmedSetting(getSetting, "ADDRESS") is not { } address)
            return null;
        var options = new VaultOptions
        {
            Addresses = ReadAddresses(address),
            Cluster = GetTrimmedSetting(getSetting, "CLUSTER") ?? "default",
            Namespace = GetTrimmedSetting(getSetting, "NAMESPACE"),
            CaFile = GetTrimmedSetting(getSetting, "CA_FILE"),
            Timeout = ReadTimeout(GetTrimmedSetting(getSetting, "TIMEOUT")),
        };
        return needsLogin ? options.WithLoginSettings(getSetting) : options;
    }

    /// <summary>Returns the cluster, addresses and auth method, never any credentials.</summary>
    public override string ToString() => $"{nameof(VaultOptions)} {{ {Cluster} at {string.Join(", ", Addresses)} by {AuthMethod} }}";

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
        // Plain HTTP would expose secrets and tokens on the network, so allow it only on loopback.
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
            : throw new VaultSettingException("TIMEOUT", "must be between 1s and 60s");
    }

    private static string? GetTrimmedSetting(Func<string, string?> getSetting, string name) =>
        getSetting(name) is { } text && !string.IsNullOrWhiteSpace(text) ? text.Trim() : null;
}

/// <summary>Thrown when a missing or invalid Vault setting prevents the process from starting.</summary>
public sealed class VaultSettingException(string name, string problem) : Exception($"CAVRA_VAULT__{name} {problem}");
