using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Domain.Workers;

/// <summary>All that is known of a worker. Immutable; <see cref="WorkerMachine"/> alone makes the next one.</summary>
internal sealed record WorkerStatus
{
    /// <summary>Nothing is known: it never registered.</summary>
    public static WorkerStatus None { get; } = new();

    // Durable.
    public AgentRegistration? Registration { get; init; }
    public bool Registered { get; init; }
    public DateTimeOffset? RegisteredAt { get; init; }
    public string? DrainReason { get; init; }
    public bool Silent { get; init; }
    public bool Faulty { get; init; }

    /// <summary>The last instant at which it was found errored or offline, or came back from it.</summary>
    public DateTimeOffset? LastBadAt { get; init; }

    // Memory only.

    /// <summary>Why it cannot run what this release plans: it finishes what it has and gets nothing new. Null when it can.</summary>
    public string? Outdated { get; init; }

    /// <summary>Last heartbeat, registration or start of this activation: from here the silence is counted.</summary>
    public DateTimeOffset SignOfLifeAt { get; init; }
    public DateTimeOffset? LastHeartbeatAt { get; init; }
    public OpenedChannel? Channel { get; init; }

    /// <summary>When sessions are told that the worker is lost, unless a channel opens first.</summary>
    public DateTimeOffset? GraceEndsAt { get; init; }

    /// <summary>Whether the sessions that it holds were told that it is lost.</summary>
    public bool SessionsToldLost { get; init; }

    /// <summary>It asked to leave while it held sessions and leaves with the last of them.</summary>
    public bool LeaveAsked { get; init; }

    public ImmutableDictionary<AssignmentId, SlotReservation> Held { get; init; } = ImmutableDictionary<AssignmentId, SlotReservation>.Empty;
    public int RunningCount { get; init; }
    public int WaitingCount { get; init; }

    public bool Draining => DrainReason is not null;

    /// <summary>Sessions that wait for a person and take no place: a few open approvals would keep everybody else from working.</summary>
    public int Aside => Math.Min(WaitingCount, Registration?.MaxWaiting ?? 0);
    public int Load => Held.Count - Aside;
    public bool HasRoom => Load < (Registration?.MaxConcurrency ?? 0);

    /// <summary>The state: what keeps it from working comes before what it does.</summary>
    public WorkerState State =>
        !Registered || Silent ? WorkerState.Offline
        : Faulty ? WorkerState.Errored
        : Draining || Outdated is not null ? WorkerState.Draining
        : RunningCount > 0 ? WorkerState.Executing
        : Held.Count > 0 ? WorkerState.Assigned
        : WorkerState.Idle;
}

/// <summary>The open way down to the worker.</summary>
internal sealed record OpenedChannel(string ChannelId, TransportChannel Transport, DateTimeOffset AliveAt, int? RoundTripMs = null);

/// <summary>
/// A place that a session holds. Until a frame went down for it (<paramref name="Used"/>) it may expire; <paramref name="Number"/> names the
/// reservation. It is
/// <paramref name="Doubtful"/> from when the session was told that the worker is lost until the session says that it still relies on it. A
/// waiting one that <paramref name="HasFiles"/> there is the last to be asked for its place.
/// </summary>
internal sealed record SlotReservation(
    AssignmentId Assignment,
    SessionId Session,
    string? DispatchKey,
    DateTimeOffset ReservedAt,
    bool Used = false,
    bool Running = false,
    long Number = 0,
    bool Waiting = false,
    bool Doubtful = false,
    bool HasFiles = false
);
