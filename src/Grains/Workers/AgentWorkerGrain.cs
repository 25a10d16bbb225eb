using Cavra.Actors.Application.Hosts;
using Cavra.Actors.Application.Workers;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Domain.Workers;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy.Rules;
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
internal sealed class AgentWorkerGrain(
    IWorkerStore store, IWorkerKeyStore keys, TimeProvider time, WorkerTimingOptions timing, ILogger<AgentWorkerGrain> log,
    PolicyDataProvider policy, SharedLoginAuthorizer sharedLogins, LocalWorkerChannelRegistry? localChannels = null)
    : Grain, IAgentWorker, IAgentPort, IRemindable, IDisposable
{
    // Created on activation, when the worker's ID is known.
    private WorkerGrainServices _services = null!;
    private WorkerConnection _connection = null!;
    private WorkerReservationVerifier _verifier = null!;
    private WaitingDispatcherNotifier _dispatchers = null!;
    private WorkerSlotReclaimer _reclaimer = null!;
    private WorkerDirectoryReporter _directory = null!;
    private WorkerReminder _reminder = null!;
    private WorkerStatusTracker _tracker = null!;
    private WorkerAdmission _admission = null!;

    /// <summary>The number of the last reservation. It increases monotonically, even across activations.</summary>
    private long _lastReservationNumber;

    private WorkerStatus Status => _tracker.Status;

    private WorkerStateWriter Writer => _tracker.Writer;

    public override async Task OnActivateAsync(CancellationToken cancellationToken)
    {
        _services = new WorkerGrainServices(new WorkerId(this.GetPrimaryKeyString()), GrainFactory, time, timing, log);
        _connection = new WorkerConnection(_services, localChannels, policy);
        _verifier = new WorkerReservationVerifier(_services);
        _dispatchers = new WaitingDispatcherNotifier(_services);
        _reclaimer = new WorkerSlotReclaimer(_services);
        _directory = new WorkerDirectoryReporter(_services);
        _reminder = new WorkerReminder(this, _services);
        var effects = new WorkerEventEffects(_services, _connection, _verifier, _dispatchers, _reclaimer);
        _tracker = new WorkerStatusTracker(this, _services, store, effects, _directory, YieldToNextActivation);
        _admission = new WorkerAdmission(_services.Id, Writer, keys);
        if (await Writer.LoadStatusAsync() is { } stored) _tracker.Restore(stored);
    }

    public Task ReceiveReminder(string reminderName, TickStatus status)
    {
        _reminder.RecordTick();
        AdvanceToCurrentTime();
        _verifier.Verify(Status);
        _reminder.UpdateInBackground(Status);
        return Task.CompletedTask;
    }

    public async Task<WorkerReply> RegisterWorkerAsync(AgentRegistration registration)
    {
        var previous = Status;
        var refusal = await _admission.RegisterAsync(registration);
        if (refusal is not null && refusal.Code == ApiError.WorkerMismatch)
            log.LogCertificateMismatch(_services.Id);
        if (refusal is null && previous.Registration?.CertificateKey != registration.CertificateKey)
            _reclaimer.RequestSlotRelease(previous.Slots.Values);
        return CreateReply(refusal);
    }

    public Task<HeartbeatReply> RecordHeartbeatAsync(AgentHeartbeat heartbeat)
    {
        var decision = ApplyObservation(new WorkerCommand.Heartbeat(heartbeat, AdvanceToCurrentTime()));
        if (!decision.IsAccepted)
            return Task.FromResult(new HeartbeatReply(null, []));
        _verifier.RecordHeartbeat(heartbeat, AdvanceToCurrentTime());
        _reclaimer.RequestSlotRelease(WorkerMachine.FindSlotsUnknownToWorker(Status, heartbeat, AdvanceToCurrentTime() - timing.ReservationTimeout));
        // The first heartbeat after a silence has already verified the reservations.
        if (!decision.Events.Any(e => e is WorkerEvent.ReconnectAnnounced)) _verifier.Verify(Status);
        _directory.CountHeartbeat(Status);
        _reminder.UpdateInBackground(Status);
        Writer.ReconcileInBackground();
        var revoked = ImmutableArray<AssignmentId>.Empty;
        foreach (var held in heartbeat.Sessions)
        {
            if (!Status.Slots.ContainsKey(held.AssignmentId)) revoked = revoked.Add(held.AssignmentId);
        }

        var reply = new HeartbeatReply(Status.State, revoked, WorkerMachine.CanStartCommands(Status, heartbeat.Sessions));
        return heartbeat.SharedLogins.IsDefaultOrEmpty ? Task.FromResult(reply) : ConfirmSharedLoginsAsync(heartbeat, reply);
    }

    private async Task<HeartbeatReply> ConfirmSharedLoginsAsync(AgentHeartbeat heartbeat, HeartbeatReply reply) =>
        Status.Registration is not { } registration
            ? reply
            : reply with { ConfirmedLogins = await sharedLogins.ConfirmLoginsAsync(heartbeat.SharedLogins, registration.Tenants) };

    public Task<WorkerReply> OpenChannelAsync(string channelId, IAgentChannel channel, TransportChannel transport)
    {
        // Its sessions would take the worker back just before it exits.
        if (Writer.IsUnregistering)
            return Task.FromResult(CreateReply(Refusal.Create(ApiError.Unavailable, "The worker is unregistering. Try again.")));
        var command = new WorkerCommand.OpenChannel(channelId, transport, AdvanceToCurrentTime());
        var previousChannel = _connection.Channel;
        _connection.Channel = channel;
        var decision = ApplyObservation(command);
        if (!decision.IsAccepted) _connection.Channel = previousChannel;
        else if (decision.Events.Length > 0)
        {
            log.LogChannelOpened(_services.Id, transport, Status.Slots.Count);
            _connection.RecordOpened(previousChannel);
        }

        return Task.FromResult(CreateReply(decision.Refusal));
    }

    public Task<bool> RecordChannelPongAsync(string channelId, int roundTripMs)
    {
        var before = Status.Channel?.RoundTripMs;
        ApplyObservation(new WorkerCommand.ChannelAlive(channelId, roundTripMs, AdvanceToCurrentTime()));
        if (Status.Channel?.RoundTripMs is { } after && (before is not { } known || Math.Abs(after - known) >= Math.Max(50, known / 2)))
            _directory.Report(Status);
        return Task.FromResult(Status.Channel?.ChannelId == channelId);
    }

    public Task CloseChannelAsync(string channelId, string reason)
    {
        if (Status.Channel is { } channel && channel.ChannelId == channelId)
        {
            // Advancing the time can expire the channel and remove it from the status.
            _connection.RecordClosed(AdvanceToCurrentTime() - channel.LastPongAt);
            log.LogChannelClosed(_services.Id, reason, Status.Slots.Count);
        }

        ApplyObservation(new WorkerCommand.CloseChannel(channelId, AdvanceToCurrentTime()));
        return Task.CompletedTask;
    }

    public Task<ReserveReply> ReserveSlotAsync(Reservation reservation)
    {
        var now = AdvanceToCurrentTime();
        var decision = Writer.GetPendingUnavailability() is { } pending
            ? WorkerDecision.RefuseReservation(pending.Rule, pending.Reason)
            : ApplyObservation(
                new WorkerCommand.ReserveSlot(reservation, now, _lastReservationNumber = Math.Max(_lastReservationNumber + 1, now.UtcTicks)));
        if (decision.Refusal is { } refusal)
        {
            _dispatchers.AddWaiting(reservation.DispatchKey);
            _reclaimer.ReclaimIdleSlot(Status);
            return Task.FromResult(new ReserveReply(false, default, Status.Load, refusal.Code));
        }

        _tracker.AddDeadline(now + timing.ReservationTimeout);
        var capabilities = Status.Registration?.Capabilities ?? [];
        return Task.FromResult(
            new ReserveReply(true, Status.Channel?.Transport ?? default, Status.Load, null, Status.Slots[reservation.Assignment].ReservationNumber,
                capabilities.Contains(Rollout.StopCapability), Status.Registration?.Version, capabilities.Contains(PreviewEstimate.Capability))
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

    public Task<bool> UpdateAssignmentAsync(AssignmentUpdate update)
    {
        var isSent = true;
        foreach (var frame in update.Frames) isSent &= TrySendFrame(frame);
        ApplyObservation(new WorkerCommand.MarkRunning(update.AssignmentId, update.IsRunning, AdvanceToCurrentTime()));
        ApplyObservation(new WorkerCommand.MarkWaiting(update.AssignmentId, update.AwaitsPeople, AdvanceToCurrentTime(), update.HasFiles));
        return Task.FromResult(isSent);
    }

    public Task EndAssignmentAsync(CancelFrame finalFrame)
    {
        TrySendFrame(finalFrame);
        return ReleaseSlotAsync(finalFrame.AssignmentId);
    }

    private bool TrySendFrame(SessionFrame frame)
    {
        var isCancel = frame is CancelFrame;
        var decision = ApplyObservation(new WorkerCommand.UseSlot(frame.SessionId, frame.AssignmentId, isCancel, AdvanceToCurrentTime()));
        if (_connection.Channel is not null && decision.IsAccepted)
        {
            var sending = _connection.SendAsync(frame, Status);
            if (!sending.IsCompletedSuccessfully) _ = CloseChannelIfSendFailsAsync(sending, Status.Channel?.ChannelId);
            return true;
        }

        // The other sessions already know that this worker is lost; tell this one now.
        if (!isCancel && (!decision.IsAccepted || Status.IsSilent || Status.IsLossAnnounced))
            _connection.NotifySession(Status, frame.SessionId, frame.AssignmentId, lost: true);
        return false;
    }

    public Task<bool> HasReleasedAssignmentAsync(AssignmentId assignment, DateTimeOffset since) =>
        Task.FromResult(_verifier.HasReleased(assignment, since));

    public Task<bool?> IsCommandQueuedAsync(AssignmentId assignment, DateTimeOffset since) =>
        Task.FromResult(_verifier.IsCommandQueued(assignment, since));

    public Task EnsureActivatedAsync() => Task.CompletedTask;

    public Task<WorkerView?> GetWorkerViewAsync()
    {
        AdvanceToCurrentTime();
        return Task.FromResult(_directory.CreateView(Status));
    }

    public Task<WorkerReply> DrainAsync(Actor actor, string reason) => StartDrainingAsync(actor, reason, isKept: false);

    public Task<WorkerReply> KeepDrainedAsync(Actor actor, string reason) => StartDrainingAsync(actor, reason, isKept: true);

    private async Task<WorkerReply> StartDrainingAsync(Actor actor, string reason, bool isKept)
    {
        var isSelfDrain = actor.Subject == Actor.ForWorker(_services.Id, actor.Tenant).Subject;
        return CreateReply(await Writer.ExecuteCommandAsync(
            now => new WorkerCommand.Drain(isSelfDrain ? WorkerMachine.SelfDrainReason : reason, now, isKept), actor, "worker.drain", reason));
    }

    public async Task<WorkerReply> StopDrainingAsync(Actor actor, string reason) =>
        CreateReply(await Writer.ExecuteCommandAsync(now => new WorkerCommand.Undrain(now), actor, "worker.undrain", reason));

    public async Task<WorkerReply> RemoveWorkerAsync(Actor actor, string reason) => CreateReply(await _admission.RemoveAsync(actor, reason));

    public async Task<WorkerReply> UnregisterAsync()
    {
        var returnCount = _connection.ReturnCount;
        var released = await _reclaimer.ReleaseSessionsForShutdownAsync(Status);
        var actor = Writer.CreateWorkerActor(Status.Registration);
        // A session that has heard of a reconnection meanwhile takes its worker back, and may send a command. The worker asks again.
        return CreateReply(await Writer.ExecuteCommandAsync(
            now => new WorkerCommand.Unregister(now, _connection.ReturnCount == returnCount ? released : null), actor, "worker.unregister"));
    }

    public void Dispose()
    {
        _tracker?.Dispose();
        _admission?.Dispose();
    }

    private DateTimeOffset AdvanceToCurrentTime() => _tracker.AdvanceToCurrentTime();

    private WorkerDecision ApplyObservation(WorkerCommand command) => _tracker.ApplyObservation(command);

    private WorkerReply CreateReply(Refusal? refusal) => new(_directory.CreateView(Status), refusal);

    /// <summary>Treats the channel as closed if the send fails. The session resends its frames when the worker reconnects.</summary>
    private async Task CloseChannelIfSendFailsAsync(Task sending, string? channelId)
    {
        try
        {
            await sending;
        }
        catch (Exception e)
        {
            log.LogChannelFailed(e, _services.Id);
            if (channelId is not null) ApplyObservation(new WorkerCommand.CloseChannel(channelId, AdvanceToCurrentTime()));
        }
    }

    /// <summary>
    /// Deactivates this activation. If the worker holds sessions, triggers the next activation immediately and sets a reminder as a
    /// fallback, so that missed heartbeats are still detected.
    /// </summary>
    private void YieldToNextActivation()
    {
        DeactivateOnIdle();
        if (Status.Slots.Count == 0) return;
        _reminder.UpdateInBackground(Status);
        _services.ObserveInBackground(GrainFactory.GetGrain<IAgentWorker>(_services.Id.Value).EnsureActivatedAsync());
    }
}
