namespace Cavra.Actors.Credentials.Vault;

/// <summary>How this process logs in at Vault.</summary>
public enum VaultLogin
{
    /// <summary><c>auth/approle/login</c> with a role id and a secret id from a file.</summary>
    AppRole,

    /// <summary><c>auth/jwt/login</c> (or Kubernetes' own mount) with a role and a token from a file.</summary>
    Jwt,

    /// <summary>Any login endpoint of Vault's, with a body from a file: cloud IAM (aws, azure, gcp), written by a sidecar that signs it.</summary>
    Endpoint,
}

/// <summary>One Vault and how to log in to it (settings <c>CAVRA_VAULT__...</c>, docs/guides/credentials.md).</summary>
public sealed record VaultOptions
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
    public required string LoginPath { get; init; }

    /// <summary>AppRole: the role id. JWT: the role's name.</summary>
    public string Role { get; init; } = "";

    /// <summary>File of the secret id, of the token, or of the whole login body.</summary>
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
        var login = (Text(setting, "AUTH") ?? "approle").ToLowerInvariant() switch
        {
            "approle" => VaultLogin.AppRole,
            "jwt" => VaultLogin.Jwt,
            "endpoint" => VaultLogin.Endpoint,
            var other => throw new VaultSettingException("AUTH", $"must be approle, jwt or endpoint, not '{other}'"),
        };
        return new VaultOptions
        {
            Addresses = ReadAddresses(address),
            Cluster = Text(setting, "CLUSTER") ?? "default",
            Namespace = Text(setting, "NAMESPACE"),
            CaFile = Text(setting, "CA_FILE"),
            Login = login,
            LoginPath = login switch
            {
                VaultLogin.AppRole => $"auth/{Text(setting, "AUTH_MOUNT") ?? "approle"}/login",
                VaultLogin.Jwt => $"auth/{Text(setting, "AUTH_MOUNT") ?? "jwt"}/login",
                _ => needsLogin ? Needed(setting, "LOGIN_PATH").Trim('/') : "",
            },
            Role = !needsLogin || login == VaultLogin.Endpoint ? "" : Needed(setting, login == VaultLogin.AppRole ? "ROLE_ID" : "ROLE"),
            SecretFile = !needsLogin
                ? ""
                : Needed(
                    setting,
                    login switch
                    {
                        VaultLogin.AppRole => "SECRET_ID_FILE",
                        VaultLogin.Jwt => "JWT_FILE",
                        _ => "LOGIN_FILE",
                    }
                ),
            Timeout = ReadTimeout(Text(setting, "TIMEOUT")),
        };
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
            throw new VaultSettingException("ADDRESS", "must be an https address such as https://vault.example:8200, or several separated by commas");
        // Values and tokens in clear on a network are no better than none.
        return address.Scheme == "https" || address.IsLoopback
            ? address
            : throw new VaultSettingException("ADDRESS", "must be https; http is for a Vault on this machine's loopback only");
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

    private static string Needed(Func<string, string?> setting, string name) =>
        Text(setting, name) ?? throw new VaultSettingException(name, "is missing: CAVRA_VAULT__ADDRESS is set and the worker must log in");
}

/// <summary>A Vault setting that a process cannot start with.</summary>
public sealed class VaultSettingException(string name, string problem) : Exception($"CAVRA_VAULT__{name} {problem}");
