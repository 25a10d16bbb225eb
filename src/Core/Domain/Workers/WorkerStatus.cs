using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Domain.Workers;

/// <summary>The complete, immutable state of a worker. Only <see cref="WorkerMachine"/> creates new instances.</summary>
internal sealed record WorkerStatus
{
    /// <summary>The status of a worker that has never registered.</summary>
    public static WorkerStatus None { get; } = new();

    // Persisted state.
    public AgentRegistration? Registration { get; init; }
    public bool Registered { get; init; }
    public DateTimeOffset? RegisteredAt { get; init; }
    public string? DrainReason { get; init; }
    public bool IsDrainKept { get; init; }
    public bool IsSilent { get; init; }
    public bool IsFaulted { get; init; }

    /// <summary>When the worker last entered or left the errored or offline state.</summary>
    public DateTimeOffset? LastUnhealthyAt { get; init; }

    // In-memory state.

    /// <summary>Set if the worker has another data format. It finishes its running steps, but gets no new work.</summary>
    public string? OutdatedReason { get; init; }

    /// <summary>The time of the last heartbeat, registration or grain activation. The offline timeout is measured from this time.</summary>
    public DateTimeOffset LastSeenAt { get; init; }
    public DateTimeOffset? LastHeartbeatAt { get; init; }
    public OpenWorkerChannel? Channel { get; init; }

    /// <summary>When the worker's sessions will be notified that it is lost, unless a channel opens first.</summary>
    public DateTimeOffset? GraceEndsAt { get; init; }

    /// <summary>Whether the worker's sessions have been notified that it is lost.</summary>
    public bool IsLossAnnounced { get; init; }

    /// <summary>Whether the worker asked to unregister while it held sessions. It is unregistered when the last session ends.</summary>
    public bool IsUnregisterPending { get; init; }

    public ImmutableDictionary<AssignmentId, SlotReservation> Slots { get; init; } = ImmutableDictionary<AssignmentId, SlotReservation>.Empty;
    public int RunningCount { get; init; }
    public int WaitingCount { get; init; }

    public bool IsDraining => DrainReason is not null;

    /// <summary>
    /// The number of sessions waiting for a person that are excluded from the load. Otherwise a few open approvals could block the worker.
    /// </summary>
    public int ParkedCount => Math.Min(WaitingCount, Registration?.MaxWaiting ?? 0);
    public int Load => Slots.Count - ParkedCount;
    public bool HasCapacity => Load < (Registration?.MaxConcurrency ?? 0);

    /// <summary>The worker's overall state. Offline, errored and draining take priority over activity states.</summary>
    public WorkerState State =>
        !Registered || IsSilent ? WorkerState.Offline
        : IsFaulted ? WorkerState.Errored
        : IsDraining || OutdatedReason is not null ? WorkerState.Draining
        : RunningCount > 0 ? WorkerState.Executing
        : Slots.Count > 0 ? WorkerState.Assigned
        : WorkerState.Idle;
}

/// <summary>The open channel for sending frames to a worker.</summary>
internal sealed record OpenWorkerChannel(string ChannelId, TransportChannel Transport, DateTimeOffset LastPongAt, int? RoundTripMs = null);

/// <summary>A worker slot that a session holds.</summary>
/// <param name="IsUsed">Whether a frame has been sent for the slot. An unused slot can expire.</param>
/// <param name="ReservationNumber">Identifies the reservation.</param>
/// <param name="IsUnconfirmed">True from when the session is notified that the worker is lost until the session confirms the assignment.</param>
/// <param name="HasFiles">Whether the waiting session has files on the worker. Such slots are reclaimed last.</param>
internal sealed record SlotReservation(
    AssignmentId Assignment,
    SessionId Session,
    string? DispatchKey,
    DateTimeOffset ReservedAt,
    bool IsUsed = false,
    bool IsRunning = false,
    long ReservationNumber = 0,
    bool IsWaiting = false,
    bool IsUnconfirmed = false,
    bool HasFiles = false
);
