using System.Net.Security;
using System.Net.WebSockets;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using System.Threading.Channels;
using Cavra.Actors.Installation.Keys;
using Cavra.Actors.Operations;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;

namespace Cavra.Actors.ApiHost.Tests.Support;

/// <summary>
/// A fake worker that runs no steps and sends the frames that the test chooses. It uses a real WebSocket over TLS with a certificate from
/// the server's CA.
/// </summary>
internal sealed class TestWorker : IAsyncDisposable
{
    private readonly Channel<JsonObject> _received = Channel.CreateUnbounded<JsonObject>();
    private readonly ClientWebSocket _socket = new();
    private readonly SemaphoreSlim _sendLock = new(1, 1);
    private readonly HashSet<long> _acceptedSessions = [];
    private Task _receiveLoop = Task.CompletedTask;
    private int _sentCount;

    private TestWorker(string id, HttpClient http, SslClientAuthenticationOptions tls) => (Id, Http, Tls) = (id, new TestApiClient(http), tls);

    public string Id { get; }

    public TestApiClient Http { get; }

    public SslClientAuthenticationOptions Tls { get; }

    public ClientWebSocket Socket => _socket;

    /// <summary>Whether the test receives inspections. By default, each one succeeds at once.</summary>
    public bool HoldsInspections { get; set; }

    /// <summary>Creates a client for the worker port with a worker certificate, without registering the worker.</summary>
    public static HttpClient CreateHttpClient(TestApiServer host, string id, string tenant)
    {
#pragma warning disable CA2000 // The client owns its handler.
        return new HttpClient(
            new SocketsHttpHandler { SslOptions = CreateTlsOptions(host, host.Authority.IssueWorkerCertificate(id, tenant, DateTimeOffset.UtcNow)) })
        {
            BaseAddress = host.WorkerAddress,
            Timeout = TestApiServer.WaitTimeout,
        };
#pragma warning restore CA2000
    }

    /// <summary>Creates TLS options that trust the server's CA and present the given certificate.</summary>
    public static SslClientAuthenticationOptions CreateTlsOptions(TestApiServer host, IssuedCertificate? certificate) =>
        CreateTlsOptions(host.Authority, certificate);

    /// <summary>Creates TLS options that trust the given CA and present the given certificate.</summary>
    public static SslClientAuthenticationOptions CreateTlsOptions(WorkerCertificateAuthority authority, IssuedCertificate? certificate)
    {
        var root = X509Certificate2.CreateFromPem(authority.CertificatePem);
        var options = new SslClientAuthenticationOptions
        {
            TargetHost = "localhost",
            CertificateChainPolicy = new X509ChainPolicy
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust,
                RevocationMode = X509RevocationMode.NoCheck,
            },
        };
        options.CertificateChainPolicy.CustomTrustStore.Add(root);
        if (certificate is not null)
        {
            using var pem = X509Certificate2.CreateFromPem(certificate.CertificatePem, certificate.KeyPem);
            options.ClientCertificates = [X509CertificateLoader.LoadPkcs12(pem.Export(X509ContentType.Pkcs12), null)];
        }

        return options;
    }

    public static async Task<TestWorker> ConnectAsync(
        TestApiServer host,
        string id,
        string tenant,
        string? protocol = "cavra.agent.batch.v1",
        int concurrency = 8,
        bool hasSsh = false,
        string[]? capabilities = null
    )
    {
        // Use one certificate for both HTTP and the WebSocket, because a worker's key is its identity.
        var tls = CreateTlsOptions(host, host.Authority.IssueWorkerCertificate(id, tenant, DateTimeOffset.UtcNow));
        return await RegisterAndConnectAsync(host, id, tls, protocol, CreateRegistration(concurrency, hasSsh, capabilities));
    }

    /// <summary>Connects a staging worker that reports which policy it enforces.</summary>
    public static Task<TestWorker> ConnectWithPolicyAsync(
        TestApiServer host, string id, string tenant, string policy, params string[] capabilities) => RegisterAndConnectAsync(
        host, id, CreateTlsOptions(host, host.Authority.IssueWorkerCertificate(id, tenant, DateTimeOffset.UtcNow)), "cavra.agent.batch.v1", new
        {
            capabilities = capabilities.Prepend("shell"),
            network_segment = "local",
            environments = new[] { "staging" },
            labels = new { policy, format = $"{FormatLevel.Newest}" },
        });

    /// <summary>Connects a worker that runs commands on hosts, but is not the standard one.</summary>
    public static Task<TestWorker> ConnectCustomAsync(TestApiServer host, string id, string tenant)
    {
        var registration = JsonSerializer.SerializeToNode(CreateRegistration())!;
        registration["capabilities"] = new JsonArray("shell", "preset-team", "ssh-client");
        var tls = CreateTlsOptions(host, host.Authority.IssueWorkerCertificate(id, tenant, DateTimeOffset.UtcNow));
        return RegisterAndConnectAsync(host, id, tls, "cavra.agent.batch.v1", registration);
    }

    /// <summary>Connects a staging worker that declares no sandbox profiles.</summary>
    public static Task<TestWorker> ConnectWithLabelsAsync(TestApiServer host, string id, string tenant, Dictionary<string, string> labels) =>
        RegisterAndConnectAsync(
            host, id, CreateTlsOptions(host, host.Authority.IssueWorkerCertificate(id, tenant, DateTimeOffset.UtcNow)), "cavra.agent.batch.v1", new
            {
                capabilities = new[] { "shell" },
                network_segment = "local",
                environments = new[] { "staging" },
                labels = new Dictionary<string, string>(labels) { ["format"] = $"{FormatLevel.Newest}" },
            });

    /// <summary>Connects a worker again with the same ID and certificate.</summary>
    public static Task<TestWorker> ReconnectAsync(TestApiServer host, TestWorker previous) =>
        RegisterAndConnectAsync(host, previous.Id, previous.Tls, "cavra.agent.batch.v1", CreateRegistration());

    /// <summary>Connects a worker again with other labels, as after an upgrade.</summary>
    public static Task<TestWorker> ReconnectAsync(TestApiServer host, TestWorker previous, IReadOnlyDictionary<string, string> labels)
    {
        var registration = JsonSerializer.SerializeToNode(CreateRegistration())!;
        registration["labels"] = JsonSerializer.SerializeToNode(labels);
        return RegisterAndConnectAsync(host, previous.Id, previous.Tls, "cavra.agent.batch.v1", registration);
    }

    private static async Task<TestWorker> RegisterAndConnectAsync(
        TestApiServer host, string id, SslClientAuthenticationOptions tls, string? protocol, object registration)
    {
#pragma warning disable CA2000 // The client owns its handler.
        var http = new HttpClient(new SocketsHttpHandler { SslOptions = tls })
        {
            BaseAddress = host.WorkerAddress,
            Timeout = TestApiServer.WaitTimeout,
        };
#pragma warning restore CA2000
        var worker = new TestWorker(id, http, tls);
        var registered = await worker.Http.PostAsync("/api/v1/agent/register", registration);
        registered.Status.ShouldBe(200, registered.Text);
        if (protocol is not null) worker._socket.Options.AddSubProtocol(protocol);
        using var invoker = new HttpMessageInvoker(new SocketsHttpHandler { SslOptions = tls });
        await worker._socket.ConnectAsync(
            new UriBuilder(new Uri(host.WorkerAddress, $"/ws/agents/{id}")) { Scheme = "wss" }.Uri,
            invoker,
            CancellationToken.None
        );
        worker._receiveLoop = worker.RunReceiveLoopAsync();
        return worker;
    }

    public static object CreateRegistration(int concurrency = 8, bool hasSsh = false, string[]? capabilities = null) => new
    {
        capabilities = (string[])
            ["shell", StandardWorker.Capability, "preset-team", .. hasSsh ? ["ssh-client"] : Array.Empty<string>(), .. capabilities ?? []],
        network_segment = "local",
        environments = new[] { "dev", "staging", "prod" },
        max_concurrency = concurrency,
        version = "test",
        sandbox = new[] { "prod-critical", "prod-standard", "staging-standard", "dev-flex" },
    };

    /// <summary>Returns the next frame of the given type, discarding other frames.</summary>
    public async Task<JsonObject> ReceiveFrameAsync(string type)
    {
        using var timeout = new CancellationTokenSource(TestApiServer.WaitTimeout);
        while (true)
        {
            var frame = await _received.Reader.ReadAsync(timeout.Token);
            if (frame["type"]!.GetValue<string>() == type) return frame;
            // On a slow machine the acknowledgement can arrive too late, and the session is reassigned. No command is sent until the new
            // assignment is accepted.
            if (frame["type"]!.GetValue<string>() == "session.assign" && _acceptedSessions.Contains(GetSessionId(frame))) await AcknowledgeAssignmentAsync(frame);
        }
    }

    /// <summary>Receives the next assignment, acknowledges it and reports a successful preflight.</summary>
    /// <param name="beforeAck">A callback to await before acknowledging.</param>
    public async Task<JsonObject> AcceptNextAssignmentAsync(Func<Task>? beforeAck = null)
    {
        var assignment = await ReceiveFrameAsync("session.assign");
        if (beforeAck is not null) await beforeAck();
        _acceptedSessions.Add(GetSessionId(assignment));
        await AcknowledgeAssignmentAsync(assignment);
        return assignment;
    }

    /// <summary>Reports that the command's step has started.</summary>
    public Task SendStepStartedAsync(JsonObject command) =>
        SendFramesAsync(
            CreateReplyFrame(
                command,
                "step.started",
                ("step_number", GetInt32(command, "step_number")),
                ("attempt", GetInt32(command, "attempt")),
                ("is_rollback", command["is_rollback"]!.GetValue<bool>())
            )
        );

    /// <summary>Reports the result of the command's step.</summary>
    public Task SendStepResultAsync(JsonObject command, string status = "succeeded", int exitCode = 0, long lastStreamSeq = 0) =>
        SendFramesAsync(CreateResultFrame(command, status, exitCode, lastStreamSeq));

    /// <summary>Accepts every assignment and reports success for every command until the worker is disposed.</summary>
    /// <param name="getOutput">Returns the output for a command. If null, commands produce no output.</param>
    public async Task CompleteAllCommandsAsync(Func<string, string>? getOutput = null)
    {
        await foreach (var frame in _received.Reader.ReadAllAsync())
        {
            switch (frame["type"]!.GetValue<string>())
            {
                case "session.assign":
                    await AcknowledgeAssignmentAsync(frame);
                    break;
                case "session.command":
                    await SendStepStartedAsync(frame);
                    var output = getOutput?.Invoke(frame.ToJsonString()) ?? "";
                    if (output.Length > 0) await SendFramesAsync(CreateOutputFrame(frame, 1, output));
                    await SendStepResultAsync(frame, lastStreamSeq: output.Length > 0 ? 1 : 0);
                    break;
                default:
                    break;
            }
        }
    }

    public static JsonObject CreateResultFrame(JsonObject command, string status = "succeeded", int exitCode = 0, long lastStreamSeq = 0) =>
        CreateReplyFrame(
            command,
            "session.result",
            ("step_number", GetInt32(command, "step_number")),
            ("attempt", GetInt32(command, "attempt")),
            ("is_rollback", command["is_rollback"]!.GetValue<bool>()),
            ("status", status),
            ("exit_code", exitCode),
            ("execution_ms", 3),
            ("last_stream_seq", lastStreamSeq),
            ("reason", status == "succeeded" ? null : "exit_code")
        );

    public static JsonObject CreateOutputFrame(JsonObject command, long sequence, string data, string kind = "stdout") =>
        CreateReplyFrame(
            command,
            "step.output",
            ("step_number", GetInt32(command, "step_number")),
            ("attempt", GetInt32(command, "attempt")),
            ("is_rollback", false),
            ("stream_seq", sequence),
            ("chunk_type", kind),
            ("data", data)
        );

    /// <summary>Creates a frame for the same session and assignment as <paramref name="frame"/>.</summary>
    public static JsonObject CreateReplyFrame(JsonObject frame, string type, params (string Name, JsonNode? Value)[] members)
    {
        var reply = new JsonObject
        {
            ["type"] = type,
            ["message_id"] = Guid.NewGuid().ToString("N"),
            ["session_id"] = frame["session_id"]!.DeepClone(),
            ["assignment_id"] = frame["assignment_id"]!.DeepClone(),
        };
        foreach (var (name, value) in members)
            reply[name] = value;
        return reply;
    }

    public Task SendFramesAsync(params JsonObject[] frames) => SendTextAsync(string.Join('\n', frames.Select(f => f.ToJsonString())));

    public async Task SendTextAsync(string text)
    {
        Interlocked.Increment(ref _sentCount);
        await _sendLock.WaitAsync();
        try
        {
            await _socket.SendAsync(Encoding.UTF8.GetBytes(text), WebSocketMessageType.Text, true, CancellationToken.None);
        }
        finally
        {
            _sendLock.Release();
        }
    }

    public async ValueTask DisposeAsync()
    {
        _socket.Abort();
        await _receiveLoop;
        _socket.Dispose();
        Http.Http.Dispose();
        _sendLock.Dispose();
    }

    /// <summary>Waits for the server to close the WebSocket, and returns the close code and reason.</summary>
    public async Task<(int? Code, string? Reason)> WaitForCloseAsync()
    {
        await _receiveLoop.WaitAsync(TestApiServer.WaitTimeout);
        return ((int?)_socket.CloseStatus, _socket.CloseStatusDescription);
    }

    private Task AcknowledgeAssignmentAsync(JsonObject assignment) =>
        SendFramesAsync(
            CreateReplyFrame(assignment, "session.ack", ("accepted", true)),
            CreateReplyFrame(assignment, "session.preflight", ("ok", true), ("checks", new JsonArray()))
        );

    private static long GetSessionId(JsonObject frame) => frame["session_id"]!.GetValue<long>();

    private static int GetInt32(JsonObject frame, string name) => frame[name]!.GetValue<int>();

    private async Task DeliverAsync(JsonObject frame)
    {
        if (!HoldsInspections && frame["type"]!.ToString() == "session.command" && UnnumberedPreview.IsAttempt(GetInt32(frame, "attempt")))
            await SendStepResultAsync(frame);
        else
            _received.Writer.TryWrite(frame);
    }

    private async Task RunReceiveLoopAsync()
    {
        try
        {
            var buffer = GC.AllocateUninitializedArray<byte>(4 << 20);
            while (true)
            {
                var length = 0;
                ValueWebSocketReceiveResult part;
                do
                {
                    part = await _socket.ReceiveAsync(buffer.AsMemory(length), CancellationToken.None);
                    length += part.Count;
                } while (!part.EndOfMessage);
                if (part.MessageType == WebSocketMessageType.Close)
                    break;
                foreach (var line in Encoding.UTF8.GetString(buffer, 0, length).Split('\n'))
                    await DeliverAsync(JsonNode.Parse(line)!.AsObject());
            }
        }
        catch (Exception e) when (e is WebSocketException or ObjectDisposedException or OperationCanceledException)
        {
            // Either side closed the connection.
        }

        _received.Writer.TryComplete();
    }
}
