using Cavra.Actors.Approvals;
using Cavra.Actors.Credentials;
using Cavra.Actors.Dispatch;
using Cavra.Actors.Grants;
using Cavra.Actors.Identity;
using Cavra.Actors.OnCall;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Folders;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Sessions;
using Cavra.Actors.Subjects;
using Cavra.Actors.Targets;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>An input to the session state machine.</summary>
internal abstract record SessionInput
{
    private SessionInput() { }

    /// <summary>A command from a user or service account.</summary>
    public sealed record CommandReceived(SessionCommand Command) : SessionInput;

    /// <summary>A frame from a worker.</summary>
    public sealed record FrameReceived(WorkerId Worker, SessionFrame Frame) : SessionInput;

    /// <summary>The dispatcher offered a worker for the session.</summary>
    public sealed record WorkerOffered(
        WorkerId Worker, TransportChannel Transport, bool StopsBetweenHosts = false, string? Release = null, bool CanEstimate = false,
        WorkerChoice? Choice = null, string? ContainerLimits = null, bool IsSimulated = false) : SessionInput;

    /// <summary>The current state of an approval.</summary>
    public sealed record ApprovalUpdated(Approval Snapshot) : SessionInput;

    /// <summary>A worker or its channel was lost.</summary>
    /// <param name="IsSilent">Whether the worker stopped responding without closing its connection.</param>
    public sealed record WorkerDisconnected(WorkerId Worker, AssignmentId Assignment, bool IsSilent = false) : SessionInput;

    public sealed record WorkerReconnected(WorkerId Worker, AssignmentId Assignment, string? Release = null) : SessionInput;

    /// <summary>
    /// Requests that a session that is waiting for a person release its worker, because the worker is shutting down or another session
    /// needs the slot.
    /// </summary>
    public sealed record WorkerReleaseRequested(WorkerId Worker, AssignmentId Assignment, bool IsStopping) : SessionInput;

    /// <summary>The target locks that the session is waiting for may be available. The decision context has the result.</summary>
    public sealed record TargetLocksChecked : SessionInput;

    /// <summary>
    /// The external policy engine's decision on a step's final command. The decision is null if no external engine is configured.
    /// </summary>
    public sealed record ExternalPolicyEvaluated(int Step, int Attempt, PolicyDecision? Decision) : SessionInput;

    /// <summary>A timer tick that makes the session check its deadlines.</summary>
    /// <param name="AckedAt">
    /// When the worker acknowledged the current assignment, or null. It is passed here because acknowledgements are not stored as events.
    /// </param>
    public sealed record TimePassed(DateTimeOffset? AckedAt) : SessionInput;
}

/// <summary>The external data that the session state machine may use. The machine itself never reads the clock or generates IDs.</summary>
/// <param name="Now">The current time, with millisecond precision.</param>
/// <param name="ActorSubject">The subject of the acting user or component.</param>
/// <param name="Options">The configured timeouts and limits.</param>
/// <param name="Policy">The active policy data. If null, every step keeps its planned decision.</param>
internal readonly record struct DecisionContext(
    SessionId Session, DateTimeOffset Now, string ActorSubject, SessionOptions Options, PolicyData? Policy = null)
{
    /// <summary>The wall-clock time for time-based policy rules. <see cref="Now"/> is monotonic and can differ from it.</summary>
    public DateTimeOffset? WallClockTime { get; init; }

    /// <summary>The result of acquiring the session's target locks, or null if they were not requested.</summary>
    public TargetReply? Targets { get; init; }

    /// <summary>The tenant's current hosts and clusters. If null, every step keeps the ones in its plan.</summary>
    public TargetInventory? Inventory { get; init; }

    /// <summary>The tenant's current credentials, by ID. If null, those of the plan are assumed to exist.</summary>
    public IReadOnlyDictionary<string, ImmutableArray<Credential>>? Credentials { get; init; }

    /// <summary>The folders of the plan's steps, by digest.</summary>
    public IReadOnlyDictionary<string, FolderIndex>? Folders { get; init; }

    /// <summary>The ticket's current change record and related facts, or null if they were not looked up for this decision.</summary>
    public ChangeLookup? ChangeLookup { get; init; }

    /// <summary>The requester's grants, read for this decision. Null if they were not read, in which case none applies.</summary>
    public IReadOnlyList<Grant>? Grants { get; init; }

    /// <summary>Who is on call, from memory. If null, nobody is.</summary>
    public IOnCallDirectory? OnCall { get; init; }

    /// <summary>Who was disabled or deleted, from memory. If null, nobody was.</summary>
    public IRemovedSubjects? Removals { get; init; }

    /// <summary>Whether an external policy engine must evaluate commands whose values are resolved during the session.</summary>
    public bool HasExternalPolicy { get; init; }

    /// <summary>The result of requesting the locks that the session had yielded, or null if they were not requested.</summary>
    public TargetReply? Reacquisition { get; init; }
}
