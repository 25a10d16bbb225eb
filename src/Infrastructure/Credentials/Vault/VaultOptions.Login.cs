namespace Cavra.Actors.Credentials.Vault;

/// <summary>The login settings. A server's login uses the same setting names as a worker's, prefixed with <c>SERVER__</c>.</summary>
public sealed partial record VaultOptions
{
    private const string ServerSection = "SERVER:";
    private const string ServiceAccountTokenFile = "/var/run/secrets/kubernetes.io/serviceaccount/token";

    private static readonly string[] SecretFileSettings = ["SECRET_ID_FILE", "JWT_FILE", "LOGIN_FILE", "CLIENT_KEY_FILE", "TOKEN_FILE"];
    private static readonly string[] LoginSettings =
        ["AUTH", "AUTH_MOUNT", "ROLE_ID", "ROLE", "LOGIN_PATH", "CLIENT_CERT_FILE", .. SecretFileSettings];

    /// <summary>Reads the settings for the server's own login. Returns null if there are none.</summary>
    /// <param name="getSetting">Gets a setting by its configuration key after <c>VAULT:</c>.</param>
    /// <exception cref="VaultSettingException">A setting is missing or invalid.</exception>
    public static VaultOptions? ReadServerLogin(Func<string, string?> getSetting)
    {
        if (LoginSettings.All(name => GetTrimmedSetting(getSetting, ServerSection + name) is null)) return null;
        var options = FromSettings(getSetting, needsLogin: false)
            ?? throw new VaultSettingException("ADDRESS", "is required when the server is configured to log in to Vault");
        return (options with { IsServer = true }).WithLoginSettings(getSetting);
    }

    /// <summary>Lists the files that would let anyone log in to Vault. They must be hidden from steps.</summary>
    /// <param name="getSetting">Gets a setting by its configuration key after <c>VAULT:</c>.</param>
    /// <param name="getVariable">Gets an environment variable.</param>
    public static IEnumerable<string> ListSecretFiles(Func<string, string?> getSetting, Func<string, string?> getVariable)
    {
        string[] names = [.. SecretFileSettings, .. SecretFileSettings.Select(name => ServerSection + name), "REVOKER_TOKEN_FILE", "SSH_TOKEN_FILE"];
        string[] variables =
            GetTrimmedSetting(getSetting, "AWS_STS_ENDPOINT") is null
                ? []
                : ["AWS_WEB_IDENTITY_TOKEN_FILE", "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"];
        return names.Select(name => GetTrimmedSetting(getSetting, name)).Concat(variables.Select(name => GetTrimmedSetting(getVariable, name)))
            .OfType<string>();
    }

    /// <summary>Returns the environment variable name of a login setting, for use in messages.</summary>
    public string GetLoginVariable(string name) => "CAVRA_VAULT__" + QualifySettingName(name);

    private string QualifySettingName(string name) => IsServer ? "SERVER__" + name : name;

    private VaultOptions WithLoginSettings(Func<string, string?> getSetting)
    {
        var method = (FindSetting("AUTH") ?? "approle").ToLowerInvariant();
        var mount = FindSetting("AUTH_MOUNT")?.Trim('/') ?? method;
        var options = this with { AuthMount = mount, LoginPath = $"auth/{mount}/login" };
        return method switch
        {
            "approle" => options.WithRoleLogin(VaultAuthMethod.AppRole, GetRequiredSetting("ROLE_ID"), GetRequiredSetting("SECRET_ID_FILE")),
            "jwt" => options.WithRoleLogin(VaultAuthMethod.Jwt, GetRequiredSetting("ROLE"), GetRequiredSetting("JWT_FILE")),
            "kubernetes" =>
                options.WithRoleLogin(VaultAuthMethod.Kubernetes, GetRequiredSetting("ROLE"), FindSetting("JWT_FILE") ?? ServiceAccountTokenFile),
            "cert" when Addresses.Any(address => address.Scheme != "https") =>
                throw new VaultSettingException("ADDRESS", "must use https for a certificate login"),
            "cert" => options with
            {
                AuthMethod = VaultAuthMethod.Certificate,
                Role = FindSetting("ROLE") ?? "",
                CertificateFile = GetRequiredSetting("CLIENT_CERT_FILE"),
                SecretFile = GetRequiredSetting("CLIENT_KEY_FILE"),
            },
            "aws" => options with
            {
                AuthMethod = VaultAuthMethod.Aws,
                Role = GetRequiredSetting("ROLE"),
                Aws = AwsLoginOptions.FromSettings(name => GetTrimmedSetting(getSetting, name)),
            },
            "endpoint" => options with
            {
                AuthMethod = VaultAuthMethod.Endpoint,
                LoginPath = GetRequiredSetting("LOGIN_PATH").Trim('/'),
                SecretFile = GetRequiredSetting("LOGIN_FILE"),
            },
            "token" when IsServer => options with { AuthMethod = VaultAuthMethod.Token, SecretFile = GetRequiredSetting("TOKEN_FILE") },
            _ => throw new VaultSettingException(
                QualifySettingName("AUTH"), $"must be approle, kubernetes, jwt, cert, aws{(IsServer ? ", token" : "")} or endpoint, not '{method}'"),
        };

        string? FindSetting(string name) => GetTrimmedSetting(getSetting, IsServer ? ServerSection + name : name);

        string GetRequiredSetting(string name) =>
            FindSetting(name) ?? throw new VaultSettingException(QualifySettingName(name), $"is required for the {method} login");
    }

    private VaultOptions WithRoleLogin(VaultAuthMethod method, string role, string secretFile) =>
        this with { AuthMethod = method, Role = role, SecretFile = secretFile };
}
