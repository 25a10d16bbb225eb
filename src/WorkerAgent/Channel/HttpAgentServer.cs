using System.Net;
using System.Net.Http.Json;
using System.Net.Security;
using System.Net.WebSockets;
using System.Text.Json.Serialization;
using Cavra.Actors.Credentials;
using Cavra.Actors.Credentials.Leases;
using Cavra.Actors.Credentials.Memory;
using Cavra.Actors.Hosts;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers;

namespace Cavra.Actors.WorkerAgent.Channel;

/// <summary>
/// The worker's client for the orchestrator's worker port. It uses HTTPS and WebSocket, both authenticated with the worker's client
/// certificate.
/// </summary>
internal sealed partial class HttpAgentServer : IAgentServer
{
    // Responses normally arrive within milliseconds, so a call that times out indicates a network failure.
    private static readonly TimeSpan CallLimit = TimeSpan.FromSeconds(10);

    // Long enough to transfer an input file over a slow connection.
    private static readonly TimeSpan FileLimit = TimeSpan.FromMinutes(2);

    // Long enough for the server to read and hash a 1 TiB artifact.
    private static readonly TimeSpan DigestLimit = TimeSpan.FromHours(2);

    // Responses are typically a few hundred bytes. Even one that revokes a thousand assignments is far below this limit.
    private const long LargestAnswerBytes = 4 * 1024 * 1024;
    private readonly string _name;
    private readonly ImmutableArray<Uri> _addresses;
    private readonly TimeSpan _ping;
    private readonly AddressRotation _rotation;
    private readonly HttpMessageInvoker _socketInvoker;
    private readonly HttpClient _http;
    private readonly Action<string> _badFrame;
    private string _channel;

    /// <summary>Creates a client for one orchestrator.</summary>
    /// <param name="addresses">
    /// The base URLs of the orchestrator's servers, such as <c>https://cavra.example:8443</c>. The first is tried first.
    /// </param>
    /// <param name="tls">Presents the worker's certificate, whose CN is <paramref name="name"/>, and trusts only the worker port's CA.</param>
    /// <param name="ping">The interval between channel pings. The channel is considered lost after three unanswered pings.</param>
    internal HttpAgentServer(
        string name, ImmutableArray<Uri> addresses, SslClientAuthenticationOptions tls, TimeSpan ping, Action<string> badFrame)
    {
        (_name, _addresses, _ping, _badFrame) = (name, addresses, ping, badFrame);
        _channel = $"/ws/agents/{Uri.EscapeDataString(name)}";
#pragma warning disable CA2000 // The rotation owns it.
        var handler = new SocketsHttpHandler
        {
            PooledConnectionIdleTimeout = TimeSpan.FromMinutes(1),
            // Recycle connections periodically. Heartbeats keep a connection from ever going idle, and a renewed certificate is presented
            // only on a new connection.
            PooledConnectionLifetime = TimeSpan.FromMinutes(10),
            ConnectTimeout = CallLimit,
            SslOptions = tls,
            UseProxy = false,
            // Following a redirect would present the worker's certificate to whichever URL the response names.
            AllowAutoRedirect = false,
            UseCookies = false,
            MaxResponseHeadersLength = 32,
        };
#pragma warning restore CA2000
        _rotation = new AddressRotation(addresses, handler);
        _socketInvoker = new HttpMessageInvoker(_rotation, disposeHandler: false);
        _http = new HttpClient(_rotation, disposeHandler: false)
        {
            BaseAddress = addresses[0],
            Timeout = CallLimit,
            MaxResponseContentBufferSize = LargestAnswerBytes,
        };
    }

    /// <inheritdoc/>
    public string Description => string.Join(", ", _addresses);

    /// <inheritdoc/>
    public async Task<AgentTiming> Register(AgentRegistration registration, CancellationToken cancellationToken)
    {
        using var answer = await Call(() =>
            _http.PostAsJsonAsync("/api/v1/agent/register", registration, Info<AgentRegistration>(), cancellationToken)
        );
        await ThrowIfRefused(answer, cancellationToken);
        var registered = await answer.Content.ReadFromJsonAsync(AnswerJson.Default.RegisterAnswer, cancellationToken)
            ?? throw new AgentServerException("unreachable", "the registration response is empty");
        // Accept only a path on the same server, never a URL that points elsewhere.
        if (registered.Channel is ['/', not '/', ..] channel && !channel.Contains('\\', StringComparison.Ordinal))
            _channel = channel;
        return new AgentTiming(
            registered.HeartbeatIntervalS is > 0 and var beat ? TimeSpan.FromSeconds(beat) : AgentTiming.Default.Heartbeat,
            registered.OfflineAfterS is > 0 and var offline ? TimeSpan.FromSeconds(offline) : AgentTiming.Default.OfflineAfter,
            registered.LeaseMs is > 0 and var lease ? TimeSpan.FromMilliseconds(lease) : null);
    }

    /// <inheritdoc/>
    public async Task<HeartbeatReply> Heartbeat(AgentHeartbeat heartbeat, CancellationToken cancellationToken)
    {
        using var answer = await Call(() => _http.PostAsJsonAsync("/api/v1/agent/heartbeat", heartbeat, Info<AgentHeartbeat>(), cancellationToken));
        if (answer.StatusCode == HttpStatusCode.NotFound)
            return new HeartbeatReply(null, []);
        await ThrowIfRefused(answer, cancellationToken);
        return await answer.Content.ReadFromJsonAsync(Info<HeartbeatReply>(), cancellationToken) ?? new HeartbeatReply(null, []);
    }

    /// <inheritdoc/>
    public async Task<IAgentLink> Connect(CancellationToken cancellationToken)
    {
        var socket = new ClientWebSocket();
        try
        {
            socket.Options.AddSubProtocol(FrameCodec.BatchProtocol);
            socket.Options.KeepAliveInterval = _ping;
            socket.Options.KeepAliveTimeout = 3 * _ping;
            var address = new UriBuilder(new Uri(_addresses[0], _channel)) { Scheme = "wss" }.Uri;
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            limit.CancelAfter(CallLimit);
            await socket.ConnectAsync(address, _socketInvoker, limit.Token);
            return new WebSocketAgentLink(socket, _badFrame);
        }
        catch (Exception error) when (!cancellationToken.IsCancellationRequested)
        {
            socket.Dispose();
            throw new AgentServerException("unreachable", $"cannot open a connection to the server: {Reason(error)}", error);
        }
    }

    /// <inheritdoc/>
    public async Task<GrantedLeases> LeaseCredentials(CredentialRun run, CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, CredentialsPath("")) { Content = JsonContent.Create(run, Info<CredentialRun>()) };
        // Read only the headers here. Otherwise HttpClient would copy the secret body into its own buffer.
        using var answer = await Call(() => _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellationToken));
        await ThrowIfRefused(answer, cancellationToken);
        try
        {
            var size = answer.Content.Headers.ContentLength is { } length and <= LeaseAnswer.Limit
                ? (int)length
                : throw new JsonException("the response size is missing or too large");
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            limit.CancelAfter(CallLimit);
            await using var stream = await answer.Content.ReadAsStreamAsync(limit.Token);
            using var body = await SecretBuffer.ReadToEnd(stream, size, limit.Token) ?? throw new JsonException(
                "the response is longer than its declared size");
            return LeaseAnswer.Read(body.GetSpan());
        }
        catch (Exception error)
            when (error is JsonException or HttpRequestException or IOException
                || (error is OperationCanceledException && !cancellationToken.IsCancellationRequested)
            )
        {
            throw new AgentServerException("unreachable", $"the credentials response is incomplete: {error.GetType().Name}");
        }
    }

    /// <inheritdoc/>
    public async Task NoteLeases(CredentialRun run, ImmutableArray<LeaseNote> notes, CancellationToken cancellationToken)
    {
        var body = JsonSerializer.SerializeToNode(run, Info<CredentialRun>())!.AsObject();
        body["notes"] = JsonSerializer.SerializeToNode(notes, Info<ImmutableArray<LeaseNote>>());
        using var content = new StringContent(body.ToJsonString(), System.Text.Encoding.UTF8, "application/json");
        using var answer = await Call(() => _http.PostAsync(CredentialsPath("/notes"), content, cancellationToken));
        await ThrowIfRefused(answer, cancellationToken);
    }

    /// <inheritdoc/>
    public async Task<ImmutableArray<string>> CertifyLogin(CertificateRequest request, CancellationToken cancellationToken)
    {
        var body = JsonSerializer.SerializeToNode(request.Run, Info<CredentialRun>())!.AsObject();
        (body["host"], body["login"], body["nonce"], body["public_key"]) = (request.Host, request.Login, request.Nonce, request.PublicKey);
        if (request.Call != CertifiedCall.Step)
            body[request.Call == CertifiedCall.Files ? "keeps" : "previews"] = true;
        using var content = new StringContent(body.ToJsonString(), System.Text.Encoding.UTF8, "application/json");
        var path = new Uri($"/api/v1/agent/{Uri.EscapeDataString(_name)}/certificates", UriKind.Relative);
        using var answer = await Call(() => _http.PostAsync(path, content, cancellationToken));
        await ThrowIfRefused(answer, cancellationToken);
        var given = await answer.Content.ReadFromJsonAsync(AnswerJson.Default.CertificatesAnswer, cancellationToken);
        return given is { Certificates.IsDefaultOrEmpty: false }
            ? given.Certificates
            : throw new AgentServerException("unreachable", "the response is empty");
    }

    /// <inheritdoc/>
    public async Task<byte[]> LoadFile(SessionId session, string sha256, CancellationToken cancellationToken)
    {
        var path = new Uri($"/api/v1/agent/{Uri.EscapeDataString(_name)}/sessions/{session}/files/{sha256}", UriKind.Relative);
        using var answer = await Call(() => _http.GetAsync(path, HttpCompletionOption.ResponseHeadersRead, cancellationToken));
        await ThrowIfRefused(answer, cancellationToken);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(FileLimit);
        try
        {
            var content = new byte[
                answer.Content.Headers.ContentLength is { } length and <= InputFile.MaxBytes
                    ? (int)length
                    : throw new IOException("the reported file size is missing or too large")
            ];
            await using var stream = await answer.Content.ReadAsStreamAsync(limit.Token);
            await stream.ReadExactlyAsync(content, limit.Token);
            return content;
        }
        catch (Exception error)
            when (error is HttpRequestException or IOException || (error is OperationCanceledException && !cancellationToken.IsCancellationRequested))
        {
            throw new AgentServerException("unreachable", $"the download is incomplete: {error.Message}", error);
        }
    }

    /// <inheritdoc/>
    public async Task<KeptFileRoom> RoomForFiles(SessionId session, CancellationToken cancellationToken)
    {
        using var answer = await Call(() => _http.GetAsync(new Uri(KeptFiles(session), UriKind.Relative), cancellationToken));
        await ThrowIfRefused(answer, cancellationToken);
        return await answer.Content.ReadFromJsonAsync(AnswerJson.Default.KeptFileRoom, cancellationToken)
            ?? throw new AgentServerException("unreachable", "the response is empty");
    }

    /// <inheritdoc/>
    public async Task<KeptFileStand> KeepFile(SessionId session, KeptFilePiece piece, CancellationToken cancellationToken)
    {
        var path = string.Create(CultureInfo.InvariantCulture, $"{KeptFiles(session)}/{piece.Sha256}?size={piece.Size}&offset={piece.Offset}");
        using var content = new ReadOnlyMemoryContent(piece.Content);
        content.Headers.ContentType = new("application/octet-stream");
        using var request = new HttpRequestMessage(HttpMethod.Put, new Uri(_addresses[0], path)) { Content = content };
        // The final, empty chunk needs a longer timeout: the orchestrator rereads the whole file before it responds.
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(piece.Content.IsEmpty ? DigestLimit : FileLimit);
        try
        {
            using var answer = await Call(() => _socketInvoker.SendAsync(request, limit.Token));
            await ThrowIfRefused(answer, limit.Token);
            var stand = await answer.Content.ReadFromJsonAsync(AnswerJson.Default.KeepAnswer, limit.Token);
            return stand is null ? throw new AgentServerException("unreachable", "the response is empty") : new(stand.Stored, stand.Whole);
        }
        catch (Exception error)
            when (error is HttpRequestException or IOException || (error is OperationCanceledException && !cancellationToken.IsCancellationRequested))
        {
            throw new AgentServerException("unreachable", $"the server did not confirm a file chunk: {error.Message}", error);
        }
    }

    /// <inheritdoc/>
    public async Task Drain(CancellationToken cancellationToken)
    {
        using var answer = await Call(() =>
            _http.PostAsync(new Uri($"/api/v1/agent/{Uri.EscapeDataString(_name)}/drain", UriKind.Relative), null, cancellationToken)
        );
        await ThrowIfRefused(answer, cancellationToken);
    }

    /// <inheritdoc/>
    public async Task<bool> Unregister(CancellationToken cancellationToken)
    {
        using var answer = await Call(() =>
            _http.DeleteAsync(new Uri($"/api/v1/agent/{Uri.EscapeDataString(_name)}", UriKind.Relative), cancellationToken)
        );
        if (answer.StatusCode == HttpStatusCode.Conflict)
            return false;
        if (answer.StatusCode != HttpStatusCode.NotFound)
            await ThrowIfRefused(answer, cancellationToken);
        return true;
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        _http.Dispose();
        _socketInvoker.Dispose();
        _rotation.Dispose();
        return ValueTask.CompletedTask;
    }

    private string KeptFiles(SessionId session) => $"/api/v1/agent/{Uri.EscapeDataString(_name)}/sessions/{session}/kept-files";

    private Uri CredentialsPath(string rest) => new($"/api/v1/agent/{Uri.EscapeDataString(_name)}/credentials{rest}", UriKind.Relative);

    private static System.Text.Json.Serialization.Metadata.JsonTypeInfo<T> Info<T>() =>
        (System.Text.Json.Serialization.Metadata.JsonTypeInfo<T>)WireJson.Options.GetTypeInfo(typeof(T));

    private static async Task<HttpResponseMessage> Call(Func<Task<HttpResponseMessage>> call)
    {
        try
        {
            return await call();
        }
        catch (HttpRequestException error)
        {
            throw new AgentServerException("unreachable", Reason(error), error);
        }
        catch (TaskCanceledException error) when (error.InnerException is TimeoutException)
        {
            throw new AgentServerException("unreachable", $"no response within {CallLimit.TotalSeconds:0} s", error);
        }
    }

    private static async Task ThrowIfRefused(HttpResponseMessage answer, CancellationToken cancellationToken)
    {
        if (answer.IsSuccessStatusCode)
            return;
        ProblemAnswer? problem = null;
        try
        {
            problem = await answer.Content.ReadFromJsonAsync(AnswerJson.Default.ProblemAnswer, cancellationToken);
        }
        catch (Exception error) when (error is JsonException or HttpRequestException)
        {
            // The body is not a problem document, so report only the status code.
        }

        throw new AgentServerException(problem?.Code ?? ApiError.Unavailable, problem?.Detail ?? $"the server returned {(int)answer.StatusCode}");
    }

    private static string Reason(Exception error)
    {
        while (error.InnerException is { } inner)
            error = inner;
        return error.Message;
    }

    private sealed record RegisterAnswer(double HeartbeatIntervalS, double OfflineAfterS, double LeaseMs, string? Channel);

    private sealed record KeepAnswer(long Stored, bool Whole);

    private sealed record CertificatesAnswer(ImmutableArray<string> Certificates);

    private sealed record ProblemAnswer(string? Code, string? Detail);

    [JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower)]
    [JsonSerializable(typeof(RegisterAnswer))]
    [JsonSerializable(typeof(ProblemAnswer))]
    [JsonSerializable(typeof(CertificatesAnswer))]
    [JsonSerializable(typeof(KeepAnswer))]
    [JsonSerializable(typeof(KeptFileRoom))]
    private sealed partial class AnswerJson : JsonSerializerContext;
}
