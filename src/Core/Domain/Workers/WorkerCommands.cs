using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Domain.Workers;

/// <summary>A command for the worker state machine. Each command carries the current time.</summary>
internal abstract record WorkerCommand(DateTimeOffset Now)
{
    public sealed record Register(AgentRegistration Registration, DateTimeOffset Now) : WorkerCommand(Now);

    public sealed record Heartbeat(AgentHeartbeat Body, DateTimeOffset Now) : WorkerCommand(Now);

    /// <summary>Advances time and processes all deadlines that have passed.</summary>
    public sealed record Tick(DateTimeOffset Now) : WorkerCommand(Now);

    public sealed record OpenChannel(string ChannelId, TransportChannel Transport, DateTimeOffset Now) : WorkerCommand(Now);

    public sealed record ChannelAlive(string ChannelId, int RoundTripMs, DateTimeOffset Now) : WorkerCommand(Now);

    public sealed record CloseChannel(string ChannelId, DateTimeOffset Now) : WorkerCommand(Now);

    /// <summary>Reserves a slot on the worker.</summary>
    /// <param name="ReservationNumber">Distinguishes this reservation from earlier ones for the same assignment.</param>
    public sealed record ReserveSlot(Reservation Request, DateTimeOffset Now, long ReservationNumber = 0) : WorkerCommand(Now);

    /// <summary>Marks an assignment's slot as used, just before a frame is sent.</summary>
    /// <param name="EndsAssignment">Whether the frame ends the assignment, in which case no slot is reserved for it.</param>
    public sealed record UseSlot(SessionId Session, AssignmentId Assignment, bool EndsAssignment, DateTimeOffset Now) : WorkerCommand(Now);

    /// <summary>
    /// Releases a slot. With <paramref name="OnlyUnused"/>, it is released only if no frame was sent for it and its reservation number is
    /// still <paramref name="ReservationNumber"/>.
    /// </summary>
    public sealed record ReleaseSlot(AssignmentId Assignment, bool OnlyUnused, DateTimeOffset Now, long ReservationNumber = 0) : WorkerCommand(Now);

    public sealed record MarkRunning(AssignmentId Assignment, bool Running, DateTimeOffset Now) : WorkerCommand(Now);

    public sealed record MarkWaiting(AssignmentId Assignment, bool Waiting, DateTimeOffset Now, bool HasFiles = false) : WorkerCommand(Now);

    public sealed record Drain(string Reason, DateTimeOffset Now, bool IsKept = false) : WorkerCommand(Now);

    public sealed record Undrain(DateTimeOffset Now) : WorkerCommand(Now);

    /// <summary>Unregisters the worker. A draining worker is unregistered when its last session ends.</summary>
    /// <param name="IdleAssignments">
    /// The assignments of sessions that are only waiting for a person. They do not block the command and keep their slots until the worker
    /// returns.
    /// </param>
    /// <param name="IsRemoval">Whether an operator is removing the worker. A removal is immediate or refused, never deferred.</param>
    public sealed record Unregister(DateTimeOffset Now, ImmutableHashSet<AssignmentId>? IdleAssignments = null, bool IsRemoval = false)
        : WorkerCommand(Now);
}
