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
    private const int WaitingLimit = 10_000;

    /// <summary>Every fourth heartbeat is reported to the directory, to compensate for lost one-way messages.</summary>
    private const int HeartbeatsPerReport = 4;

    private readonly HashSet<string> _waiting = new(StringComparer.Ordinal);
    private readonly Dictionary<AssignmentId, DateTimeOffset> _askedAfter = [];
    private int _heartbeats;

    /// <summary>Decides a command and applies its events immediately. Events that must be stored first are handled in the background.</summary>
    private WorkerDecision Observe(WorkerCommand command)
    {
        var decision = WorkerMachine.Decide(_status, command, timing);
        if (decision.Events.Any(e => e.IsDecision))
        {
            Take(decision.Events.RemoveAll(e => e.IsDecision));
            _ = Leave();
        }
        else if (decision.Events.Length > 0)
        {
            Take(decision.Events);
        }

        return decision;
    }

    private void Take(ImmutableArray<WorkerEvent> events)
    {
        var before = _status;
        var report = false;
        foreach (var e in events)
        {
            var held = e is WorkerEvent.PlaceReleased released ? _status.Held.GetValueOrDefault(released.Assignment) : null;
            _status = WorkerMachine.Apply(_status, e);
            report |= React(e, held);
        }

        if (report) Report();
        if (events.Any(e => e.IsStored && !e.IsDecision)) _ = SaveObserved();
        if (_waiting.Count > 0)
        {
            if (WorkerMachine.Unavailable(_status) is null) TellWaiting();
            else AskForPlace();
        }

        if (!ReferenceEquals(before, _status)) ArmFor(events);
    }

    /// <summary>Performs the side effects of one event. Returns true if the directory must be updated.</summary>
    private bool React(WorkerEvent e, SlotReservation? released)
    {
        switch (e)
        {
            case WorkerEvent.PlaceReleased when released?.DispatchKey is { } key:
                if (!_waiting.Contains(key)) _ = GrainFactory.GetGrain<IDispatch>(key).WorkerLoad(_id, _status.Load);
                return false;
            case WorkerEvent.SessionsLost:
                LogSessionsLost(_id, _status.Held.Count);
                TellAll(lost: true);
                return false;
            case WorkerEvent.SessionsBack:
                TellAll(lost: false);
                AskAfterPlaces();
                return false;
            case WorkerEvent.ChannelLost:
                CloseChannelSoon(ChannelEnds.Lost);
                return true;
            case WorkerEvent.Unregistered:
                CloseChannelSoon(ChannelEnds.Unregistered);
                // The sessions were normally notified already, unless the worker briefly reconnected while unregistering.
                TellAll(lost: true);
                return true;
            case WorkerEvent.WentOffline:
                LogOffline(_id, _status.Held.Count);
                return true;
            case WorkerEvent.PlaceTaken
            or WorkerEvent.PlaceUsed
            or WorkerEvent.PlaceReleased
            or WorkerEvent.RunningChanged
            or WorkerEvent.WaitingChanged:
            case WorkerEvent.HeartbeatTaken or WorkerEvent.SeenAgain or WorkerEvent.ChannelSeen or WorkerEvent.LeaveWasAsked:
                return false;
            default:
                return true;
        }
    }

    private void TellAll(bool lost)
    {
        // Skip reservations that have not received a frame: their sessions do not know about them yet and would release them. Order by
        // session ID so that replays are deterministic.
        foreach (var place in _status.Held.Values.Where(p => p.Used).OrderBy(p => p.Session.Value)) Tell(place.Session, place.Assignment, lost);
    }

    /// <summary>
    /// Periodically asks sessions whether they still need their slots. A release can be lost or delivered to another activation (B08),
    /// which would leak the slot. Slots that the worker does not report are checked twice as often, and sessions that were told that the
    /// worker is lost are checked every time.
    /// </summary>
    private void AskAfterPlaces()
    {
        var now = time.GetUtcNow();
        var named = now - _reported.At < timing.OfflineAfter ? _reported.Held : [];
        foreach (var place in _status.Held.Values.Where(p => p.Used).OrderBy(p => p.Session.Value))
        {
            var interval = named.Contains(place.Assignment) ? timing.PlaceCheck * 2 : timing.PlaceCheck;
            if (!place.Doubtful && now - _askedAfter.GetValueOrDefault(place.Assignment, place.ReservedAt) < interval) continue;
            _askedAfter[place.Assignment] = now;
            _ = Quietly(GrainFactory.GetGrain<IExecutionSession>(place.Session.Value).PlaceKept(_id, place.Assignment));
        }

        if (_askedAfter.Count > _status.Held.Count)
            foreach (var gone in _askedAfter.Keys.Where(a => !_status.Held.ContainsKey(a)).ToArray()) _askedAfter.Remove(gone);
    }

    private void Tell(SessionId session, AssignmentId assignment, bool lost) =>
        _ = Quietly(SilentWorkerContext.CallAsync(
            !_hasDisconnected, () => GrainFactory.GetGrain<IExecutionSession>(session.Value).WorkerChanged(_id, assignment, lost)));

    private void RememberWaiting(string dispatchKey)
    {
        if (_waiting.Count < WaitingLimit) _waiting.Add(dispatchKey);
    }

    private void TellWaiting()
    {
        foreach (var key in _waiting) _ = Quietly(GrainFactory.GetGrain<IDispatch>(key).WorkerLoad(_id, _status.Load));
        _waiting.Clear();
    }

    private void Report()
    {
        if (CurrentView() is { } view)
            _ = Quietly(GrainFactory.GetGrain<IWorkerDirectory>(WorkerDirectoryGrain.Key).Changed(view));
    }

    private void CloseChannelSoon(string reason)
    {
        if (_channel is not { } channel) return;
        _channel = null;
        _ = Quietly(channel.Close(reason));
    }

    private void Send(IAgentChannel channel, SessionFrame frame)
    {
        var sending = channel.Send(frame);
        if (!sending.IsCompletedSuccessfully) _ = Watch(sending, _status.Channel?.ChannelId);
    }

    /// <summary>Treats the channel as closed if the send fails. The session resends its frames when the worker reconnects.</summary>
    private async Task Watch(Task sending, string? channelId)
    {
        try
        {
            await sending;
        }
        catch (Exception e)
        {
            LogChannelFailed(e, _id);
            if (channelId is not null) Observe(new WorkerCommand.CloseChannel(channelId, Now()));
        }
    }

    /// <summary>Awaits a best-effort call and logs any failure. The recipient is either gone or will be notified again later.</summary>
    private async Task Quietly(Task call)
    {
        try
        {
            await call;
        }
        catch (Exception e)
        {
            LogTellFailed(e, _id);
        }
    }
}
