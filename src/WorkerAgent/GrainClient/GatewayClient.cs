using System.Diagnostics;
using Cavra.Actors.Credentials;
using Cavra.Actors.Hosts;
using Cavra.Actors.Identity;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers;

namespace Cavra.Actors.WorkerAgent.GrainClient;

/// <summary>
/// The worker's Orleans grain client. Its members expose no Orleans types, so the worker loads Orleans only when it creates this class.
/// Every call throws <see cref="GatewayException"/> if it is refused or gets no reply.
/// </summary>
public sealed class GatewayClient(GrainClientOptions options) : IAsyncDisposable
{
    private const int MaxMissedPings = 3;
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan OutageTimeout = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan TransferTimeout = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan DigestTimeout = TimeSpan.FromHours(2);

    private readonly GatewayGrainInvoker _caller = new(options);
    private long? _unavailableSince;

    /// <summary>The connected gateway, or all configured gateways while there is no connection.</summary>
    public string Description => _caller.Address?.ToString() ?? string.Join(", ", options.Gateways.Select(g => $"{g.Host}:{g.Port}"));

    /// <inheritdoc cref="IWorkerEndpoint.RegisterAsync"/>
    public async Task<(TimeSpan Heartbeat, TimeSpan OfflineAfter, TimeSpan FailoverGrace)> RegisterWorkerAsync(
        AgentRegistration registration, CancellationToken cancellationToken)
    {
        var intervals = await SwitchGatewayOnOutageAsync(
            _caller.InvokeEndpointAsync(e => e.RegisterAsync(registration), CallTimeout, cancellationToken));
        return (intervals.Heartbeat, intervals.OfflineAfter, intervals.FailoverGrace);
    }

    /// <inheritdoc cref="IWorkerEndpoint.SendHeartbeatAsync"/>
    public Task<HeartbeatReply> SendHeartbeatAsync(AgentHeartbeat heartbeat, CancellationToken cancellationToken) =>
        _caller.InvokeEndpointAsync(e => e.SendHeartbeatAsync(heartbeat), CallTimeout, cancellationToken);

    /// <inheritdoc cref="IWorkerEndpoint.OpenChannelAsync"/>
    public Task<string> OpenChannelAsync(CancellationToken cancellationToken) =>
        SwitchGatewayOnOutageAsync(_caller.InvokeEndpointAsync(e => e.OpenChannelAsync(), CallTimeout, cancellationToken));

    /// <inheritdoc cref="IWorkerEndpoint.SendFramesAsync"/>
    public Task SendFramesAsync(string channelId, byte[] frames, CancellationToken cancellationToken) =>
        _caller.InvokeOnCurrentConnectionAsync(e => e.SendFramesAsync(channelId, frames), TransferTimeout, cancellationToken);

    /// <summary>Returns the next frames, or none after one ping interval. The silo is considered lost after three missed pings.</summary>
    public Task<byte[]> ReceiveFramesAsync(string channelId, TimeSpan pingInterval, CancellationToken cancellationToken)
    {
        _caller.DisconnectIfCertificateRenewed();
        var timeout = pingInterval * (MaxMissedPings + 1);
        return SwitchGatewayOnOutageAsync(
            _caller.InvokeOnCurrentConnectionAsync(e => e.ReceiveFramesAsync(channelId, pingInterval), timeout, cancellationToken));
    }

    /// <inheritdoc cref="IWorkerEndpoint.CloseChannelAsync"/>
    public Task CloseChannelAsync(string channelId) =>
        _caller.InvokeOnCurrentConnectionAsync(e => e.CloseChannelAsync(channelId), CloseTimeout, CancellationToken.None);

    /// <inheritdoc cref="IWorkerEndpoint.LeaseCredentialsAsync"/>
    public Task<byte[]> LeaseCredentialsAsync(CredentialRun run, CancellationToken cancellationToken) =>
        _caller.InvokeEndpointAsync(e => e.LeaseCredentialsAsync(run), CallTimeout, cancellationToken);

    /// <summary>Reports the outcome of credential leases. Idempotent.</summary>
    public Task ReportLeaseOutcomesAsync(CredentialRun run, ImmutableArray<LeaseNote> notes, CancellationToken cancellationToken) =>
        _caller.InvokeEndpointAsync(
            e => e.RecordLeaseEventsAsync(run, JsonSerializer.SerializeToUtf8Bytes(notes, WireJson.Options)), CallTimeout, cancellationToken);

    /// <inheritdoc cref="IWorkerEndpoint.CertifyLoginAsync"/>
    public Task<ImmutableArray<string>> RequestSshCertificatesAsync(CertificateRequest request, CancellationToken cancellationToken)
    {
        var login = new LoginRequest(request.StepAttempt, request.Host, request.Login, request.Nonce, request.PublicKey, request.Call);
        return _caller.InvokeEndpointAsync(e => e.CertifyLoginAsync(login), CallTimeout, cancellationToken);
    }

    /// <inheritdoc cref="IWorkerEndpoint.GetArtifactSizeLimitAsync"/>
    public Task<(long Bytes, string Limit)> GetArtifactQuotaAsync(SessionId session, CancellationToken cancellationToken) =>
        _caller.InvokeEndpointAsync(e => e.GetArtifactSizeLimitAsync(session), CallTimeout, cancellationToken);

    /// <inheritdoc cref="IWorkerEndpoint.StoreArtifactChunkAsync"/>
    public Task<(long Stored, bool IsWhole)> UploadArtifactChunkAsync(
        SessionId session, string sha256, long size, long offset, ReadOnlyMemory<byte> content, CancellationToken cancellationToken)
    {
        // Copy the content: Orleans serializes it later on another thread, and the caller reuses its buffer after a timeout.
        var chunk = new KeptFileChunk(sha256, size, offset, content.ToArray());
        return _caller.InvokeEndpointAsync(e => e.StoreArtifactChunkAsync(session, chunk), content.IsEmpty
            ? DigestTimeout
            : TransferTimeout, cancellationToken);
    }

    /// <inheritdoc cref="IWorkerEndpoint.AccessSavedObjectAsync"/>
    public Task<SavedObject?> AccessSavedObjectAsync(SavedObjectRequest request, CancellationToken cancellationToken) =>
        _caller.InvokeEndpointAsync(e => e.AccessSavedObjectAsync(request), TransferTimeout, cancellationToken);

    /// <inheritdoc cref="IWorkerEndpoint.DrainAsync"/>
    public Task DrainWorkerAsync(CancellationToken cancellationToken) =>
        _caller.InvokeEndpointAsync(e => e.DrainAsync(), CallTimeout, cancellationToken);

    /// <inheritdoc cref="IWorkerEndpoint.UnregisterAsync"/>
    public Task<bool> UnregisterWorkerAsync(CancellationToken cancellationToken) =>
        _caller.InvokeEndpointAsync(e => e.UnregisterAsync(), CallTimeout, cancellationToken);

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _caller.DisposeAsync();

    /// <summary>
    /// Awaits a call and disconnects if the silo appears frozen or partitioned, even though its socket is still open. The next call then
    /// uses another gateway.
    /// </summary>
    private async Task<T> SwitchGatewayOnOutageAsync<T>(Task<T> call)
    {
        try
        {
            var result = await call;
            _unavailableSince = null;
            return result;
        }
        catch (GatewayException e) when (e.InnerException is TimeoutException || (e.Code == ApiError.Unavailable && IsOutageTooLong()))
        {
            _unavailableSince = null;
            _caller.Disconnect();
            throw;
        }
    }

    // Every silo is briefly unavailable after another one has died, and changing silos then would only delay the worker.
    private bool IsOutageTooLong() => Stopwatch.GetElapsedTime(_unavailableSince ??= Stopwatch.GetTimestamp()) > OutageTimeout;
}
