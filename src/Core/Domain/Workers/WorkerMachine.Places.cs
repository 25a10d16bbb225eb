using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Domain.Workers;

/// <summary>Rules for reserving and releasing worker slots.</summary>
internal static partial class WorkerMachine
{
    /// <summary>Returns the rule and detail that prevent a slot reservation, or null if a slot is available.</summary>
    /// <param name="isReturning">
    /// Whether the session was approved for this worker. Such a session can also use the slots for waiting sessions.
    /// </param>
    public static (string Rule, string Detail)? GetUnavailableReason(WorkerStatus status, bool isReturning = false)
    {
        if (!status.Registered)
            return ("offline", "not registered");
        if (status.OutdatedReason is { } outdated)
            return ("draining", outdated);
        if (status.IsSilent)
            return ("offline", "no heartbeat");
        if (status.IsFaulted)
            return ("errored", "the worker reported an internal fault");
        if (status.IsDraining)
            return ("draining", status.DrainReason!);
        if (status.Channel is null)
            return ("no_channel", "the worker is not connected");
        return status.HasCapacity || (isReturning && status.Slots.Count < status.Registration!.MaxConcurrency + status.Registration.MaxWaiting)
            ? null
            : ("full", string.Create(CultureInfo.InvariantCulture, $"is at capacity ({status.Load} of {status.Registration!.MaxConcurrency} runs)"));
    }

    /// <summary>
    /// Returns the slots that can be reclaimed when more sessions are waiting for a person than the worker allows. Slots without files on
    /// the worker come first, then the oldest.
    /// </summary>
    public static IEnumerable<SlotReservation> GetReclaimableSlots(WorkerStatus status) =>
        status.WaitingCount <= status.ParkedCount
            ? []
            : status.Slots.Values.Where(p => p.IsWaiting).OrderBy(p => p.HasFiles).ThenBy(p => p.ReservedAt).ThenBy(p => p.Session.Value);

    /// <summary>
    /// Returns the slots of waiting sessions that the worker's heartbeat no longer lists, as after a restart with an empty data directory.
    /// Slots reserved at or after <paramref name="since"/> are ignored, because the worker may not know them yet.
    /// </summary>
    public static IEnumerable<SlotReservation> FindSlotsUnknownToWorker(WorkerStatus status, AgentHeartbeat heartbeat, DateTimeOffset since)
    {
        if (status.WaitingCount == 0 || status.Channel is null || heartbeat.Sessions.Length < heartbeat.CurrentLoad) return [];
        var reported = heartbeat.Sessions.Select(s => s.AssignmentId).ToHashSet();
        return status.Slots.Values.Where(p => p.IsWaiting && p.ReservedAt < since && !reported.Contains(p.Assignment)).OrderBy(p => p.Session.Value);
    }

    /// <summary>
    /// Returns whether the heartbeat reply may authorize the worker to start commands. It must not while a session could fail over: either
    /// the channel is lost, which a frozen worker would not notice, or a session was notified of the loss and has not confirmed its
    /// assignment since.
    /// </summary>
    public static bool CanStartCommands(WorkerStatus status, ImmutableArray<HeldSession> reported) =>
        status.Slots.Count == 0
        || (status.Channel is not null && !reported.Any(h => status.Slots.TryGetValue(h.AssignmentId, out var slot) && slot.IsUnconfirmed));

    private static WorkerDecision HandleReserveSlot(WorkerStatus status, WorkerCommand.ReserveSlot command)
    {
        var request = command.Request;

        if (status.Slots.TryGetValue(request.Assignment, out var held))
        {
            // A repeated reservation restarts the timeout if the slot is still available, because the dispatcher times its new offer from
            // this reply.
            var renewed = held with { ReservedAt = command.Now, ReservationNumber = command.ReservationNumber };
            var others = status with { Slots = status.Slots.Remove(request.Assignment) };
            var renews = !held.IsUsed && held != renewed && GetUnavailableReason(others, request.Returns) is null;
            return renews ? WorkerDecision.FromEvents(new WorkerEvent.SlotReserved(renewed)) : WorkerDecision.NoOp;
        }

        var earlier = FindSessionSlot(status, request.Session);
        var withoutEarlier = earlier is null ? status : status with { Slots = status.Slots.Remove(earlier.Assignment) };
        if (GetUnavailableReason(withoutEarlier, request.Returns) is var (rule, detail))
            return WorkerDecision.RefuseReservation(rule, detail);
        var reserved = new WorkerEvent.SlotReserved(
            new SlotReservation(request.Assignment, request.Session, request.DispatchKey, command.Now, ReservationNumber: command.ReservationNumber)
        );
        return earlier is null
            ? WorkerDecision.FromEvents(reserved)
            : WorkerDecision.FromEvents(new WorkerEvent.SlotReleased(earlier.Assignment), reserved);
    }

    private static WorkerDecision HandleUseSlot(WorkerStatus status, WorkerCommand.UseSlot command, WorkerTimingOptions timing)
    {
        if (!status.Registered) return RefuseAsNotRegistered();
        if (command.EndsAssignment) return WorkerDecision.NoOp;
        if (status.Slots.TryGetValue(command.Assignment, out var held))
            return held is { IsUsed: true, IsUnconfirmed: false }
                ? WorkerDecision.NoOp
                : WorkerDecision.FromEvents(new WorkerEvent.SlotUsed(command.Assignment));

        // The session's committed state is authoritative: after a server restart, reserve the slot even if it exceeds the limit.
        var events = ImmutableArray.CreateBuilder<WorkerEvent>(3);
        var earlier = FindSessionSlot(status, command.Session);
        if (earlier is not null) events.Add(new WorkerEvent.SlotReleased(earlier.Assignment));
        events.Add(new WorkerEvent.SlotReserved(new SlotReservation(command.Assignment, command.Session, null, command.Now, IsUsed: true)));

        // Start a grace period so that the session does not wait forever for a channel that never opens.
        var isOnlySession = status.Slots.Count == (earlier is null ? 0 : 1);
        if (status.Channel is null && (isOnlySession || status is { GraceEndsAt: null, IsLossAnnounced: false }))
            events.Add(new WorkerEvent.ChannelLost(command.Now + timing.OfflineTimeout));
        return new(events.DrainToImmutable(), null);
    }

    private static WorkerDecision HandleReleaseSlot(WorkerStatus status, WorkerCommand.ReleaseSlot command)
    {
        if (!status.Slots.TryGetValue(command.Assignment, out var slot)
            || (command.OnlyUnused && (slot.IsUsed || slot.ReservationNumber != command.ReservationNumber)))
            return WorkerDecision.NoOp;
        var released = new WorkerEvent.SlotReleased(command.Assignment);
        return status is { IsUnregisterPending: true, Slots.Count: 1 }
            ? WorkerDecision.FromEvents(released, new WorkerEvent.Unregistered(command.Now))
            : WorkerDecision.FromEvents(released);
    }

    /// <summary>
    /// Returns the session's existing slot. A session has at most one slot per worker, so a new assignment replaces the previous one.
    /// </summary>
    private static SlotReservation? FindSessionSlot(WorkerStatus status, SessionId session)
    {
        foreach (var slot in status.Slots.Values)
        {
            if (slot.Session == session) return slot;
        }

        return null;
    }

    private static WorkerDecision HandleTick(WorkerStatus status, WorkerCommand.Tick command, WorkerTimingOptions timing)
    {
        var now = command.Now;
        if (GetNextDeadline(status, timing) is not { } due || due > now)
            return WorkerDecision.NoOp;
        var events = ImmutableArray.CreateBuilder<WorkerEvent>();
        // Sort so that the event order does not depend on per-process string hashing.
        foreach (var slot in status.Slots.Values.Where(p => !p.IsUsed && p.ReservedAt + timing.ReservationTimeout <= now)
            .OrderBy(p => p.Session.Value))
            events.Add(new WorkerEvent.SlotReleased(slot.Assignment));

        var remainingSlots = status.Slots.Count - events.Count;
        var skipLossNotice = status.IsLossAnnounced || remainingSlots == 0;
        if (GetChannelDeadline(status, timing) <= now) events.Add(new WorkerEvent.ChannelLost(skipLossNotice ? null : now + timing.FailoverGrace));
        if (GetHeartbeatDeadline(status, timing) <= now) events.Add(new WorkerEvent.WentOffline(now));
        else if (!(status.GraceEndsAt <= now)) skipLossNotice = true;
        if (!skipLossNotice) events.Add(new WorkerEvent.LossAnnounced());
        if (status.IsUnregisterPending && remainingSlots == 0) events.Add(new WorkerEvent.Unregistered(now));
        return new(events.DrainToImmutable(), null);
    }

    /// <summary>Returns the earliest time at which <see cref="WorkerCommand.Tick"/> has an effect, or null if there is no deadline.</summary>
    public static DateTimeOffset? GetNextDeadline(WorkerStatus status, WorkerTimingOptions timing)
    {
        var due = GetHeartbeatDeadline(status, timing);
        due = GetEarlierTime(due, GetChannelDeadline(status, timing));
        due = GetEarlierTime(due, status.GraceEndsAt);
        foreach (var slot in status.Slots.Values)
        {
            if (!slot.IsUsed) due = GetEarlierTime(due, slot.ReservedAt + timing.ReservationTimeout);
        }

        return due;
    }

    /// <summary>
    /// Returns when the worker's sessions will be notified that it is lost, unless it responds first. Returns null if there are no sessions
    /// to notify.
    /// </summary>
    public static DateTimeOffset? GetFailoverTime(WorkerStatus status, WorkerTimingOptions timing) =>
        status.Slots.Count == 0 || status.IsLossAnnounced
            ? null
            : GetEarlierTime(GetHeartbeatDeadline(status, timing), status.GraceEndsAt ?? GetChannelDeadline(status, timing) + timing.FailoverGrace);

    private static DateTimeOffset? GetHeartbeatDeadline(WorkerStatus status, WorkerTimingOptions timing) =>
        status is { Registered: true, IsSilent: false } ? status.LastSeenAt + timing.OfflineTimeout : null;

    private static DateTimeOffset? GetChannelDeadline(WorkerStatus status, WorkerTimingOptions timing) =>
        status.Channel is { Transport: not TransportChannel.InProcess } channel ? channel.LastPongAt + timing.ChannelTimeout : null;

    private static DateTimeOffset? GetEarlierTime(DateTimeOffset? a, DateTimeOffset? b) => a is null || b < a ? b ?? a : a;
}
