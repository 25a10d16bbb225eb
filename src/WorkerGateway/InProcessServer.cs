using Cavra.Actors.Application.Credentials;
using Cavra.Actors.Application.Hosts.Certificates;
using Cavra.Actors.Application.Operations;
using Cavra.Actors.Application.Workers;
using Cavra.Actors.Credentials;
using Cavra.Actors.Credentials.Leases;
using Cavra.Actors.Domain.Workers;
using Cavra.Actors.Hosts;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Redaction;
using Cavra.Actors.Wire;
using Cavra.Actors.WorkerAgent.Channel;
using Cavra.Actors.Workers;
using Cavra.Actors.Workers.Channel;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.WorkerGateway;

/// <summary>
/// The orchestrator API for a worker that calls the grains directly. It uses the same frames and link as the worker port, without a network
/// transport.
/// </summary>
internal sealed class InProcessServer(
    EngineKind kind,
    AgentClient client,
    CredentialLeases leases,
    LoginCertifier certifier,
    SessionFiles files,
    WorkerTiming timing,
    RedactionRules redaction,
    TimeProvider time,
    ILogger logger
) : IAgentServer
{
    private AgentClient Client => client;

    private IAgentPort Grain => client.Port;

    /// <inheritdoc/>
    public string Description => kind.Server;

    /// <inheritdoc/>
    public async Task<AgentTiming> Register(AgentRegistration registration, CancellationToken cancellationToken)
    {
        var own = registration with { WorkerId = client.Worker.Value, InProcess = kind.IsInsideHost, CertificateKey = kind.Key, Tenants = [] };
        Refuse(await Call(() => Grain.Register(own)));
        // Sessions of the built-in worker never fail over to other workers.
        return new AgentTiming(timing.Heartbeat, timing.OfflineAfter, kind.IsInsideHost ? null : timing.FailoverGrace);
    }

    /// <inheritdoc/>
    public Task<HeartbeatReply> Heartbeat(AgentHeartbeat heartbeat, CancellationToken cancellationToken) => Call(() => Grain.Heartbeat(heartbeat));

    /// <inheritdoc/>
    public async Task<IAgentLink> Connect(CancellationToken cancellationToken)
    {
        var link = new AgentLink(client, Guid.NewGuid().ToString("N"), time, redaction, logger);
        var reference = client.Refer(link);
        try
        {
            Refuse(await Call(() => Grain.OpenChannel(link.ChannelId, reference, kind.Transport)));
            _ = Ping(link);
            return new Ends(this, link, reference);
        }
        catch
        {
            client.Release(reference);
            link.Dispose();
            throw;
        }
    }

    /// <inheritdoc/>
    public async Task<GrantedLeases> LeaseCredentials(CredentialRun run, CancellationToken cancellationToken)
    {
        var (granted, refusal) = await Call(() => leases.Lease(client.Worker, run, null));
        return granted ?? throw new AgentServerException(refusal!.Code, refusal.Detail);
    }

    /// <inheritdoc/>
    public Task NoteLeases(CredentialRun run, ImmutableArray<LeaseNote> notes, CancellationToken cancellationToken) => Call(async () =>
    {
        await leases.Note(client.Worker, run, notes);
        return true;
    });

    /// <inheritdoc/>
    public async Task<ImmutableArray<string>> CertifyLogin(CertificateRequest request, CancellationToken cancellationToken)
    {
        var (lines, refusal) = await Call(() => certifier.Certify(client.Worker, request));
        return refusal is null ? lines : throw new AgentServerException(refusal.Code, refusal.Detail);
    }

    /// <inheritdoc/>
    public async Task<byte[]> LoadFile(SessionId session, string sha256, CancellationToken cancellationToken) =>
        await Call(() => files.Load(client, session, sha256, cancellationToken))
        ?? throw new AgentServerException(ApiError.NotFound, "the file was not found in this run");

    /// <inheritdoc/>
    public async Task<KeptFileRoom> RoomForFiles(SessionId session, CancellationToken cancellationToken)
    {
        var (bytes, limit, refusal) = await Call(() => files.Room(client, session, cancellationToken));
        return refusal is null ? new(bytes, limit) : throw new AgentServerException(refusal.Code, refusal.Detail);
    }

    /// <inheritdoc/>
    public async Task<KeptFileStand> KeepFile(SessionId session, KeptFilePiece piece, CancellationToken cancellationToken)
    {
        var chunk = new KeptFileChunk(piece.Sha256, piece.Size, piece.Offset, piece.Content);
        var (stand, refusal) = await Call(() => files.Keep(client, session, chunk, cancellationToken));
        return stand ?? throw new AgentServerException(refusal!.Code, refusal.Detail);
    }

    /// <inheritdoc/>
    public async Task Drain(CancellationToken cancellationToken) =>
        Refuse(await Call(() => Grain.Drain(Actor.Worker(client.Worker, new TenantId("*")), "the server is shutting down")));

    /// <inheritdoc/>
    public async Task<bool> Unregister(CancellationToken cancellationToken) => (await Call(Grain.Unregister)).Refusal is null;

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    private async Task Ping(AgentLink link)
    {
        using var tick = new PeriodicTimer(timing.Ping, time);
        var roundTrip = 0;
        try
        {
            while (await tick.WaitForNextTickAsync(link.Closed))
            {
                var asked = time.GetTimestamp();
                await link.ReportAliveAsync(roundTrip);
                if (!kind.IsInsideHost) roundTrip = (int)time.GetElapsedTime(asked).TotalMilliseconds;
            }
        }
        catch (OperationCanceledException)
        {
            // The channel was closed.
        }
    }

    private static void Refuse(WorkerReply reply)
    {
        if (reply.Refusal is { } refusal) throw new AgentServerException(refusal.Code, refusal.Detail);
    }

    private static async Task<T> Call<T>(Func<Task<T>> call)
    {
        try
        {
            return await call();
        }
        catch (Exception e) when (Outage.Is(e))
        {
            throw new AgentServerException("unreachable", e.Message, e);
        }
    }

    /// <summary>The worker's end of the in-process link.</summary>
    private sealed class Ends(InProcessServer server, AgentLink link, IAgentChannel reference) : IAgentLink
    {
        private const int LargestBatch = 64;
        private int _ended;

        public async ValueTask Send(IReadOnlyList<AgentFrame> frames, CancellationToken cancellationToken)
        {
            if (link.Closed.IsCancellationRequested) throw new AgentServerException("unreachable", link.CloseReason);
            var accepted = new List<SessionFrame>(frames.Count);
            foreach (var frame in frames)
            {
                if (FrameCheck.Fault(frame) is { } fault) link.Refuse(frame.MessageId, fault);
                else if (FrameCheck.Clean(frame) is SessionFrame session) accepted.Add(session);
            }

            await link.Accept(accepted);
        }

        public async ValueTask<ImmutableArray<AgentFrame>> Receive(CancellationToken cancellationToken)
        {
            using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, link.Closed);
            try
            {
                if (!await link.WaitToSend(either.Token)) return [];
            }
            catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
            {
                return [];
            }

            var frames = ImmutableArray.CreateBuilder<AgentFrame>();
            while (frames.Count < LargestBatch && link.TryTake(out var frame)) frames.Add(frame);
            return frames.DrainToImmutable();
        }

        public async ValueTask DisposeAsync()
        {
            // The worker disposes a link twice: once to wake its receiver and again when it is done. Orleans allows a reference to be
            // deleted only once.
            if (Interlocked.Exchange(ref _ended, 1) != 0) return;
            try
            {
                await server.Grain.CloseChannel(link.ChannelId, link.CloseReason);
            }
            catch (Exception e) when (Outage.Is(e))
            {
                // The grains stopped before this worker, so there is nothing to notify.
            }

            server.Client.Release(reference);
            link.Dispose();
        }
    }
}
