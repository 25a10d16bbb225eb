using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;

namespace Cavra.Actors.Cli.Dev.Demo.Kube;

/// <summary>Calls the demo cluster's API server as its administrator. Callers poll, so a failed request is not an error.</summary>
internal sealed class DemoKubeClient : IDisposable
{
    private readonly HttpClient _http;

    internal DemoKubeClient(DemoKubeFiles files)
    {
        var trust = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        trust.CustomTrustStore.ImportFromPemFile(files.Certificate);
        _http = new HttpClient(new SocketsHttpHandler { UseProxy = false, SslOptions = { CertificateChainPolicy = trust } })
        {
            BaseAddress = new Uri(files.ReadAddress()),
            DefaultRequestHeaders = { Authorization = new("Bearer", files.ReadToken()) },
        };
    }

    public void Dispose() => _http.Dispose();

    /// <summary>Sends a request and returns whether it succeeded. The body of a PATCH is a JSON merge patch.</summary>
    internal async Task<bool> SendAsync(HttpMethod method, string path, string? json, CancellationToken cancellationToken) =>
        await TrySendAsync(method, path, json, cancellationToken) is not null;

    /// <summary>Returns the objects of a collection, or none if the request fails.</summary>
    internal async Task<List<JsonNode>> ListAsync(string path, CancellationToken cancellationToken) =>
        await TrySendAsync(HttpMethod.Get, path, null, cancellationToken) is { } text
            ? [.. JsonNode.Parse(text)!["items"]!.AsArray().OfType<JsonNode>()]
            : [];

    private async Task<string?> TrySendAsync(HttpMethod method, string path, string? json, CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(method, path);
        if (json is not null)
            request.Content = new StringContent(json, null, method == HttpMethod.Patch ? "application/merge-patch+json" : "application/json");
        try
        {
            using var response = await _http.SendAsync(request, cancellationToken);
            return response.IsSuccessStatusCode ? await response.Content.ReadAsStringAsync(cancellationToken) : null;
        }
        catch (Exception e) when (e is HttpRequestException or TaskCanceledException && !cancellationToken.IsCancellationRequested)
        {
            return null;
        }
    }
}
