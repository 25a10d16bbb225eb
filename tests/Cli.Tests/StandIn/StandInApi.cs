using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using System.Net.WebSockets;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Cli.Tests.StandIn;

/// <summary>An HTTP request that <see cref="StandInApi"/> received.</summary>
internal sealed record StandInApiRequest(
    string Method, string Path, string Body, string? Token, string? IdempotencyKey, string? ContentType, string? IfMatch)
{
    /// <summary>Whether the request ended with <c>view=brief</c>, which <see cref="Path"/> omits.</summary>
    public bool IsBrief { get; init; }

    public string Prefer { get; init; } = "";
}

/// <summary>
/// A stand-in for the API: a real HTTP server on a free port that returns the responses a test configures and records each request. The
/// real API has its own tests.
/// </summary>
internal sealed class StandInApi : IAsyncDisposable
{
    private readonly WebApplication _app;
    private readonly Dictionary<string, Queue<(int Status, string Body)>> _responses = [];
    private readonly Dictionary<string, (byte[] Bytes, bool Breaks)> _files = [];
    private readonly Lock _lock = new();
    private readonly ConcurrentQueue<Func<StandInEventConnection, Task>> _eventScripts = new();
    private int _versionProbeCount;

    private StandInApi(WebApplication app) => _app = app;

    internal string Address { get; private set; } = "";

    internal ConcurrentQueue<StandInApiRequest> Requests { get; } = new();

    /// <summary>Headers that are added to every file response.</summary>
    internal Dictionary<string, string> FileHeaders { get; } = [];

    /// <summary>The version headers of every response. Without them, the stand-in is a server of release 1.3.0.</summary>
    internal Dictionary<string, string> VersionHeaders { get; } = new()
    {
        [Wire.ServerVersionHeaders.Version] = "9.9.9",
        [Wire.ServerVersionHeaders.Format] = $"{Operations.FormatLevel.Newest}",
    };

    /// <summary>How often the CLI has asked only for the version. <see cref="Requests"/> omits those requests.</summary>
    internal int VersionProbeCount => _versionProbeCount;

    /// <summary>The response to a request for the version.</summary>
    internal (int Status, string Body) VersionProbeResponse { get; set; } = (200, """{"subject":"olga","tenant":"acme"}""");

    internal static async Task<StandInApi> StartAsync(X509Certificate2? certificate = null)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, listener =>
        {
            if (certificate is null) return;
            // With a callback, Kestrel also serves a certificate that is not meant for servers.
            var tls = new SslServerAuthenticationOptions { ServerCertificate = certificate };
            listener.UseHttps((_, _, _, _) => ValueTask.FromResult(tls), tls);
        }));
        var app = builder.Build();
        var api = new StandInApi(app);
        app.UseWebSockets();
        app.Run(api.HandleRequestAsync);
        await app.StartAsync();
        api.Address = app.Urls.Single();
        return api;
    }

    /// <summary>
    /// Adds a response for a request such as <c>GET /api/v1/hosts</c>. Multiple responses are returned in order, and the last one repeats.
    /// </summary>
    internal StandInApi AddResponse(string route, string body, int status = 200)
    {
        lock (_lock)
        {
            if (!_responses.TryGetValue(route, out var queue)) _responses[route] = queue = new Queue<(int, string)>();
            queue.Enqueue((status, body));
        }
        return this;
    }

    /// <summary>
    /// Serves bytes for a GET, with support for range requests. If <paramref name="interrupt"/> is true, a download from the start is cut off
    /// halfway, as when a server fails.
    /// </summary>
    internal StandInApi AddFile(string path, byte[] bytes, bool interrupt = false)
    {
        lock (_lock) _files[path] = (bytes, interrupt);
        return this;
    }

    /// <summary>Queues a script that handles the next connection to the event WebSocket.</summary>
    internal StandInApi AddEventScript(Func<StandInEventConnection, Task> script)
    {
        _eventScripts.Enqueue(script);
        return this;
    }

    internal StandInApiRequest GetSingleRequest(string method, string path) => Requests.Single(r => r.Method == method && r.Path == path);

    public async ValueTask DisposeAsync()
    {
        await _app.StopAsync(new CancellationToken(canceled: true));
        await _app.DisposeAsync();
    }

    private async Task HandleRequestAsync(HttpContext http)
    {
        if (http.WebSockets.IsWebSocketRequest)
        {
            await HandleEventSocketAsync(http);
            return;
        }
        foreach (var (name, value) in VersionHeaders) http.Response.Headers[name] = value;
        if (http.Request.Headers.CacheControl == "no-cache")
        {
            Interlocked.Increment(ref _versionProbeCount);
            http.Response.StatusCode = VersionProbeResponse.Status;
            await http.Response.WriteAsync(VersionProbeResponse.Body);
            return;
        }
        using var reader = new StreamReader(http.Request.Body, Encoding.UTF8);
        // Tests match paths without the view parameter, so that they apply to both forms of a response.
        var query = http.Request.QueryString.Value ?? "";
        var isBrief = query.EndsWith("view=brief", StringComparison.Ordinal);
        var path = http.Request.Path + (isBrief ? query[..^"?view=brief".Length] : query);
        Requests.Enqueue(
            new StandInApiRequest(
                http.Request.Method,
                path,
                await reader.ReadToEndAsync(),
                GetBearerToken(http),
                http.Request.Headers["Idempotency-Key"],
                http.Request.ContentType,
                http.Request.Headers.IfMatch
            )
            { IsBrief = isBrief, Prefer = http.Request.Headers["Prefer"].ToString() }
        );
        if (FindFile(path) is var (bytes, breaks))
        {
            http.Response.ContentType = "application/zip";
            foreach (var (name, value) in FileHeaders) http.Response.Headers[name] = value;
            var offset = http.Request.GetTypedHeaders().Range is { } range ? (int)range.Ranges.Single().From! : 0;
            if (offset > 0) http.Response.StatusCode = 206;
            // If the body is shorter than Content-Length, Kestrel sends what was written and then closes the connection.
            http.Response.ContentLength = bytes.Length - offset;
            await http.Response.BodyWriter.WriteAsync(breaks && offset == 0 ? bytes.AsMemory(0, bytes.Length / 2) : bytes.AsMemory(offset));
            return;
        }

        var (status, body) = GetNextResponse(http.Request.Method + " " + path) ?? GetNextResponse(http.Request.Method + " " + http.Request.Path.Value)
            ?? GetNextResponse($"{http.Request.Method} {path[..path.LastIndexOf('/')]}/{{id}}")
            ?? (404, """{"code":"not_found","detail":"no such thing","status":404,"trace_id":"t-404"}""");
        http.Response.StatusCode = status;
        http.Response.ContentType = status < 400 ? "application/json" : "application/problem+json";
        await http.Response.WriteAsync(body);
    }

    private async Task HandleEventSocketAsync(HttpContext http)
    {
        if (!_eventScripts.TryDequeue(out var script))
        {
            http.Response.StatusCode = 503;
            return;
        }
        using var socket = await http.WebSockets.AcceptWebSocketAsync();
        await script(new StandInEventConnection(socket, http.Request.Headers["last_event_id"].ToString(), GetBearerToken(http), http.Request.Path));
    }

    private (byte[] Bytes, bool Breaks)? FindFile(string path)
    {
        lock (_lock) return _files.TryGetValue(path, out var file) ? file : null;
    }

    private (int Status, string Body)? GetNextResponse(string route)
    {
        lock (_lock)
        {
            if (!_responses.TryGetValue(route, out var queue)) return null;
            return queue.Count > 1 ? queue.Dequeue() : queue.Peek();
        }
    }

    private static string? GetBearerToken(HttpContext http) =>
        http.Request.Headers.Authorization.ToString() is { Length: > 7 } value ? value[7..] : null;
}

/// <summary>The server side of one event WebSocket connection.</summary>
internal sealed class StandInEventConnection(WebSocket socket, string lastEventId, string? token, string path)
{
    internal string LastEventId { get; } = lastEventId;

    internal string? Token { get; } = token;

    internal string Path { get; } = path;

    internal Task SendAsync(string json) => socket.SendAsync(Encoding.UTF8.GetBytes(json), WebSocketMessageType.Text, true, CancellationToken.None);

    internal async Task CloseAsync(int code)
    {
        await socket.CloseOutputAsync((WebSocketCloseStatus)code, null, CancellationToken.None);
        await WaitForCloseAsync();
    }

    /// <summary>Drops the connection without a close handshake.</summary>
    internal void Abort() => socket.Abort();

    internal async Task WaitForCloseAsync()
    {
        var buffer = new byte[1024];
        try
        {
            while (socket.State is WebSocketState.Open or WebSocketState.CloseSent)
            {
                await socket.ReceiveAsync(buffer, CancellationToken.None);
            }
        }
        catch (Exception e) when (e is WebSocketException or OperationCanceledException)
        {
            // The client disconnected.
        }
    }
}
