using Cavra.Actors.Application.Hosts;
using Cavra.Actors.Application.Workers;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Domain.Workers;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.Workers;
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
    IWorkerStore store, TimeProvider time, WorkerTimingOptions timing, ILogger<AgentWorkerGrain> log,
    LocalWorkerChannelRegistry? localChannels = null, PolicyDataProvider? policy = null, SharedLoginAuthorizer? sharedLogins = null)
    : Grain, IAgentWorker, IAgentPort, IRemindable, IDisposable
{
    private WorkerStatus _status = WorkerStatus.None;
    private WorkerId _id;
    private IAgentChannel? _channel;

    /// <summary>The number of the last reservation. It increases monotonically, even across activations.</summary>
    private long _lastReservationNumber;

    private DateTimeOffset _lastViewAt;

    /// <summary>Whether the last channel closed while the worker still answered pings, as it does when the worker's process dies.</summary>
    private bool _hasDisconnected;

    /// <summary>The assignments that the worker reported in its last heartbeat, and which of them are queued.</summary>
    private (DateTimeOffset At, ImmutableHashSet<AssignmentId> Held, ImmutableHashSet<AssignmentId> Waiting) _lastHeartbeat = (
        DateTimeOffset.MinValue,
        [],
        []
    );

    public override async Task OnActivateAsync(CancellationToken cancellationToken)
    {
        _id = new WorkerId(this.GetPrimaryKeyString());
        _timer = this.RegisterGrainTimer(
            static (self, _) => self.OnTimerTickAsync(),
            this,
            new GrainTimerCreationOptions(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan) { Interleave = true }
        );
        if (await store.LoadWorkerAsync(_id) is not { } record)
            return;
        var openAssignments = await store.ListOpenAssignmentsAsync(_id);
        _version = record.Version;
        _status = WorkerProjection.RestoreStatus(record, openAssignments, timing, time.GetUtcNow());
        ScheduleNextDeadline();
        ReportToDirectory();
    }

    public async Task<WorkerReply> RegisterWorkerAsync(AgentRegistration registration)
    {
        var previous = _status;
        var refusal = await ExecuteCommandAsync(
            now => new WorkerCommand.Register(registration, now),
            Actor.ForWorker(_id, GetAuditTenant(registration)),
            "worker.register"
        );
        if (refusal is not null && refusal.Code == ApiError.WorkerMismatch)
            LogCertificateMismatch(_id);
        if (refusal is null && previous.Registration?.CertificateKey != registration.CertificateKey) RequestSlotRelease(previous.Slots.Values);
        return CreateReply(refusal);
    }

    public Task<HeartbeatReply> RecordHeartbeatAsync(AgentHeartbeat heartbeat)
    {
        var decision = ApplyObservation(new WorkerCommand.Heartbeat(heartbeat, AdvanceToCurrentTime()));
        if (!decision.IsAccepted)
            return Task.FromResult(new HeartbeatReply(null, []));
        _lastHeartbeat = (
            AdvanceToCurrentTime(),
            [.. heartbeat.Sessions.Select(s => s.AssignmentId)],
            [.. heartbeat.Sessions.Where(s => s.Waits).Select(s => s.AssignmentId)]
        );
        RequestSlotRelease(WorkerMachine.FindSlotsUnknownToWorker(_status, heartbeat, AdvanceToCurrentTime() - timing.ReservationTimeout));
        // The first heartbeat after a silence has already verified the reservations.
        if (!decision.Events.Any(e => e is WorkerEvent.ReconnectAnnounced)) VerifyReservations();
        if (++_heartbeats % HeartbeatsPerReport == 0) ReportToDirectory();
        UpdateReminderInBackground();
        if (_versionUnknown || _hasUnsavedChanges) _ = ReconcileWithStoreAsync();
        var revoked = ImmutableArray<AssignmentId>.Empty;
        foreach (var held in heartbeat.Sessions)
        {
            if (!_status.Slots.ContainsKey(held.AssignmentId)) revoked = revoked.Add(held.AssignmentId);
        }

        var reply = new HeartbeatReply(_status.State, revoked, WorkerMachine.CanStartCommands(_status, heartbeat.Sessions));
        return heartbeat.SharedLogins.IsDefaultOrEmpty ? Task.FromResult(reply) : ConfirmSharedLoginsAsync(heartbeat, reply);
    }

    private async Task<HeartbeatReply> ConfirmSharedLoginsAsync(AgentHeartbeat heartbeat, HeartbeatReply reply) =>
        sharedLogins is null || _status.Registration is not { } registration
            ? reply
            : reply with { ConfirmedLogins = await sharedLogins.ConfirmLoginsAsync(heartbeat.SharedLogins, registration.Tenants) };

    public Task<WorkerReply> OpenChannelAsync(string channelId, IAgentChannel channel, TransportChannel transport)
    {
        var command = new WorkerCommand.OpenChannel(channelId, transport, AdvanceToCurrentTime());
        var previousChannel = _channel;
        _channel = channel;
        var decision = ApplyObservation(command);
        if (!decision.IsAccepted) _channel = previousChannel;
        else if (decision.Events.Length > 0)
        {
            _hasDisconnected = false;
            LogChannelOpened(_id, transport, _status.Slots.Count);
            if (previousChannel is not null) _ = AwaitAndLogFailureAsync(previousChannel.Close(ChannelCloseReasons.Replaced));
        }

        return Task.FromResult(CreateReply(decision.Refusal));
    }

    public Task<bool> RecordChannelPongAsync(string channelId, int roundTripMs)
    {
        var before = _status.Channel?.RoundTripMs;
        ApplyObservation(new WorkerCommand.ChannelAlive(channelId, roundTripMs, AdvanceToCurrentTime()));
        if (_status.Channel?.RoundTripMs is { } after && (before is not { } known || Math.Abs(after - known) >= Math.Max(50, known / 2)))
            ReportToDirectory();
        return Task.FromResult(_status.Channel?.ChannelId == channelId);
    }

    public Task CloseChannelAsync(string channelId, string reason)
    {
        if (_status.Channel?.ChannelId == channelId)
        {
            _hasDisconnected = AdvanceToCurrentTime() - _status.Channel.LastPongAt < timing.PingInterval * 2;
            LogChannelClosed(_id, reason, _status.Slots.Count);
            // The server that reports the close has already closed the connection.
            _channel = null;
        }

        ApplyObservation(new WorkerCommand.CloseChannel(channelId, AdvanceToCurrentTime()));
        return Task.CompletedTask;
    }

    public Task<ReserveReply> ReserveSlotAsync(Reservation reservation)
    {
        var now = AdvanceToCurrentTime();
        var decision = GetPendingUnavailability() is { } pending
            ? WorkerDecision.RefuseReservation(pending.Rule, pending.Reason)
            : ApplyObservation(
                new WorkerCommand.ReserveSlot(reservation, now, _lastReservationNumber = Math.Max(_lastReservationNumber + 1, now.UtcTicks)));
        if (decision.Refusal is { } refusal)
        {
            AddWaitingDispatcher(reservation.DispatchKey);
            ReclaimIdleSlot();
            return Task.FromResult(new ReserveReply(false, default, _status.Load, refusal.Code));
        }

        SetTimerIfEarlier(now + timing.ReservationTimeout);
        return Task.FromResult(
            new ReserveReply(true, _status.Channel?.Transport ?? default, _status.Load, null, _status.Slots[reservation.Assignment].ReservationNumber,
                _status.Registration?.Capabilities.Contains(Rollout.StopCapability) == true, _status.Registration?.Version)
        );
    }

    public Task ReleaseSlotAsync(AssignmentId assignment)
    {
        ApplyObservation(new WorkerCommand.ReleaseSlot(assignment, OnlyUnused: false, AdvanceToCurrentTime()));
        return Task.CompletedTask;
    }

    public Task CancelReservationAsync(AssignmentId assignment, long reservation)
    {
        ApplyObservation(new WorkerCommand.ReleaseSlot(assignment, OnlyUnused: true, AdvanceToCurrentTime(), reservation));
        return Task.CompletedTask;
    }

    public Task ConfirmAssignmentAsync(SessionId session, AssignmentId assignment)
    {
        ApplyObservation(new WorkerCommand.UseSlot(session, assignment, EndsAssignment: false, AdvanceToCurrentTime()));
        return Task.CompletedTask;
    }

    public async Task<bool> UpdateAssignmentAsync(AssignmentUpdate update)
    {
        var isSent = true;
        foreach (var frame in update.Frames) isSent &= await DeliverFrameAsync(frame);
        await MarkRunningAsync(update.AssignmentId, update.IsRunning);
        ApplyObservation(new WorkerCommand.MarkWaiting(update.AssignmentId, update.AwaitsPeople, AdvanceToCurrentTime(), update.HasFiles));
        return isSent;
    }

    public async Task EndAssignmentAsync(CancelFrame finalFrame)
    {
        await DeliverFrameAsync(finalFrame);
        await ReleaseSlotAsync(finalFrame.AssignmentId);
    }

    public Task MarkRunningAsync(AssignmentId assignment, bool running)
    {
        ApplyObservation(new WorkerCommand.MarkRunning(assignment, running, AdvanceToCurrentTime()));
        return Task.CompletedTask;
    }

    public Task MarkWaitingAsync(AssignmentId assignment, bool waiting)
    {
        ApplyObservation(new WorkerCommand.MarkWaiting(assignment, waiting, AdvanceToCurrentTime(), HasFiles: true));
        return Task.CompletedTask;
    }

    public Task<bool> DeliverFrameAsync(SessionFrame frame)
    {
        var isCancel = frame is CancelFrame;
        var decision = ApplyObservation(new WorkerCommand.UseSlot(frame.SessionId, frame.AssignmentId, isCancel, AdvanceToCurrentTime()));
        if (_channel is not null && decision.IsAccepted)
        {
            SendFrame(localChannels?.ResolveChannel(_channel) ?? _channel, AttachPolicy(frame));
            return Task.FromResult(true);
        }

        // The other sessions already know that this worker is lost; tell this one now.
        if (!isCancel && (!decision.IsAccepted || _status.IsSilent || _status.IsLossAnnounced))
            NotifySession(frame.SessionId, frame.AssignmentId, lost: true);
        return Task.FromResult(false);
    }

    /// <summary>Adds the tenant's active policy to an assignment if the worker follows it and it is not the default policy.</summary>
    private SessionFrame AttachPolicy(SessionFrame frame)
    {
        if (frame is not AssignFrame assignment || _status.Registration is not { } registration
            || policy?.GetForTenant(assignment.TenantId) is not { } active || active.Revision == PolicyData.Default.Revision)
            return frame;
        var label = registration.Labels.GetValueOrDefault(WorkerPolicyLabel.Name);
        return label == WorkerPolicyLabel.Accepted || WorkerPresetRules.FollowsPreset(label, registration.Capabilities, active)
            ? assignment with { Policy = active.Text }
            : frame;
    }

    public Task<bool> HasReleasedAssignmentAsync(AssignmentId assignment, DateTimeOffset since) =>
        Task.FromResult(_lastHeartbeat.At > since && !_lastHeartbeat.Held.Contains(assignment));

    public Task<bool?> IsCommandQueuedAsync(AssignmentId assignment, DateTimeOffset since) =>
        Task.FromResult<bool?>(_lastHeartbeat.Waiting.Contains(assignment) ? true : _lastHeartbeat.At > since ? false : null);

    public Task EnsureActivatedAsync() => Task.CompletedTask;

    public Task<WorkerView?> GetWorkerViewAsync()
    {
        AdvanceToCurrentTime();
        return Task.FromResult(CreateCurrentView());
    }

    public async Task<WorkerReply> DrainAsync(Actor actor, string reason)
    {
        var isSelfDrain = actor.Subject == Actor.ForWorker(_id, actor.Tenant).Subject;
        return CreateReply(await ExecuteCommandAsync(
            now => new WorkerCommand.Drain(isSelfDrain ? WorkerMachine.SelfDrainReason : reason, now), actor, "worker.drain", reason));
    }

    public async Task<WorkerReply> StopDrainingAsync(Actor actor, string reason) =>
        CreateReply(await ExecuteCommandAsync(now => new WorkerCommand.Undrain(now), actor, "worker.undrain", reason));

    public async Task<WorkerReply> UnregisterAsync()
    {
        if (WorkerRemovalExtensions.CurrentRequest is var (remover, reason))
            return CreateReply(
                await ExecuteCommandAsync(now => new WorkerCommand.Unregister(now, IsRemoval: true), remover, "worker.unregister", reason));
        var released = await ReleaseSessionsForShutdownAsync();
        var actor = Actor.ForWorker(_id, GetAuditTenant(_status.Registration));
        return CreateReply(await ExecuteCommandAsync(now => new WorkerCommand.Unregister(now, released), actor, "worker.unregister"));
    }

    public void Dispose() => _writeLock.Dispose();

    private WorkerReply CreateReply(Refusal? refusal) => new(CreateCurrentView(), refusal);

    private WorkerView? CreateCurrentView()
    {
        var now = time.GetUtcNow();
        _lastViewAt = now > _lastViewAt ? now : _lastViewAt.AddTicks(1);
        return WorkerProjection.ToView(_id, _status, timing) is { } view ? view with { AsOf = _lastViewAt } : null;
    }
}
