using Cavra.Actors.Dispatch;
using Cavra.Actors.Domain.Workers;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Grains.Workers;

/// <summary>What follows from events: channel, sessions, dispatchers and directory are told. One-way calls only.</summary>
internal sealed partial class AgentWorkerGrain
{
    /// <summary>Most dispatchers remembered as waiting; one more is not told and finds out by asking again.</summary>
    private const int WaitingLimit = 10_000;

    /// <summary>Every fourth heartbeat is reported to the directory, which makes up for lost one-way messages.</summary>
    private const int HeartbeatsPerReport = 4;

    private readonly HashSet<string> _waiting = new(StringComparer.Ordinal);
    private readonly Dictionary<AssignmentId, DateTimeOffset> _askedAfter = [];
    private int _heartbeats;

    /// <summary>Decides and applies at once; decisions that need the store first are carried out in the background.</summary>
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

    /// <summary>Carries out what one event asks for; true when the directory has to know.</summary>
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
                // They know, unless the worker was back for a moment while it left.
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
        // A place that no frame went to is only reserved: its session does not know of it yet, and would give it back. In the order of
        // sessions, so that a replay has the same.
        foreach (var place in _status.Held.Values.Where(p => p.Used).OrderBy(p => p.Session.Value)) Tell(place.Session, place.Assignment, lost);
    }

    /// <summary>
    /// Sessions are asked after their places now and then: that a session has left may have been lost on the way, or told to another activation
    /// (B08), and the place would be kept for ever. Those that the worker itself does not name are asked after sooner, those that were told
    /// that it is lost each time.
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

    /// <summary>A channel that cannot take a frame is gone; the session sends again when the worker is back.</summary>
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

    /// <summary>For calls whose failure changes nothing here: the other side is gone, or is told again later.</summary>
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
