using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Xunit;

namespace Cavra.Actors.Testing.Vault;

/// <summary>
/// A real, unsealed Vault on loopback, with TLS and a file audit device. Use it as a class fixture, or call <see cref="StartAsync"/>. Mark
/// tests that use it with <see cref="RealVaultFactAttribute"/> and put them in the slow tier.
/// </summary>
public sealed partial class RealVaultFixture : IAsyncLifetime
{
    private VaultProcess? _process;
    private HttpClient? _http;
    private string _unsealKey = "";

    /// <summary>A temporary folder for the files of Vault and of the test.</summary>
    public string Folder { get; } = Directory.CreateTempSubdirectory("cavra-vault-").FullName;

    /// <summary>The HTTPS address of Vault. The certificate is valid only for 127.0.0.1.</summary>
    public Uri Address => _process!.Address;

    /// <summary>The path of the PEM file with the CA that issued Vault's certificate.</summary>
    public string CaFile => Path.Combine(Folder, "ca.crt");

    public string AuditLogFile => Path.Combine(Folder, "audit.log");

    public string RootToken { get; private set; } = "";

    /// <summary>Starts and unseals a Vault. The caller must dispose it.</summary>
    public static async Task<RealVaultFixture> StartAsync()
    {
        var vault = new RealVaultFixture();
        await vault.StartAndUnsealAsync();
        return vault;
    }

    /// <summary>
    /// Starts Vault for a class fixture. Does nothing if Vault is not installed, because the tests of the class are then skipped.
    /// </summary>
    public async ValueTask InitializeAsync()
    {
        if (VaultProcess.SkipReason is null) await StartAndUnsealAsync();
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        _http?.Dispose();
        if (_process is not null) await _process.DisposeAsync();
        Directory.Delete(Folder, recursive: true);
    }

    /// <summary>Calls the Vault API and returns the response, including error statuses.</summary>
    /// <param name="path">The path relative to <c>/v1/</c>.</param>
    /// <param name="body">An object to send as JSON.</param>
    /// <param name="token">The Vault token. Defaults to the root token.</param>
    public async Task<(int Status, JsonNode? Body)> SendAsync(
        HttpMethod method, string path, object? body = null, string? token = null, string? correlationId = null)
    {
        using var request = new HttpRequestMessage(method, new Uri(Address, "/v1/" + path));
        request.Headers.TryAddWithoutValidation("X-Vault-Token", token ?? RootToken);
        if (correlationId is not null) request.Headers.Add("X-Correlation-Id", correlationId);
        if (body is not null) request.Content = new StringContent(JsonSerializer.Serialize(body));
        using var response = await _http!.SendAsync(request);
        var text = await response.Content.ReadAsStringAsync();
        return ((int)response.StatusCode, text.Length == 0 ? null : JsonNode.Parse(text));
    }

    /// <summary>Sends a POST request with the root token. Throws on an error status.</summary>
    public async Task<JsonNode?> WriteAsRootAsync(string path, object? body = null) =>
        GetBodyOrThrow(path, await SendAsync(HttpMethod.Post, path, body));

    /// <summary>Sends a GET request with the root token. Throws on an error status.</summary>
    public async Task<JsonNode> ReadAsRootAsync(string path) => GetBodyOrThrow(path, await SendAsync(HttpMethod.Get, path))!;

    /// <summary>Lists the keys under a path, using the root token.</summary>
    public async Task<IReadOnlyList<string>> ListKeysAsync(string path)
    {
        var response = await SendAsync(HttpMethod.Get, path + "?list=true");
        return response.Status == 404 ? [] : [.. GetBodyOrThrow(path, response)!["data"]!["keys"]!.AsArray().Select(key => (string)key!)];
    }

    /// <summary>Seals Vault. Its data is preserved.</summary>
    public Task SealAsync() => WriteAsRootAsync("sys/seal");

    public Task UnsealAsync() => WriteAsRootAsync("sys/unseal", new { key = _unsealKey });

    /// <summary>Returns the response entries of the audit log. Each entry includes its request.</summary>
    public IReadOnlyList<JsonNode> ReadAuditResponses()
    {
        // The last line may be incomplete.
        var lines = File.ReadAllText(AuditLogFile).Split('\n')[..^1];
        return [.. lines.Select(line => JsonNode.Parse(line)!).Where(entry => (string?)entry["type"] == "response")];
    }

    /// <summary>Returns the correlation ID of an audit log entry, or null if it has none.</summary>
    public static string? GetCorrelationId(JsonNode entry) => (string?)entry["request"]!["headers"]?["x-correlation-id"]?[0];

    private static JsonNode? GetBodyOrThrow(string path, (int Status, JsonNode? Body) response) =>
        response.Status < 300 ? response.Body : throw new InvalidOperationException($"Vault answered {response.Status} for {path}: {response.Body}");

    private async Task StartAndUnsealAsync()
    {
        _process = await VaultProcess.StartAsync(Folder);
        var chainPolicy = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        chainPolicy.CustomTrustStore.ImportFromPemFile(CaFile);
        _http = new HttpClient(new SocketsHttpHandler { UseProxy = false, SslOptions = { CertificateChainPolicy = chainPolicy } });
        var keys = (await WriteAsRootAsync("sys/init", new { secret_shares = 1, secret_threshold = 1 }))!;
        (_unsealKey, RootToken) = ((string)keys["keys"]![0]!, (string)keys["root_token"]!);
        await UnsealAsync();
        await WriteAsRootAsync("sys/audit/file", new { type = "file", options = new { file_path = AuditLogFile } });
        await WriteAsRootAsync("sys/auth/approle", new { type = "approle" });
    }
}
