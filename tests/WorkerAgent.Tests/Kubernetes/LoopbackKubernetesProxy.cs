using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Redaction;
using Cavra.Actors.WorkerAgent.Kubernetes;
using Cavra.Actors.WorkerAgent.Kubernetes.Preview;
using Cavra.Actors.WorkerAgent.Kubernetes.Proxy;

namespace Cavra.Actors.WorkerAgent.Tests.Kubernetes;

/// <summary>The real proxy on loopback instead of in a sandbox, for tests that send their own HTTP requests.</summary>
internal sealed class LoopbackKubernetesProxy : IAsyncDisposable
{
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private KubernetesSession _session = null!;
    private IAsyncDisposable _server = null!;
    private EndPoint _endpoint = null!;

    internal KubernetesProxy Proxy { get; private set; } = null!;

    internal Redactor Redactor { get; } = new(RedactionRules.BuiltIn);

    internal ConcurrentQueue<KubernetesRequestRecord> Records { get; } = new();

    internal static async Task<LoopbackKubernetesProxy> StartAsync(
        KubeAccess access, KubernetesAccessMode mode, bool canStoreRecords = true, IEnumerable<PreviewedChange>? approvedChanges = null)
    {
        var started = new LoopbackKubernetesProxy();
        started._session = await KubernetesSession.OpenAsync(access, null, new(record =>
        {
            started.Records.Enqueue(record);
            return Task.FromResult(canStoreRecords);
        }), default);
        var listener = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        started._endpoint = listener.LocalEndPoint!;
        started.Proxy = new KubernetesProxy(started._session, mode, started.Redactor, null, approvedChanges);
        started._server = await KubernetesProxyServer.StartAsync(listener, started.Proxy);
        return started;
    }

    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        await _server.DisposeAsync();
        Proxy.Dispose();
        _session.Dispose();
        Redactor.Dispose();
    }

    /// <summary>Sends a request with the target exactly as given. Each character of the body is one byte.</summary>
    internal async Task<(int Status, string Body)> SendAsync(
        string method, string target, string? body = null, string? contentType = null, params (string Name, string Value)[] headers)
    {
        using var response = await OpenAsync(method, target, body, contentType, headers);
        return ((int)response.StatusCode, await response.Content.ReadAsStringAsync());
    }

    internal async Task<HttpResponseMessage> OpenAsync(
        string method, string target, string? body = null, string? contentType = null, params (string Name, string Value)[] headers)
    {
        var address = new Uri($"http://{_endpoint}{target}", new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true });
        using var request = new HttpRequestMessage(new(method), address);
        if (body is not null)
        {
            request.Content = new ByteArrayContent(Encoding.Latin1.GetBytes(body));
            request.Content.Headers.TryAddWithoutValidation("Content-Type", contentType ?? (method == "PATCH" ? "application/merge-patch+json" : "application/json"));
        }

        foreach (var (name, value) in headers)
            request.Headers.TryAddWithoutValidation(name, value);
        return await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
    }
}
