using System.Collections.Concurrent;
using System.Net.Http.Json;
using System.Net.Security;
using System.Net.WebSockets;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Testing;

namespace Cavra.Actors.SystemTests.Faults;

/// <summary>
/// A stand-in worker that accepts up to 1,000 sessions, reports their steps as started and never finishes them. It uses the worker protocol
/// with a local worker's certificate and reconnects like a real worker.
/// </summary>
internal sealed class StepHoldingWorkerStandIn : IAsyncDisposable
{
    /// <summary>The maximum number of sessions per worker.</summary>
    public const int MaxSessions = 1000;

    private static readonly TimeSpan HeartbeatInterval = TimeSpan.FromSeconds(5);
    private readonly CancellationTokenSource _stop = new();
    private readonly ConcurrentDictionary<long, string> _held = new();
    private readonly SslClientAuthenticationOptions _tls;
    private readonly HttpClient _http;
    private readonly string _id;
    private readonly Task _connectionLoop;

    private StepHoldingWorkerStandIn(RunningInstallation installation, string id)
    {
        _id = id;
        var folder = installation.Data.GetWorkerDirectory(id);
        using var pem = X509Certificate2.CreateFromPemFile(Path.Combine(folder, "worker.crt"), Path.Combine(folder, "worker.key"));
        _tls = new SslClientAuthenticationOptions
        {
            TargetHost = "localhost",
            ClientCertificates = [X509CertificateLoader.LoadPkcs12(pem.Export(X509ContentType.Pkcs12), null)],
            CertificateChainPolicy = new X509ChainPolicy
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust,
                RevocationMode = X509RevocationMode.NoCheck,
            },
        };
        _tls.CertificateChainPolicy.CustomTrustStore.Add(X509CertificateLoader.LoadCertificateFromFile(Path.Combine(folder, "ca.crt")));
        var handler = new SocketsHttpHandler { SslOptions = _tls };
        _http = new HttpClient(handler) { BaseAddress = new Uri(installation.Dev.Agent), Timeout = TimeSpan.FromSeconds(30) };
        _connectionLoop = RunConnectionLoopAsync();
    }

    public int RunningStepCount => _running.Count;

    private readonly ConcurrentDictionary<long, bool> _running = new();

    /// <summary>Starts the given number of workers, using the installation's local worker certificates.</summary>
    public static IReadOnlyList<StepHoldingWorkerStandIn> StartWorkers(RunningInstallation installation, int count) =>
        [.. Enumerable.Range(1, count).Select(n => new StepHoldingWorkerStandIn(installation, DataDirectory.GetLocalWorkerId(n)))];

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _connectionLoop;
        _http.Dispose();
        _stop.Dispose();
    }

    private async Task RunConnectionLoopAsync()
    {
        using var retryTimer = new PeriodicTimer(TimeSpan.FromMilliseconds(200));
        while (!_stop.IsCancellationRequested)
        {
            try
            {
                await RegisterAndServeAsync();
            }
            catch (Exception e) when (e is HttpRequestException or WebSocketException or OperationCanceledException or IOException)
            {
                // The server is unavailable, so retry.
            }

            try
            {
                await retryTimer.WaitForNextTickAsync(_stop.Token);
            }
            catch (OperationCanceledException)
            {
                return;
            }
        }
    }

    private async Task RegisterAndServeAsync()
    {
        using var registered = await _http.PostAsJsonAsync("/api/v1/agent/register", new
        {
            capabilities = new[] { "shell" },
            network_segment = "local",
            environments = new[] { "dev" },
            max_concurrency = MaxSessions,
            version = "test",
            sandbox = new[] { "dev-flex" },
        }, _stop.Token);
        registered.EnsureSuccessStatusCode();
        using var socket = new ClientWebSocket();
        socket.Options.AddSubProtocol("cavra.agent.batch.v1");
        using var invoker = new HttpMessageInvoker(new SocketsHttpHandler { SslOptions = _tls });
        await socket.ConnectAsync(new UriBuilder(new Uri(_http.BaseAddress!, "/ws/agents/" + _id)) { Scheme = "wss" }.Uri, invoker, _stop.Token);
        using var connectionEnded = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token);
        var heartbeatLoop = RunHeartbeatLoopAsync(connectionEnded.Token);
        try
        {
            await RunReceiveLoopAsync(socket);
        }
        finally
        {
            await connectionEnded.CancelAsync();
            await heartbeatLoop;
        }
    }

    private async Task RunHeartbeatLoopAsync(CancellationToken cancellationToken)
    {
        using var tick = new PeriodicTimer(HeartbeatInterval);
        try
        {
            do
            {
                var sessions = _held.Select(h => new { session_id = h.Key, assignment_id = h.Value }).ToArray();
                var body = new { current_load = sessions.Length, sessions };
                using var response = await _http.PostAsJsonAsync("/api/v1/agent/heartbeat", body, cancellationToken);
            }
            while (await tick.WaitForNextTickAsync(cancellationToken));
        }
        catch (Exception e) when (e is HttpRequestException or OperationCanceledException)
        {
            // Ignore the error, because the WebSocket detects a lost server.
        }
    }

    private async Task RunReceiveLoopAsync(ClientWebSocket socket)
    {
        var buffer = new byte[4 << 20];
        while (true)
        {
            var length = 0;
            ValueWebSocketReceiveResult part;
            do
            {
                part = await socket.ReceiveAsync(buffer.AsMemory(length), _stop.Token);
                length += part.Count;
            }
            while (!part.EndOfMessage);
            if (part.MessageType == WebSocketMessageType.Close) return;
            var lines = Encoding.UTF8.GetString(buffer, 0, length).Split('\n', StringSplitOptions.RemoveEmptyEntries);
            var replies = lines.SelectMany(line => CreateReplies(JsonNode.Parse(line)!.AsObject())).Select(a => a.ToJsonString()).ToList();
            if (replies.Count == 0) continue;
            await socket.SendAsync(Encoding.UTF8.GetBytes(string.Join('\n', replies)), WebSocketMessageType.Text, true, _stop.Token);
        }
    }

    private IEnumerable<JsonObject> CreateReplies(JsonObject frame)
    {
        switch (frame["type"]!.GetValue<string>())
        {
            case "session.assign":
                _held[frame["session_id"]!.GetValue<long>()] = frame["assignment_id"]!.GetValue<string>();
                yield return CreateReplyFrame(frame, "session.ack", ("accepted", true));
                yield return CreateReplyFrame(frame, "session.preflight", ("ok", true), ("checks", new JsonArray()));
                break;
            case "session.command":
                _running[frame["session_id"]!.GetValue<long>()] = true;
                var (step, attempt) = (frame["step_number"]!.DeepClone(), frame["attempt"]!.DeepClone());
                yield return CreateReplyFrame(frame, "step.started", ("step_number", step), ("attempt", attempt), ("is_rollback", false));
                break;
            default:
                break;
        }
    }

    private static JsonObject CreateReplyFrame(JsonObject frame, string type, params (string Name, JsonNode? Value)[] members)
    {
        var reply = new JsonObject
        {
            ["type"] = type,
            ["message_id"] = Guid.NewGuid().ToString("N"),
            ["session_id"] = frame["session_id"]!.DeepClone(),
            ["assignment_id"] = frame["assignment_id"]!.DeepClone(),
        };
        foreach (var (name, value) in members) reply[name] = value;
        return reply;
    }
}
