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
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Queries;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers;

namespace Cavra.Actors.WorkerAgent.Channel;

/// <summary>
/// The worker's client for the orchestrator's worker port. It uses HTTPS and WebSocket, both authenticated with the worker's client
/// certificate.
/// </summary>
internal sealed partial class HttpOrchestratorClient : IOrchestratorClient
{
    // Responses normally arrive within milliseconds, so a call that times out indicates a network failure.
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);

    // Long enough to transfer an input file over a slow connection.
    private static readonly TimeSpan FileTransferTimeout = TimeSpan.FromMinutes(2);

    // Long enough for the server to read and hash a 1 TiB artifact.
    private static readonly TimeSpan DigestTimeout = TimeSpan.FromHours(2);

    // Responses are typically a few hundred bytes. Even one that revokes a thousand assignments is far below this limit.
    private const long MaxResponseBytes = 4 * 1024 * 1024;
    private readonly string _name;
    private readonly ImmutableArray<Uri> _addresses;
    private readonly TimeSpan _pingInterval;
    private readonly AddressFailoverHandler _failoverHandler;
    private readonly HttpMessageInvoker _socketInvoker;
    private readonly HttpClient _http;
    private readonly Action<string> _onInvalidFrame;
    private string _channelPath;

    /// <summary>Creates a client for one orchestrator.</summary>
    /// <param name="addresses">
    /// The base URLs of the orchestrator's servers, such as <c>https://cavra.example:8443</c>. The first is tried first.
    /// </param>
    /// <param name="tls">Presents the worker's certificate, whose CN is <paramref name="name"/>, and trusts only the worker port's CA.</param>
    /// <param name="pingInterval">The interval between channel pings. The channel is considered lost after three unanswered pings.</param>
    internal HttpOrchestratorClient(
        string name, ImmutableArray<Uri> addresses, SslClientAuthenticationOptions tls, TimeSpan pingInterval, Action<string> onInvalidFrame,
        IWebProxy? proxy = null)
    {
        (_name, _addresses, _pingInterval, _onInvalidFrame) = (name, addresses, pingInterval, onInvalidFrame);
        _channelPath = $"/ws/agents/{Uri.EscapeDataString(name)}";
#pragma warning disable CA2000 // The rotation owns it.
        var handler = new SocketsHttpHandler
        {
            PooledConnectionIdleTimeout = TimeSpan.FromMinutes(1),
            // Recycle connections periodically. Heartbeats keep a connection from ever going idle, and a renewed certificate is presented
            // only on a new connection.
            PooledConnectionLifetime = TimeSpan.FromMinutes(10),
            ConnectTimeout = RequestTimeout,
            SslOptions = tls,
            UseProxy = proxy is not null,
            Proxy = proxy,
            // Following a redirect would present the worker's certificate to whichever URL the response names.
            AllowAutoRedirect = false,
            UseCookies = false,
            MaxResponseHeadersLength = 32,
        };
#pragma warning restore CA2000
        _failoverHandler = new AddressFailoverHandler(addresses, handler);
        _socketInvoker = new HttpMessageInvoker(_failoverHandler, disposeHandler: false);
        _http = new HttpClient(_failoverHandler, disposeHandler: false)
        {
            BaseAddress = addresses[0],
            Timeout = RequestTimeout,
            MaxResponseContentBufferSize = MaxResponseBytes,
        };
    }

    /// <inheritdoc/>
    public string Description => string.Join(", ", _addresses);

    /// <inheritdoc/>
    public async Task<WorkerTimingSettings> RegisterWorkerAsync(AgentRegistration registration, CancellationToken cancellationToken)
    {
        using var response = await SendRequestAsync(() =>
            _http.PostAsJsonAsync("/api/v1/agent/register", registration, GetJsonTypeInfo<AgentRegistration>(), cancellationToken)
        );
        await EnsureSuccessStatusAsync(response, cancellationToken);
        var registered = await response.Content.ReadFromJsonAsync(AnswerJson.Default.RegisterAnswer, cancellationToken)
            ?? throw new OrchestratorClientException("unreachable", "the registration response is empty");
        // Accept only a path on the same server, never a URL that points elsewhere.
        if (registered.Channel is ['/', not '/', ..] channel && !channel.Contains('\\', StringComparison.Ordinal))
            _channelPath = channel;
        return new WorkerTimingSettings(
            registered.HeartbeatIntervalS is > 0 and var heartbeatSeconds
                ? TimeSpan.FromSeconds(heartbeatSeconds)
                : WorkerTimingSettings.Default.HeartbeatInterval,
            registered.OfflineAfterS is > 0 and var offlineSeconds ? TimeSpan.FromSeconds(offlineSeconds) : WorkerTimingSettings.Default.OfflineAfter,
            registered.LeaseMs is > 0 and var leaseMs ? TimeSpan.FromMilliseconds(leaseMs) : null);
    }

    /// <inheritdoc/>
    public async Task<HeartbeatReply> SendHeartbeatAsync(AgentHeartbeat heartbeat, CancellationToken cancellationToken)
    {
        using var response = await SendRequestAsync(
            () => _http.PostAsJsonAsync("/api/v1/agent/heartbeat", heartbeat, GetJsonTypeInfo<AgentHeartbeat>(), cancellationToken));
        if (response.StatusCode == HttpStatusCode.NotFound)
            return new HeartbeatReply(null, []);
        await EnsureSuccessStatusAsync(response, cancellationToken);
        return await response.Content.ReadFromJsonAsync(GetJsonTypeInfo<HeartbeatReply>(), cancellationToken) ?? new HeartbeatReply(null, []);
    }

    /// <inheritdoc/>
    public async Task<IWorkerLink> OpenChannelAsync(CancellationToken cancellationToken)
    {
        var socket = new ClientWebSocket();
        try
        {
            socket.Options.AddSubProtocol(FrameCodec.BatchProtocol);
            socket.Options.KeepAliveInterval = _pingInterval;
            socket.Options.KeepAliveTimeout = 3 * _pingInterval;
            var address = new UriBuilder(new Uri(_addresses[0], _channelPath)) { Scheme = "wss" }.Uri;
            using var timeoutCts = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            timeoutCts.CancelAfter(RequestTimeout);
            await socket.ConnectAsync(address, _socketInvoker, timeoutCts.Token);
            return new WebSocketWorkerLink(socket, _onInvalidFrame);
        }
        catch (Exception error) when (!cancellationToken.IsCancellationRequested)
        {
            socket.Dispose();
            throw new OrchestratorClientException("unreachable", $"cannot open a connection to the server: {GetInnermostMessage(error)}", error);
        }
    }

    /// <inheritdoc/>
    public async Task<GrantedLeaseCollection> LeaseCredentialsAsync(CredentialRun run, CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(
            HttpMethod.Post, GetCredentialsUri(""))
        { Content = JsonContent.Create(run, GetJsonTypeInfo<CredentialRun>()) };
        // Read only the headers here. Otherwise HttpClient would copy the secret body into its own buffer.
        using var response = await SendRequestAsync(() => _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellationToken));
        await EnsureSuccessStatusAsync(response, cancellationToken);
        try
        {
            var size = response.Content.Headers.ContentLength is { } length and <= LeaseResponseSerializer.MaxResponseBytes
                ? (int)length
                : throw new JsonException("the response size is missing or too large");
            using var timeoutCts = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            timeoutCts.CancelAfter(RequestTimeout);
            await using var stream = await response.Content.ReadAsStreamAsync(timeoutCts.Token);
            using var body = await SecretBuffer.ReadToEndAsync(stream, size, timeoutCts.Token) ?? throw new JsonException(
                "the response is longer than its declared size");
            return LeaseResponseSerializer.Deserialize(body.GetSpan());
        }
        catch (Exception error)
            when (error is JsonException or HttpRequestException or IOException
                || (error is OperationCanceledException && !cancellationToken.IsCancellationRequested)
            )
        {
            throw new OrchestratorClientException("unreachable", $"the credentials response is incomplete: {error.GetType().Name}");
        }
    }

    /// <inheritdoc/>
    public async Task ReportLeaseOutcomesAsync(CredentialRun run, ImmutableArray<LeaseNote> notes, CancellationToken cancellationToken)
    {
        var body = JsonSerializer.SerializeToNode(run, GetJsonTypeInfo<CredentialRun>())!.AsObject();
        body["notes"] = JsonSerializer.SerializeToNode(notes, GetJsonTypeInfo<ImmutableArray<LeaseNote>>());
        using var content = new StringContent(body.ToJsonString(), System.Text.Encoding.UTF8, "application/json");
        using var response = await SendRequestAsync(() => _http.PostAsync(GetCredentialsUri("/notes"), content, cancellationToken));
        await EnsureSuccessStatusAsync(response, cancellationToken);
    }

    /// <inheritdoc/>
    public async Task<ImmutableArray<string>> RequestSshCertificatesAsync(CertificateRequest request, CancellationToken cancellationToken)
    {
        var body = JsonSerializer.SerializeToNode(request.StepAttempt, GetJsonTypeInfo<CredentialRun>())!.AsObject();
        (body["host"], body["login"], body["nonce"], body["public_key"]) = (request.Host, request.Login, request.Nonce, request.PublicKey);
        var flag = request.Call switch
        {
            CertifiedCall.Guard => "guards",
            CertifiedCall.Files => "keeps",
            CertifiedCall.Preview => "previews",
            CertifiedCall.Limited => "limits",
            CertifiedCall.Change => "saves",
            CertifiedCall.UndoCheck => "checks_undo",
            CertifiedCall.Inspection => "inspects_change",
            CertifiedCall.Check => "checks",
            CertifiedCall.Sources => "inspects",
            _ => null,
        };
        if (flag is not null)
            body[flag] = true;
        using var content = new StringContent(body.ToJsonString(), System.Text.Encoding.UTF8, "application/json");
        var path = new Uri($"/api/v1/agent/{Uri.EscapeDataString(_name)}/certificates", UriKind.Relative);
        using var response = await SendRequestAsync(() => _http.PostAsync(path, content, cancellationToken));
        await EnsureSuccessStatusAsync(response, cancellationToken);
        var result = await response.Content.ReadFromJsonAsync(AnswerJson.Default.CertificatesAnswer, cancellationToken);
        return result is { Certificates.IsDefaultOrEmpty: false }
            ? result.Certificates
            : throw new OrchestratorClientException("unreachable", "the response is empty");
    }

    /// <inheritdoc/>
    public async Task<KeptFileRoom> GetArtifactQuotaAsync(SessionId session, CancellationToken cancellationToken)
    {
        using var response = await SendRequestAsync(() => _http.GetAsync(new Uri(GetArtifactsPath(session), UriKind.Relative), cancellationToken));
        await EnsureSuccessStatusAsync(response, cancellationToken);
        return await response.Content.ReadFromJsonAsync(AnswerJson.Default.KeptFileRoom, cancellationToken)
            ?? throw new OrchestratorClientException("unreachable", "the response is empty");
    }

    /// <inheritdoc/>
    public async Task<ArtifactUploadStatus> UploadArtifactChunkAsync(
        SessionId session, ArtifactUploadChunk piece, CancellationToken cancellationToken)
    {
        var path = string.Create(CultureInfo.InvariantCulture, $"{GetArtifactsPath(session)}/{piece.Sha256}?size={piece.Size}&offset={piece.Offset}");
        using var content = new ReadOnlyMemoryContent(piece.Content);
        content.Headers.ContentType = new("application/octet-stream");
        using var request = new HttpRequestMessage(HttpMethod.Put, new Uri(_addresses[0], path)) { Content = content };
        // The final, empty chunk needs a longer timeout: the orchestrator rereads the whole file before it responds.
        using var timeoutCts = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeoutCts.CancelAfter(piece.Content.IsEmpty ? DigestTimeout : FileTransferTimeout);
        try
        {
            using var response = await SendRequestAsync(() => _socketInvoker.SendAsync(request, timeoutCts.Token));
            await EnsureSuccessStatusAsync(response, timeoutCts.Token);
            var status = await response.Content.ReadFromJsonAsync(AnswerJson.Default.KeepAnswer, timeoutCts.Token);
            return status is null ? throw new OrchestratorClientException("unreachable", "the response is empty") : new(status.Stored, status.Whole);
        }
        catch (Exception error)
            when (error is HttpRequestException or IOException || (error is OperationCanceledException && !cancellationToken.IsCancellationRequested))
        {
            throw new OrchestratorClientException("unreachable", $"the server did not confirm a file chunk: {error.Message}", error);
        }
    }

    /// <inheritdoc/>
    public async Task<SavedObject?> AccessSavedObjectAsync(SavedObjectRequest request, CancellationToken cancellationToken)
    {
        if (request.Action is SavedObjectAction.LoadChunk or SavedObjectAction.SaveChunk)
            return await TransferChunkAsync(request, cancellationToken);
        var collection = request.Action == SavedObjectAction.SaveResult ? "sql-results" : "saved-objects";
        var path = string.Create(CultureInfo.InvariantCulture,
            $"/api/v1/agent/{Uri.EscapeDataString(_name)}/sessions/{request.Session}/{collection}?step={request.StepNumber}&position={request.Position}");
        using var message = new HttpRequestMessage(request.Action == SavedObjectAction.Remove ? HttpMethod.Delete : HttpMethod.Get, path);
        if (request.Action is SavedObjectAction.Save or SavedObjectAction.SaveResult)
        {
            message.Method = HttpMethod.Put;
            message.Content = new ByteArrayContent(request.Content) { Headers = { ContentType = new("application/octet-stream") } };
        }

        using var response = await SendRequestAsync(() => _http.SendAsync(message, cancellationToken));
        await EnsureSuccessStatusAsync(response, cancellationToken);
        return await response.Content.ReadFromJsonAsync(AnswerJson.Default.SavedObject, cancellationToken) is { Position: > 0 } found ? found : null;
    }

    /// <inheritdoc/>
    public async Task DrainWorkerAsync(CancellationToken cancellationToken)
    {
        using var response = await SendRequestAsync(() =>
            _http.PostAsync(new Uri($"/api/v1/agent/{Uri.EscapeDataString(_name)}/drain", UriKind.Relative), null, cancellationToken)
        );
        await EnsureSuccessStatusAsync(response, cancellationToken);
    }

    /// <inheritdoc/>
    public async Task<bool> UnregisterWorkerAsync(CancellationToken cancellationToken)
    {
        using var response = await SendRequestAsync(() =>
            _http.DeleteAsync(new Uri($"/api/v1/agent/{Uri.EscapeDataString(_name)}", UriKind.Relative), cancellationToken)
        );
        if (response.StatusCode == HttpStatusCode.Conflict)
            return false;
        if (response.StatusCode != HttpStatusCode.NotFound)
            await EnsureSuccessStatusAsync(response, cancellationToken);
        return true;
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        _http.Dispose();
        _socketInvoker.Dispose();
        _failoverHandler.Dispose();
        return ValueTask.CompletedTask;
    }

    private string GetArtifactsPath(SessionId session) => $"/api/v1/agent/{Uri.EscapeDataString(_name)}/sessions/{session}/kept-files";

    private Uri GetCredentialsUri(string suffix) => new($"/api/v1/agent/{Uri.EscapeDataString(_name)}/credentials{suffix}", UriKind.Relative);

    private static System.Text.Json.Serialization.Metadata.JsonTypeInfo<T> GetJsonTypeInfo<T>() =>
        (System.Text.Json.Serialization.Metadata.JsonTypeInfo<T>)WireJson.Options.GetTypeInfo(typeof(T));

    private static async Task<HttpResponseMessage> SendRequestAsync(Func<Task<HttpResponseMessage>> send)
    {
        try
        {
            return await send();
        }
        catch (HttpRequestException error)
        {
            throw new OrchestratorClientException("unreachable", GetInnermostMessage(error), error);
        }
        catch (TaskCanceledException error) when (error.InnerException is TimeoutException)
        {
            throw new OrchestratorClientException("unreachable", $"no response within {RequestTimeout.TotalSeconds:0} s", error);
        }
    }

    private static async Task EnsureSuccessStatusAsync(HttpResponseMessage response, CancellationToken cancellationToken)
    {
        if (response.IsSuccessStatusCode)
            return;
        ProblemAnswer? problem = null;
        try
        {
            problem = await response.Content.ReadFromJsonAsync(AnswerJson.Default.ProblemAnswer, cancellationToken);
        }
        catch (Exception error) when (error is JsonException or HttpRequestException)
        {
            // The body is not a problem document, so report only the status code.
        }

        throw new OrchestratorClientException(
            problem?.Code ?? ApiError.Unavailable, problem?.Detail ?? $"the server returned {(int)response.StatusCode}");
    }

    private static string GetInnermostMessage(Exception error)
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
    [JsonSerializable(typeof(SavedObject))]
    private sealed partial class AnswerJson : JsonSerializerContext;
}
