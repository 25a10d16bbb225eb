using Cavra.Actors.Application.Credentials;
using Cavra.Actors.Application.Hosts.Certificates;
using Cavra.Actors.Application.Operations;
using Cavra.Actors.Application.Undo;
using Cavra.Actors.Application.Workers;
using Cavra.Actors.Credentials;
using Cavra.Actors.Credentials.Leases;
using Cavra.Actors.Domain.Workers;
using Cavra.Actors.Hosts;
using Cavra.Actors.Identity;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Queries;
using Cavra.Actors.Redaction;
using Cavra.Actors.WorkerAgent.Channel;
using Cavra.Actors.Workers;
using Cavra.Actors.Workers.Channel;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.WorkerGateway;

/// <summary>
/// The orchestrator API for a worker that calls the grains directly. It uses the same frames and link as the worker port, without a network
/// transport.
/// </summary>
internal sealed class InProcessOrchestratorClient(
    EmbeddedWorkerKind kind,
    WorkerGrainClient client,
    CredentialLeaseService leases,
    LoginCertificateIssuer certifier,
    SessionFileTransferService files,
    SavedObjectService savedObjects,
    WorkerTimingOptions timing,
    RedactionRules redaction,
    TimeProvider time,
    ILogger logger
) : IOrchestratorClient
{
    private WorkerGrainClient GrainClient => client;

    private IAgentPort Grain => client.WorkerGrain;

    /// <inheritdoc/>
    public string Description => kind.ServerDescription;

    /// <inheritdoc/>
    public async Task<WorkerTimingSettings> RegisterWorkerAsync(AgentRegistration registration, CancellationToken cancellationToken)
    {
        var trusted = registration with { WorkerId = client.Worker.Value, InProcess = kind.IsBuiltIn, CertificateKey = kind.Key, Tenants = [] };
        ThrowIfRefused(await CallOrchestratorAsync(() => Grain.RegisterWorkerAsync(trusted)));
        // Sessions of the built-in worker never fail over to other workers.
        return new WorkerTimingSettings(timing.HeartbeatInterval, timing.OfflineTimeout, kind.IsBuiltIn ? null : timing.FailoverGrace);
    }

    /// <inheritdoc/>
    public Task<HeartbeatReply> SendHeartbeatAsync(AgentHeartbeat heartbeat, CancellationToken cancellationToken) =>
        CallOrchestratorAsync(() => Grain.RecordHeartbeatAsync(heartbeat));

    /// <inheritdoc/>
    public async Task<IWorkerLink> OpenChannelAsync(CancellationToken cancellationToken)
    {
        var link = new WorkerChannelLink(client, Guid.NewGuid().ToString("N"), time, redaction, logger);
        var reference = client.CreateChannelReference(link);
        try
        {
            ThrowIfRefused(await CallOrchestratorAsync(() => Grain.OpenChannelAsync(link.ChannelId, reference, kind.Transport)));
            _ = RunPingLoopAsync(link);
            return new InProcessWorkerLink(this, link, reference);
        }
        catch
        {
            client.DeleteChannelReference(reference);
            link.Dispose();
            throw;
        }
    }

    /// <inheritdoc/>
    public async Task<GrantedLeaseCollection> LeaseCredentialsAsync(CredentialRun run, CancellationToken cancellationToken)
    {
        var (granted, refusal) = await CallOrchestratorAsync(() => leases.LeaseCredentialsAsync(client.Worker, run, null));
        return granted ?? throw new OrchestratorClientException(refusal!.Code, refusal.Detail);
    }

    /// <inheritdoc/>
    public Task ReportLeaseOutcomesAsync(CredentialRun run, ImmutableArray<LeaseNote> notes, CancellationToken cancellationToken) =>
        CallOrchestratorAsync(async () =>
    {
        await leases.RecordLeaseUpdatesAsync(client.Worker, run, notes);
        return true;
    });

    /// <inheritdoc/>
    public async Task<ImmutableArray<string>> RequestSshCertificatesAsync(CertificateRequest request, CancellationToken cancellationToken)
    {
        var (lines, refusal) = await CallOrchestratorAsync(() => certifier.IssueCertificatesAsync(client.Worker, request));
        return refusal is null ? lines : throw new OrchestratorClientException(refusal.Code, refusal.Detail);
    }

    /// <inheritdoc/>
    public async Task<KeptFileRoom> GetArtifactQuotaAsync(SessionId session, CancellationToken cancellationToken)
    {
        var (bytes, limit, refusal) = await CallOrchestratorAsync(() => files.GetAvailableArtifactSpaceAsync(client, session, cancellationToken));
        return refusal is null ? new(bytes, limit) : throw new OrchestratorClientException(refusal.Code, refusal.Detail);
    }

    /// <inheritdoc/>
    public async Task<ArtifactUploadStatus> UploadArtifactChunkAsync(
        SessionId session, ArtifactUploadChunk piece, CancellationToken cancellationToken)
    {
        var chunk = new KeptFileChunk(piece.Sha256, piece.Size, piece.Offset, piece.Content);
        var (status, refusal) = await CallOrchestratorAsync(() => files.StoreArtifactChunkAsync(client, session, chunk, cancellationToken));
        return status ?? throw new OrchestratorClientException(refusal!.Code, refusal.Detail);
    }

    /// <inheritdoc/>
    public async Task<SavedObject?> AccessSavedObjectAsync(SavedObjectRequest request, CancellationToken cancellationToken)
    {
        var (found, refusal) = await CallOrchestratorAsync(() => savedObjects.HandleRequestAsync(client.Worker, request, cancellationToken));
        return refusal is null ? found : throw new OrchestratorClientException(refusal.Code, refusal.Detail);
    }

    /// <inheritdoc/>
    public async Task DrainWorkerAsync(CancellationToken cancellationToken) =>
        ThrowIfRefused(
            await CallOrchestratorAsync(() => Grain.DrainAsync(Actor.ForWorker(client.Worker, new TenantId("*")), "the server is shutting down")));

    /// <inheritdoc/>
    public async Task<bool> UnregisterWorkerAsync(CancellationToken cancellationToken) =>
        (await CallOrchestratorAsync(Grain.UnregisterAsync)).Refusal is null;

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    private async Task RunPingLoopAsync(WorkerChannelLink link)
    {
        using var timer = new PeriodicTimer(timing.PingInterval, time);
        var roundTrip = 0;
        try
        {
            while (await timer.WaitForNextTickAsync(link.ClosedToken))
            {
                var startedAt = time.GetTimestamp();
                await link.ReportAliveAsync(roundTrip);
                if (!kind.IsBuiltIn) roundTrip = (int)time.GetElapsedTime(startedAt).TotalMilliseconds;
            }
        }
        catch (OperationCanceledException)
        {
            // The channel was closed.
        }
    }

    private static void ThrowIfRefused(WorkerReply reply)
    {
        if (reply.Refusal is { } refusal)
            throw new OrchestratorClientException(refusal.Code, refusal.Detail);
    }

    private static async Task<T> CallOrchestratorAsync<T>(Func<Task<T>> call)
    {
        try
        {
            return await call();
        }
        catch (Exception e) when (TransientErrorDetector.IsTransient(e))
        {
            throw new OrchestratorClientException("unreachable", e.Message, e);
        }
    }

    /// <summary>The worker's end of the in-process link.</summary>
    private sealed class InProcessWorkerLink(InProcessOrchestratorClient server, WorkerChannelLink link, IAgentChannel reference) : IWorkerLink
    {
        private const int MaxBatchSize = 64;
        private int _disposed;

        public async ValueTask SendFramesAsync(IReadOnlyList<AgentFrame> frames, CancellationToken cancellationToken)
        {
            if (link.ClosedToken.IsCancellationRequested) throw new OrchestratorClientException("unreachable", link.CloseReason);
            var accepted = new List<SessionFrame>(frames.Count);
            foreach (var frame in frames)
            {
                if (WorkerFrameParser.ValidateFrame(frame) is { } fault) link.RejectMalformedFrame(frame.MessageId, fault);
                else if (WorkerFrameParser.SanitizeFrame(frame) is SessionFrame sessionFrame) accepted.Add(sessionFrame);
            }

            await link.AcceptInboundFramesAsync(accepted);
        }

        public async ValueTask<ImmutableArray<AgentFrame>> ReceiveFramesAsync(CancellationToken cancellationToken)
        {
            using var linkedSource = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, link.ClosedToken);
            try
            {
                if (!await link.WaitForOutboundFrameAsync(linkedSource.Token)) return [];
            }
            catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
            {
                return [];
            }

            var frames = ImmutableArray.CreateBuilder<AgentFrame>();
            while (frames.Count < MaxBatchSize && link.TryDequeueOutbound(out var frame)) frames.Add(frame);
            return frames.DrainToImmutable();
        }

        public async ValueTask DisposeAsync()
        {
            // The worker disposes a link twice: once to wake its receiver and again when it is done. Orleans allows a reference to be
            // deleted only once.
            if (Interlocked.Exchange(ref _disposed, 1) != 0) return;
            try
            {
                await server.Grain.CloseChannelAsync(link.ChannelId, link.CloseReason);
            }
            catch (Exception e) when (TransientErrorDetector.IsTransient(e))
            {
                // The grains stopped before this worker, so there is nothing to notify.
            }

            server.GrainClient.DeleteChannelReference(reference);
            link.Dispose();
        }
    }
}
