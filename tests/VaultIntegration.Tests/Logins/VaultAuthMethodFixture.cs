using System.Buffers.Text;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Cavra.Actors.Testing.Vault;
using Microsoft.AspNetCore.Http;

namespace Cavra.Actors.VaultIntegration.Tests.Logins;

/// <summary>Enables auth methods in a real Vault. Kubernetes auth calls a TokenReview stand-in.</summary>
internal sealed class VaultAuthMethodFixture(RealVaultFixture vault) : IAsyncDisposable
{
    private const string Subject = "system:serviceaccount:cavra:server";
    private static readonly string[] Audiences = ["vault"];
    private static readonly DateTimeOffset ValidFrom = new(DateTime.UtcNow.Date.AddDays(-1), TimeSpan.Zero);
    private static readonly DateTimeOffset ValidUntil = ValidFrom.AddDays(3);
    private readonly string _mount = "team/auth-" + Guid.NewGuid().ToString("N")[..8];
    private readonly ECDsa _key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
    private X509Certificate2? _intermediate;
    private LoopbackServer? _tokenReview;

    /// <summary>Converts a worker's login settings to the equivalent server login settings.</summary>
    public static Dictionary<string, string?> ToServerSettings(Dictionary<string, string?> settings) =>
        settings.ToDictionary(s => s.Key is "ADDRESS" or "CA_FILE" ? s.Key : "SERVER:" + s.Key, s => s.Value, StringComparer.Ordinal);

    /// <summary>Returns the settings of a worker that logs in with the method and receives five-minute tokens.</summary>
    public async Task<Dictionary<string, string?>> EnableAuthMethodAsync(string method)
    {
        if (method is "approle" or "endpoint") return await CreateAppRoleAsync(method);
        await vault.WriteAsRootAsync("sys/auth/" + _mount, new { type = method });
        var settings = new Dictionary<string, string?>(vault.CreateSettings(), StringComparer.Ordinal)
        {
            ["AUTH"] = method,
            ["AUTH_MOUNT"] = _mount,
            ["ROLE"] = "cavra",
        };
        if (method == "cert") await EnableCertificatesAsync(settings);
        else settings["JWT_FILE"] = vault.WriteTempFile(await (method == "jwt" ? EnableJwtAsync() : EnableKubernetesAsync()) + "\n");
        return settings;
    }

    /// <summary>Replaces the client certificate and its key. Vault knows only the root, so the chain must be sent.</summary>
    public void IssueCertificate(Dictionary<string, string?> settings)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=cavra", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension([new Oid("1.3.6.1.5.5.7.3.2")], critical: false));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        using var leaf = request.Create(_intermediate!, ValidFrom, ValidUntil, RandomNumberGenerator.GetBytes(8));
        File.WriteAllText(settings["CLIENT_CERT_FILE"]!, leaf.ExportCertificatePem() + "\n" + _intermediate!.ExportCertificatePem());
        File.WriteAllText(settings["CLIENT_KEY_FILE"]!, key.ExportPkcs8PrivateKeyPem());
    }

    public async ValueTask DisposeAsync()
    {
        _key.Dispose();
        _intermediate?.Dispose();
        if (_tokenReview is not null) await _tokenReview.DisposeAsync();
    }

    private static CertificateRequest CreateCaRequest(string name, ECDsa key)
    {
        var request = new CertificateRequest("CN=" + name, key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority());
        return request;
    }

    private static async Task ReviewTokenAsync(HttpContext context, string validToken)
    {
        var isValid = (await LoopbackServer.ReadBodyAsync(context)).Contains($"\"{validToken}\"", StringComparison.Ordinal);
        var status = new { authenticated = isValid, user = new { username = Subject, uid = "uid-1" }, audiences = Audiences };
        await LoopbackServer.WriteResponseAsync(context, 201, "application/json", JsonSerializer.Serialize(new { status }));
    }

    private async Task<Dictionary<string, string?>> CreateAppRoleAsync(string method)
    {
        var settings = await vault.CreateAppRoleAsync("");
        if (method == "approle") return settings;
        var body = new { role_id = settings["ROLE_ID"], secret_id = File.ReadAllText(settings["SECRET_ID_FILE"]!).Trim() };
        return new(vault.CreateSettings(), StringComparer.Ordinal)
        {
            ["AUTH"] = "endpoint",
            ["LOGIN_PATH"] = "auth/approle/login",
            ["LOGIN_FILE"] = vault.WriteTempFile(JsonSerializer.Serialize(body)),
        };
    }

    private async Task<string> EnableJwtAsync()
    {
        await vault.WriteAsRootAsync(
            $"auth/{_mount}/config", new { jwt_validation_pubkeys = _key.ExportSubjectPublicKeyInfoPem(), jwt_supported_algs = "ES256" });
        await vault.WriteAsRootAsync(
            $"auth/{_mount}/role/cavra", new { role_type = "jwt", user_claim = "sub", bound_audiences = "vault", token_ttl = "5m" });
        return CreateJwt();
    }

    private async Task<string> EnableKubernetesAsync()
    {
        var jwt = CreateJwt();
        _tokenReview = await LoopbackServer.StartAsync(context => ReviewTokenAsync(context, jwt));
        await vault.WriteAsRootAsync(
            $"auth/{_mount}/config",
            new { kubernetes_host = _tokenReview.Address, kubernetes_ca_cert = File.ReadAllText(vault.CaFile), disable_local_ca_jwt = true });
        await vault.WriteAsRootAsync(
            $"auth/{_mount}/role/cavra",
            new { bound_service_account_names = "server", bound_service_account_namespaces = "cavra", audience = "vault", token_ttl = "5m" });
        return jwt;
    }

    private async Task EnableCertificatesAsync(Dictionary<string, string?> settings)
    {
        using var rootKey = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var root = CreateCaRequest("root", rootKey).CreateSelfSigned(ValidFrom, ValidUntil);
        using var intermediate = CreateCaRequest("intermediate", _key).Create(root, ValidFrom, ValidUntil, [1]);
        _intermediate = intermediate.CopyWithPrivateKey(_key);
        await vault.WriteAsRootAsync($"auth/{_mount}/certs/cavra", new { certificate = root.ExportCertificatePem(), token_ttl = "5m" });
        (settings["CLIENT_CERT_FILE"], settings["CLIENT_KEY_FILE"]) = (vault.WriteTempFile(""), vault.WriteTempFile(""));
        IssueCertificate(settings);
    }

    private string CreateJwt()
    {
        var now = DateTimeOffset.UtcNow.ToUnixTimeSeconds();
        var claims = new Dictionary<string, object>(StringComparer.Ordinal)
        {
            ["sub"] = Subject,
            ["aud"] = Audiences,
            ["iat"] = now,
            ["exp"] = now + 3600,
            ["kubernetes.io"] = new { @namespace = "cavra", serviceaccount = new { name = "server", uid = "uid-1" } },
        };
        var content = Base64Url.EncodeToString("""{"alg":"ES256"}"""u8) + "." + Base64Url.EncodeToString(JsonSerializer.SerializeToUtf8Bytes(claims));
        return content + "." + Base64Url.EncodeToString(_key.SignData(Encoding.ASCII.GetBytes(content), HashAlgorithmName.SHA256));
    }
}
