using Cavra.Actors.Application.Workers;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Domain.Workers;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers;
using Cavra.Actors.Workers.Channel;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Grains.Workers;

/// <summary>
/// The grain for one worker; <see cref="WorkerMachine"/> makes the decisions. The grain is reentrant, so reservations and frames never wait
/// for the store. Registration, drain and unregistration are stored first, one at a time. Observations such as missed heartbeats and faults
/// apply immediately and are stored afterward.
/// </summary>
[GrainType("agentworker")]
[Reentrant]
internal sealed partial class AgentWorkerGrain(
    IWorkerStore store, TimeProvider time, WorkerTiming timing, ILogger<AgentWorkerGrain> log, LocalChannels? local = null)
    : Grain, IAgentWorker, IAgentPort, IRemindable, IDisposable
{
    private WorkerStatus _status = WorkerStatus.None;
    private WorkerId _id;
    private IAgentChannel? _channel;

    /// <summary>The number of the last reservation. It increases monotonically, even across activations.</summary>
    private long _reservations;

    private DateTimeOffset _seenAt;

    /// <summary>Whether the last channel closed while the worker still answered pings, as it does when the worker's process dies.</summary>
    private bool _hasDisconnected;

    /// <summary>The assignments that the worker reported in its last heartbeat, and which of them are queued.</summary>
    private (DateTimeOffset At, ImmutableHashSet<AssignmentId> Held, ImmutableHashSet<AssignmentId> Waiting) _reported = (
        DateTimeOffset.MinValue,
        [],
        []
    );

    public override async Task OnActivateAsync(CancellationToken cancellationToken)
    {
        _id = new WorkerId(this.GetPrimaryKeyString());
        _timer = this.RegisterGrainTimer(
            static (self, _) => self.OnTimer(),
            this,
            new GrainTimerCreationOptions(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan) { Interleave = true }
        );
        if (await store.Load(_id) is not { } record)
            return;
        var open = await store.OpenAssignments(_id);
        _version = record.Version;
        _status = WorkerProjection.Restore(record, open, timing, time.GetUtcNow());
        ArmNext();
        Report();
    }

    public async Task<WorkerReply> Register(AgentRegistration registration)
    {
        var former = _status;
        var refusal = await Execute(
            now => new WorkerCommand.Register(registration, now),
            Actor.Worker(_id, AuditTenant(registration)),
            "worker.register"
        );
        if (refusal is not null && refusal.Code == ApiError.WorkerMismatch)
            LogOtherCertificate(_id);
        if (refusal is null && former.Registration?.CertificateKey != registration.CertificateKey) GiveUpPlaces(former.Held.Values);
        return Reply(refusal);
    }

    public Task<HeartbeatReply> Heartbeat(AgentHeartbeat heartbeat)
    {
        var decision = Observe(new WorkerCommand.Heartbeat(heartbeat, Now()));
        if (!decision.Accepted)
            return Task.FromResult(new HeartbeatReply(null, []));
        _reported = (
            Now(),
            [.. heartbeat.Sessions.Select(s => s.AssignmentId)],
            [.. heartbeat.Sessions.Where(s => s.Waits).Select(s => s.AssignmentId)]
        );
        GiveUpPlaces(WorkerMachine.Forgotten(_status, heartbeat, Now() - timing.ReservationTimeout));
        // The first heartbeat after a silence has already verified the reservations.
        if (!decision.Events.Any(e => e is WorkerEvent.SessionsBack)) AskAfterPlaces();
        if (++_heartbeats % HeartbeatsPerReport == 0) Report();
        KeepReminder();
        if (_versionUnknown || _rowBehind) _ = SettleSoon();
        var revoked = ImmutableArray<AssignmentId>.Empty;
        foreach (var held in heartbeat.Sessions)
        {
            if (!_status.Held.ContainsKey(held.AssignmentId)) revoked = revoked.Add(held.AssignmentId);
        }

        return Task.FromResult(new HeartbeatReply(_status.State, revoked, WorkerMachine.MayStart(_status, heartbeat.Sessions)));
    }

    public Task<WorkerReply> OpenChannel(string channelId, IAgentChannel channel, TransportChannel transport)
    {
        var command = new WorkerCommand.OpenChannel(channelId, transport, Now());
        var earlier = _channel;
        _channel = channel;
        var decision = Observe(command);
        if (!decision.Accepted) _channel = earlier;
        else if (decision.Events.Length > 0)
        {
            _hasDisconnected = false;
            LogChannelOpened(_id, transport, _status.Held.Count);
            if (earlier is not null) _ = Quietly(earlier.Close(ChannelEnds.Replaced));
        }

        return Task.FromResult(Reply(decision.Refusal));
    }

    public Task<bool> ChannelAlive(string channelId, int roundTripMs)
    {
        var before = _status.Channel?.RoundTripMs;
        Observe(new WorkerCommand.ChannelAlive(channelId, roundTripMs, Now()));
        if (_status.Channel?.RoundTripMs is { } after && (before is not { } known || Math.Abs(after - known) >= Math.Max(50, known / 2))) Report();
        return Task.FromResult(_status.Channel?.ChannelId == channelId);
    }

    public Task CloseChannel(string channelId, string reason)
    {
        if (_status.Channel?.ChannelId == channelId)
        {
            _hasDisconnected = Now() - _status.Channel.AliveAt < timing.Ping * 2;
            LogChannelClosed(_id, reason, _status.Held.Count);
            // The server that reports the close has already closed the connection.
            _channel = null;
        }

        Observe(new WorkerCommand.CloseChannel(channelId, Now()));
        return Task.CompletedTask;
    }

    public Task<ReserveReply> Reserve(Reservation reservation)
    {
        var now = Now();
        var decision = PendingLeave() is { } pending
            ? WorkerDecision.RefuseReservation(pending.Rule, pending.Reason)
            : Observe(new WorkerCommand.Reserve(reservation, now, _reservations = Math.Max(_reservations + 1, now.UtcTicks)));
        if (decision.Refusal is { } refusal)
        {
            RememberWaiting(reservation.DispatchKey);
            AskForPlace();
            return Task.FromResult(new ReserveReply(false, default, _status.Load, refusal.Code));
        }

        ArmBy(now + timing.ReservationTimeout);
        return Task.FromResult(
            new ReserveReply(true, _status.Channel?.Transport ?? default, _status.Load, null, _status.Held[reservation.Assignment].Number,
                _status.Registration?.Capabilities.Contains(Rollout.StopCapability) == true)
        );
    }

    public Task Release(AssignmentId assignment)
    {
        Observe(new WorkerCommand.Release(assignment, OnlyUnused: false, Now()));
        return Task.CompletedTask;
    }

    public Task GiveBack(AssignmentId assignment, long reservation)
    {
        Observe(new WorkerCommand.Release(assignment, OnlyUnused: true, Now(), reservation));
        return Task.CompletedTask;
    }

    public Task Keep(SessionId session, AssignmentId assignment)
    {
        Observe(new WorkerCommand.Use(session, assignment, Ends: false, Now()));
        return Task.CompletedTask;
    }

    public async Task<bool> Update(AssignmentUpdate update)
    {
        var isSent = true;
        foreach (var frame in update.Frames) isSent &= await Deliver(frame);
        await MarkRunning(update.AssignmentId, update.IsRunning);
        Observe(new WorkerCommand.MarkWaiting(update.AssignmentId, update.AwaitsPeople, Now(), update.HasFiles));
        return isSent;
    }

    public async Task End(CancelFrame last)
    {
        await Deliver(last);
        await Release(last.AssignmentId);
    }

    public Task MarkRunning(AssignmentId assignment, bool running)
    {
        Observe(new WorkerCommand.MarkRunning(assignment, running, Now()));
        return Task.CompletedTask;
    }

    public Task MarkWaiting(AssignmentId assignment, bool waiting)
    {
        Observe(new WorkerCommand.MarkWaiting(assignment, waiting, Now(), HasFiles: true));
        return Task.CompletedTask;
    }

    public Task<bool> Deliver(SessionFrame frame)
    {
        var ends = frame is CancelFrame;
        var decision = Observe(new WorkerCommand.Use(frame.SessionId, frame.AssignmentId, ends, Now()));
        if (_channel is not null && decision.Accepted)
        {
            Send(local?.Nearest(_channel) ?? _channel, frame);
            return Task.FromResult(true);
        }

        // The other sessions already know that this worker is lost; tell this one now.
        if (!ends && (!decision.Accepted || _status.Silent || _status.SessionsToldLost)) Tell(frame.SessionId, frame.AssignmentId, lost: true);
        return Task.FromResult(false);
    }

    public Task<bool> HasLetGo(AssignmentId assignment, DateTimeOffset since) =>
        Task.FromResult(_reported.At > since && !_reported.Held.Contains(assignment));

    public Task<bool?> LetsWait(AssignmentId assignment, DateTimeOffset since) =>
        Task.FromResult<bool?>(_reported.Waiting.Contains(assignment) ? true : _reported.At > since ? false : null);

    public Task Wake() => Task.CompletedTask;

    public Task<WorkerView?> View()
    {
        Now();
        return Task.FromResult(CurrentView());
    }

    public async Task<WorkerReply> Drain(Actor actor, string reason)
    {
        var own = actor.Subject == Actor.Worker(_id, actor.Tenant).Subject;
        return Reply(await Execute(now => new WorkerCommand.Drain(own ? WorkerMachine.OwnDrain : reason, now), actor, "worker.drain", reason));
    }

    public async Task<WorkerReply> Undrain(Actor actor, string reason) =>
        Reply(await Execute(now => new WorkerCommand.Undrain(now), actor, "worker.undrain", reason));

    public async Task<WorkerReply> Unregister()
    {
        if (WorkerRemoval.Asked is var (by, why))
            return Reply(await Execute(now => new WorkerCommand.Unregister(now, IsRemoval: true), by, "worker.unregister", why));
        var letGo = await AskToLetGo();
        var actor = Actor.Worker(_id, AuditTenant(_status.Registration));
        return Reply(await Execute(now => new WorkerCommand.Unregister(now, letGo), actor, "worker.unregister"));
    }

    public void Dispose() => _writing.Dispose();

    private WorkerReply Reply(Refusal? refusal) => new(CurrentView(), refusal);

    private WorkerView? CurrentView()
    {
        var now = time.GetUtcNow();
        _seenAt = now > _seenAt ? now : _seenAt.AddTicks(1);
        return WorkerProjection.View(_id, _status, timing) is { } view ? view with { AsOf = _seenAt } : null;
    }
}
