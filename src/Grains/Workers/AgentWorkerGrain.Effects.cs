using Cavra.Actors.Dispatch;
using Cavra.Actors.Domain.Workers;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Grains.Workers;

/// <summary>Side effects of worker events: notifies the channel, sessions, dispatchers and the directory. All calls are one-way.</summary>
internal sealed partial class AgentWorkerGrain
{
    /// <summary>The maximum number of dispatchers to notify when a slot becomes free. Any others find out when they retry.</summary>
    private const int MaxWaitingDispatchers = 10_000;

    /// <summary>Every fourth heartbeat is reported to the directory, to compensate for lost one-way messages.</summary>
    private const int HeartbeatsPerReport = 4;

    private readonly HashSet<string> _waitingDispatchers = new(StringComparer.Ordinal);
    private readonly Dictionary<AssignmentId, DateTimeOffset> _lastVerifiedAt = [];
    private int _heartbeats;

    /// <summary>Decides a command and applies its events immediately. Events that must be stored first are handled in the background.</summary>
    private WorkerDecision ApplyObservation(WorkerCommand command)
    {
        var decision = WorkerMachine.HandleCommand(_status, command, timing);
        if (decision.Events.Any(e => e.RequiresSaveBeforeApply))
        {
            ApplyEvents(decision.Events.RemoveAll(e => e.RequiresSaveBeforeApply));
            _ = CompleteUnregistrationAsync();
        }
        else if (decision.Events.Length > 0)
        {
            ApplyEvents(decision.Events);
        }

        return decision;
    }

    private void ApplyEvents(ImmutableArray<WorkerEvent> events)
    {
        var before = _status;
        var shouldReport = false;
        foreach (var e in events)
        {
            var held = e is WorkerEvent.SlotReleased released ? _status.Slots.GetValueOrDefault(released.Assignment) : null;
            _status = WorkerMachine.ApplyEvent(_status, e);
            shouldReport |= HandleEvent(e, held);
        }

        if (shouldReport) ReportToDirectory();
        if (events.Any(e => e.IsPersisted && !e.RequiresSaveBeforeApply)) _ = SaveObservedStateAsync();
        if (_waitingDispatchers.Count > 0)
        {
            if (WorkerMachine.GetUnavailableReason(_status) is null) NotifyWaitingDispatchers();
            else ReclaimIdleSlot();
        }

        if (!ReferenceEquals(before, _status)) UpdateTimerAfterEvents(events);
    }

    /// <summary>Performs the side effects of one event. Returns true if the directory must be updated.</summary>
    private bool HandleEvent(WorkerEvent e, SlotReservation? released)
    {
        switch (e)
        {
            case WorkerEvent.SlotReleased when released?.DispatchKey is { } key:
                if (!_waitingDispatchers.Contains(key)) _ = GrainFactory.GetGrain<IDispatch>(key).OnWorkerLoadChangedAsync(_id, _status.Load);
                return false;
            case WorkerEvent.LossAnnounced:
                LogSessionsLost(_id, _status.Slots.Count);
                NotifyAllSessions(lost: true);
                return false;
            case WorkerEvent.ReconnectAnnounced:
                NotifyAllSessions(lost: false);
                VerifyReservations();
                return false;
            case WorkerEvent.ChannelLost:
                CloseChannelInBackground(ChannelCloseReasons.Lost);
                return true;
            case WorkerEvent.Unregistered:
                CloseChannelInBackground(ChannelCloseReasons.Unregistered);
                // The sessions were normally notified already, unless the worker briefly reconnected while unregistering.
                NotifyAllSessions(lost: true);
                return true;
            case WorkerEvent.WentOffline:
                LogWorkerOffline(_id, _status.Slots.Count);
                return true;
            case WorkerEvent.SlotReserved
            or WorkerEvent.SlotUsed
            or WorkerEvent.SlotReleased
            or WorkerEvent.RunningChanged
            or WorkerEvent.WaitingChanged:
            case WorkerEvent.HeartbeatReceived or WorkerEvent.RegistrationRepeated or WorkerEvent.PongReceived or WorkerEvent.UnregisterRequested:
                return false;
            default:
                return true;
        }
    }

    private void NotifyAllSessions(bool lost)
    {
        // Skip reservations that have not received a frame: their sessions do not know about them yet and would release them. Order by
        // session ID so that replays are deterministic.
        foreach (var reservation in _status.Slots.Values.Where(p => p.IsUsed).OrderBy(p => p.Session.Value))
            NotifySession(reservation.Session, reservation.Assignment, lost);
    }

    /// <summary>
    /// Periodically asks sessions whether they still need their slots. A release can be lost or delivered to another activation (B08),
    /// which would leak the slot. Slots that the worker does not report are checked twice as often, and sessions that were told that the
    /// worker is lost are checked every time.
    /// </summary>
    private void VerifyReservations()
    {
        var now = time.GetUtcNow();
        var reported = now - _lastHeartbeat.At < timing.OfflineTimeout ? _lastHeartbeat.Held : [];
        foreach (var reservation in _status.Slots.Values.Where(p => p.IsUsed).OrderBy(p => p.Session.Value))
        {
            var interval = reported.Contains(reservation.Assignment) ? timing.SlotCheckInterval * 2 : timing.SlotCheckInterval;
            if (!reservation.IsUnconfirmed && now - _lastVerifiedAt.GetValueOrDefault(reservation.Assignment, reservation.ReservedAt) < interval)
                continue;
            _lastVerifiedAt[reservation.Assignment] = now;
            _ = AwaitAndLogFailureAsync(
                GrainFactory.GetGrain<IExecutionSession>(reservation.Session.Value).ReconcileWorkerSlotAsync(_id, reservation.Assignment));
        }

        if (_lastVerifiedAt.Count > _status.Slots.Count)
            foreach (var released in _lastVerifiedAt.Keys.Where(a => !_status.Slots.ContainsKey(a)).ToArray()) _lastVerifiedAt.Remove(released);
    }

    private void NotifySession(SessionId session, AssignmentId assignment, bool lost) =>
        _ = AwaitAndLogFailureAsync(SilentWorkerContext.CallWithSilentFlagAsync(
            !_hasDisconnected, () => WorkerReleaseContext.CallWithReleaseAsync(_status.Registration?.Version,
                () => GrainFactory.GetGrain<IExecutionSession>(session.Value).OnWorkerConnectionChangedAsync(_id, assignment, lost))));

    private void AddWaitingDispatcher(string dispatchKey)
    {
        if (_waitingDispatchers.Count < MaxWaitingDispatchers) _waitingDispatchers.Add(dispatchKey);
    }

    private void NotifyWaitingDispatchers()
    {
        foreach (var key in _waitingDispatchers)
            _ = AwaitAndLogFailureAsync(GrainFactory.GetGrain<IDispatch>(key).OnWorkerLoadChangedAsync(_id, _status.Load));
        _waitingDispatchers.Clear();
    }

    private void ReportToDirectory()
    {
        if (CreateCurrentView() is { } view)
            _ = AwaitAndLogFailureAsync(GrainFactory.GetGrain<IWorkerDirectory>(WorkerDirectoryGrain.Key).ReportWorkerChangeAsync(view));
    }

    private void CloseChannelInBackground(string reason)
    {
        if (_channel is not { } channel)
            return;
        _channel = null;
        _ = AwaitAndLogFailureAsync(channel.Close(reason));
    }

    private void SendFrame(IAgentChannel channel, SessionFrame frame)
    {
        var sending = channel.Send(frame);
        if (!sending.IsCompletedSuccessfully) _ = CloseChannelIfSendFailsAsync(sending, _status.Channel?.ChannelId);
    }

    /// <summary>Treats the channel as closed if the send fails. The session resends its frames when the worker reconnects.</summary>
    private async Task CloseChannelIfSendFailsAsync(Task sending, string? channelId)
    {
        try
        {
            await sending;
        }
        catch (Exception e)
        {
            LogChannelFailed(e, _id);
            if (channelId is not null) ApplyObservation(new WorkerCommand.CloseChannel(channelId, AdvanceToCurrentTime()));
        }
    }

    /// <summary>Awaits a best-effort call and logs any failure. The recipient is either gone or will be notified again later.</summary>
    private async Task AwaitAndLogFailureAsync(Task call)
    {
        try
        {
            await call;
        }
        catch (Exception e)
        {
            LogNotifyFailed(e, _id);
        }
    }
}
