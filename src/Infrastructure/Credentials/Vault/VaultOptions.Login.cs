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
    /// <param name="setting">Gets a setting by its configuration key after <c>VAULT:</c>.</param>
    /// <exception cref="VaultSettingException">A setting is missing or invalid.</exception>
    public static VaultOptions? ReadServerLogin(Func<string, string?> setting)
    {
        if (LoginSettings.All(name => Text(setting, ServerSection + name) is null)) return null;
        var options = Read(setting, needsLogin: false) ?? throw new VaultSettingException("ADDRESS", "is required when a server login is configured");
        return (options with { IsServer = true }).ReadLogin(setting);
    }

    /// <summary>Lists the files that would let anyone log in to Vault. They must be hidden from steps.</summary>
    /// <param name="setting">Gets a setting by its configuration key after <c>VAULT:</c>.</param>
    /// <param name="environment">Gets an environment variable.</param>
    public static IEnumerable<string> ListSecretFiles(Func<string, string?> setting, Func<string, string?> environment)
    {
        string[] names = [.. SecretFileSettings, .. SecretFileSettings.Select(name => ServerSection + name), "REVOKER_TOKEN_FILE", "SSH_TOKEN_FILE"];
        string[] variables =
            Text(setting, "AWS_STS_ENDPOINT") is null ? [] : ["AWS_WEB_IDENTITY_TOKEN_FILE", "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"];
        return names.Select(name => Text(setting, name)).Concat(variables.Select(name => Text(environment, name))).OfType<string>();
    }

    /// <summary>Returns the environment variable name of a login setting, for use in messages.</summary>
    public string GetLoginVariable(string name) => "CAVRA_VAULT__" + Qualify(name);

    private string Qualify(string name) => IsServer ? "SERVER__" + name : name;

    private VaultOptions ReadLogin(Func<string, string?> setting)
    {
        var method = (Find("AUTH") ?? "approle").ToLowerInvariant();
        var mount = Find("AUTH_MOUNT")?.Trim('/') ?? method;
        var options = this with { AuthMount = mount, LoginPath = $"auth/{mount}/login" };
        return method switch
        {
            "approle" => options with { Login = VaultLogin.AppRole, Role = Require("ROLE_ID"), SecretFile = Require("SECRET_ID_FILE") },
            "jwt" => options with { Login = VaultLogin.Jwt, Role = Require("ROLE"), SecretFile = Require("JWT_FILE") },
            "kubernetes" =>
                options with { Login = VaultLogin.Kubernetes, Role = Require("ROLE"), SecretFile = Find("JWT_FILE") ?? ServiceAccountTokenFile },
            "cert" when Addresses.Any(address => address.Scheme != "https") =>
                throw new VaultSettingException("ADDRESS", "must be https for a certificate login"),
            "cert" => options with
            {
                Login = VaultLogin.Certificate,
                Role = Find("ROLE") ?? "",
                CertificateFile = Require("CLIENT_CERT_FILE"),
                SecretFile = Require("CLIENT_KEY_FILE"),
            },
            "aws" => options with { Login = VaultLogin.Aws, Role = Require("ROLE"), Aws = AwsLoginOptions.Read(name => Text(setting, name)) },
            "endpoint" =>
                options with { Login = VaultLogin.Endpoint, LoginPath = Require("LOGIN_PATH").Trim('/'), SecretFile = Require("LOGIN_FILE") },
            "token" when IsServer => options with { Login = VaultLogin.Token, SecretFile = Require("TOKEN_FILE") },
            _ => throw new VaultSettingException(
                Qualify("AUTH"), $"must be approle, kubernetes, jwt, cert, aws{(IsServer ? ", token" : "")} or endpoint, not '{method}'"),
        };

        string? Find(string name) => Text(setting, IsServer ? ServerSection + name : name);

        string Require(string name) => Find(name) ?? throw new VaultSettingException(Qualify(name), $"is required for the {method} login");
    }
}
