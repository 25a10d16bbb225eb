using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Domain.Workers;

/// <summary>Rules for reserving and releasing worker slots.</summary>
internal static partial class WorkerMachine
{
    /// <summary>Returns the rule and detail that prevent a slot reservation, or null if a slot is available.</summary>
    /// <param name="returns">
    /// Whether the session was approved for this worker. Such a session can also use the slots for waiting sessions.
    /// </param>
    public static (string Rule, string Detail)? Unavailable(WorkerStatus status, bool returns = false)
    {
        if (!status.Registered)
            return ("offline", "not registered");
        if (status.Outdated is { } outdated)
            return ("draining", outdated);
        if (status.Silent)
            return ("offline", "no heartbeat");
        if (status.Faulty)
            return ("errored", "the worker reported an internal fault");
        if (status.Draining)
            return ("draining", status.DrainReason!);
        if (status.Channel is null)
            return ("no_channel", "the worker is not connected");
        return status.HasRoom || (returns && status.Held.Count < status.Registration!.MaxConcurrency + status.Registration.MaxWaiting)
            ? null
            : ("full", string.Create(CultureInfo.InvariantCulture, $"is at capacity ({status.Load} of {status.Registration!.MaxConcurrency} runs)"));
    }

    /// <summary>
    /// Returns the slots that can be reclaimed when more sessions are waiting for a person than the worker allows. Slots without files on
    /// the worker come first, then the oldest.
    /// </summary>
    public static IEnumerable<SlotReservation> Spare(WorkerStatus status) =>
        status.WaitingCount <= status.Aside
            ? []
            : status.Held.Values.Where(p => p.Waiting).OrderBy(p => p.HasFiles).ThenBy(p => p.ReservedAt).ThenBy(p => p.Session.Value);

    /// <summary>
    /// Returns the slots of waiting sessions that the worker's heartbeat no longer lists, as after a restart with an empty data directory.
    /// Slots reserved at or after <paramref name="since"/> are ignored, because the worker may not know them yet.
    /// </summary>
    public static IEnumerable<SlotReservation> Forgotten(WorkerStatus status, AgentHeartbeat heartbeat, DateTimeOffset since)
    {
        if (status.WaitingCount == 0 || status.Channel is null || heartbeat.Sessions.Length < heartbeat.CurrentLoad) return [];
        var named = heartbeat.Sessions.Select(s => s.AssignmentId).ToHashSet();
        return status.Held.Values.Where(p => p.Waiting && p.ReservedAt < since && !named.Contains(p.Assignment)).OrderBy(p => p.Session.Value);
    }

    /// <summary>
    /// Returns whether the heartbeat reply may authorize the worker to start commands. It must not while a session could fail over: either
    /// the channel is lost, which a frozen worker would not notice, or a session was notified of the loss and has not confirmed its
    /// assignment since.
    /// </summary>
    public static bool MayStart(WorkerStatus status, ImmutableArray<HeldSession> named) =>
        status.Held.Count == 0
        || (status.Channel is not null && !named.Any(h => status.Held.TryGetValue(h.AssignmentId, out var place) && place.Doubtful));

    private static WorkerDecision Reserve(WorkerStatus status, WorkerCommand.Reserve command)
    {
        var wanted = command.Place;

        if (status.Held.TryGetValue(wanted.Assignment, out var held))
        {
            // A repeated reservation restarts the timeout if the slot is still available, because the dispatcher times its new offer from
            // this reply.
            var renewed = held with { ReservedAt = command.Now, Number = command.Number };
            var others = status with { Held = status.Held.Remove(wanted.Assignment) };
            var renews = !held.Used && held != renewed && Unavailable(others, wanted.Returns) is null;
            return renews ? WorkerDecision.Of(new WorkerEvent.PlaceTaken(renewed)) : WorkerDecision.NoOp;
        }

        var earlier = Earlier(status, wanted.Session);
        var without = earlier is null ? status : status with { Held = status.Held.Remove(earlier.Assignment) };
        if (Unavailable(without, wanted.Returns) is var (rule, detail))
            return WorkerDecision.RefuseReservation(rule, detail);
        var taken = new WorkerEvent.PlaceTaken(
            new SlotReservation(wanted.Assignment, wanted.Session, wanted.DispatchKey, command.Now, Number: command.Number)
        );
        return earlier is null ? WorkerDecision.Of(taken) : WorkerDecision.Of(new WorkerEvent.PlaceReleased(earlier.Assignment), taken);
    }

    private static WorkerDecision Use(WorkerStatus status, WorkerCommand.Use command, WorkerTiming timing)
    {
        if (!status.Registered) return NotRegistered();
        if (command.Ends) return WorkerDecision.NoOp;
        if (status.Held.TryGetValue(command.Assignment, out var held))
            return held is { Used: true, Doubtful: false } ? WorkerDecision.NoOp : WorkerDecision.Of(new WorkerEvent.PlaceUsed(command.Assignment));

        // The session's committed state is authoritative: after a server restart, reserve the slot even if it exceeds the limit.
        var events = ImmutableArray.CreateBuilder<WorkerEvent>(3);
        var earlier = Earlier(status, command.Session);
        if (earlier is not null) events.Add(new WorkerEvent.PlaceReleased(earlier.Assignment));
        events.Add(new WorkerEvent.PlaceTaken(new SlotReservation(command.Assignment, command.Session, null, command.Now, Used: true)));

        // Start a grace period so that the session does not wait forever for a channel that never opens.
        var alone = status.Held.Count == (earlier is null ? 0 : 1);
        if (status.Channel is null && (alone || status is { GraceEndsAt: null, SessionsToldLost: false }))
            events.Add(new WorkerEvent.ChannelLost(command.Now + timing.OfflineAfter));
        return new(events.DrainToImmutable(), null);
    }

    private static WorkerDecision Release(WorkerStatus status, WorkerCommand.Release command)
    {
        if (!status.Held.TryGetValue(command.Assignment, out var place) || (command.OnlyUnused && (place.Used || place.Number != command.Number)))
            return WorkerDecision.NoOp;
        var released = new WorkerEvent.PlaceReleased(command.Assignment);
        return status is { LeaveAsked: true, Held.Count: 1 }
            ? WorkerDecision.Of(released, new WorkerEvent.Unregistered(command.Now))
            : WorkerDecision.Of(released);
    }

    /// <summary>
    /// Returns the session's existing slot. A session has at most one slot per worker, so a new assignment replaces the previous one.
    /// </summary>
    private static SlotReservation? Earlier(WorkerStatus status, SessionId session)
    {
        foreach (var place in status.Held.Values)
        {
            if (place.Session == session) return place;
        }

        return null;
    }

    private static WorkerDecision Tick(WorkerStatus status, WorkerCommand.Tick command, WorkerTiming timing)
    {
        var now = command.Now;
        if (Due(status, timing) is not { } due || due > now) return WorkerDecision.NoOp;
        var events = ImmutableArray.CreateBuilder<WorkerEvent>();
        // Sort so that the event order does not depend on per-process string hashing.
        foreach (var place in status.Held.Values.Where(p => !p.Used && p.ReservedAt + timing.ReservationTimeout <= now).OrderBy(p => p.Session.Value))
            events.Add(new WorkerEvent.PlaceReleased(place.Assignment));

        var left = status.Held.Count - events.Count;
        var told = status.SessionsToldLost || left == 0;
        if (WatchedChannelDue(status, timing) <= now) events.Add(new WorkerEvent.ChannelLost(told ? null : now + timing.FailoverGrace));
        if (SilenceDue(status, timing) <= now) events.Add(new WorkerEvent.WentOffline(now));
        else if (!(status.GraceEndsAt <= now)) told = true;
        if (!told) events.Add(new WorkerEvent.SessionsLost());
        if (status.LeaveAsked && left == 0) events.Add(new WorkerEvent.Unregistered(now));
        return new(events.DrainToImmutable(), null);
    }

    /// <summary>Returns the earliest time at which <see cref="WorkerCommand.Tick"/> has an effect, or null if there is no deadline.</summary>
    public static DateTimeOffset? Due(WorkerStatus status, WorkerTiming timing)
    {
        var due = SilenceDue(status, timing);
        due = Sooner(due, WatchedChannelDue(status, timing));
        due = Sooner(due, status.GraceEndsAt);
        foreach (var place in status.Held.Values)
        {
            if (!place.Used) due = Sooner(due, place.ReservedAt + timing.ReservationTimeout);
        }

        return due;
    }

    /// <summary>
    /// Returns when the worker's sessions will be notified that it is lost, unless it responds first. Returns null if there are no sessions
    /// to notify.
    /// </summary>
    public static DateTimeOffset? LostAt(WorkerStatus status, WorkerTiming timing) => status.Held.Count == 0 || status.SessionsToldLost
        ? null
        : Sooner(SilenceDue(status, timing), status.GraceEndsAt ?? WatchedChannelDue(status, timing) + timing.FailoverGrace);

    private static DateTimeOffset? SilenceDue(WorkerStatus status, WorkerTiming timing) =>
        status is { Registered: true, Silent: false } ? status.SignOfLifeAt + timing.OfflineAfter : null;

    private static DateTimeOffset? WatchedChannelDue(WorkerStatus status, WorkerTiming timing) =>
        status.Channel is { Transport: not TransportChannel.InProcess } channel ? channel.AliveAt + timing.ChannelSilence : null;

    private static DateTimeOffset? Sooner(DateTimeOffset? a, DateTimeOffset? b) => a is null || b < a ? b ?? a : a;
}
