using Cavra.Actors.Dispatch;
using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>The stage of assigning a worker to a session.</summary>
internal enum PlacementKind
{
    /// <summary>The session has no worker and is not waiting for one.</summary>
    None,

    /// <summary>The session is waiting for a worker.</summary>
    Seeking,

    /// <summary>A worker was selected. Its acknowledgement and pre-flight result are pending.</summary>
    Offered,

    /// <summary>The worker is ready and holds the session.</summary>
    Held,
}

/// <summary>
/// The session's worker assignment, or its search for a worker. It is tracked separately from the session state because a rollback can also
/// need a new worker.
/// </summary>
internal sealed record Placement
{
    /// <summary>A placement with no worker and no search in progress.</summary>
    public static Placement None { get; } = new() { Kind = PlacementKind.None };

    public required PlacementKind Kind { get; init; }
    public WorkerId? Worker { get; init; }
    public AssignmentId? Assignment { get; init; }
    public int Fence { get; init; }
    public TransportChannel Transport { get; init; }

    /// <summary>When the search or the assignment started.</summary>
    public DateTimeOffset Since { get; init; }

    /// <summary>When the worker passed its pre-flight check.</summary>
    public DateTimeOffset? HeldAt { get; init; }

    /// <summary>While seeking a worker, the earliest time of the next attempt.</summary>
    public DateTimeOffset? NextTryAt { get; init; }

    /// <summary>The queue timeout while seeking a worker, or the acknowledgement deadline once a worker is selected.</summary>
    public DateTimeOffset? Deadline { get; init; }

    /// <summary>Whether the worker can stop a step between hosts.</summary>
    public bool StopsBetweenHosts { get; init; }

    /// <summary>Whether the worker can perform the run's estimates.</summary>
    public bool CanEstimate { get; init; }

    /// <inheritdoc cref="SessionAssigned.Choice"/>
    public WorkerChoice? Choice { get; init; }

    /// <summary>The move that started the search for this worker.</summary>
    public WorkerMove? Move { get; init; }

    /// <summary>The worker's version, if it was recorded.</summary>
    public string? Release { get; init; }

    /// <summary>Whether the assigned worker became unreachable while no step was running.</summary>
    public bool Lost { get; init; }

    /// <summary>Whether the worker has another data format. It comes from the worker's registration, not from an event.</summary>
    public bool IsOutdated { get; init; }

    /// <summary>Whether a worker is assigned, even if it is not ready yet.</summary>
    public bool HasWorker => Kind is PlacementKind.Offered or PlacementKind.Held;

    /// <summary>Whether a command can be sent to the worker.</summary>
    public bool Ready => Kind == PlacementKind.Held && !Lost && !IsOutdated;
}

/// <summary>A finished assignment, retained so that its database row can be closed and the worker notified.</summary>
internal sealed record EndedPlacement(Placement Placement, string? Failure);

/// <summary>Identifies one execution of a step or its rollback. Used to detect duplicate results.</summary>
internal readonly record struct RunKey(AssignmentId Assignment, int Step, int Attempt, bool IsRollback);

/// <summary>A step command that has been dispatched to a worker and has no result yet.</summary>
internal sealed record Run
{
    public required RunKey Key { get; init; }

    public bool IsInspection => UnnumberedPreview.IsAttempt(Key.Attempt);

    /// <summary>
    /// The start of the timeout period: the dispatch time at first, then the time at which the worker started the command. Delivery delays
    /// therefore do not shorten the timeout.
    /// </summary>
    public required DateTimeOffset Since { get; init; }

    /// <summary>The deadline for the command's result.</summary>
    public required DateTimeOffset ResultBy { get; init; }
    public bool Started { get; init; }

    /// <inheritdoc cref="PolicyDecided.ScriptFormat"/>
    public int? ScriptFormat { get; init; }

    /// <summary>Whether the command may finish, but must not start anywhere, because a retry that the database lost may have run it.</summary>
    public bool MustNotStart { get; init; }

    /// <summary>The time allowed for the result: the step's timeout plus a margin.</summary>
    public TimeSpan ResultTimeout => ResultBy - Since;

    /// <summary>The sequence number of the last stored output chunk.</summary>
    public long LastStreamSeq { get; init; }

    /// <summary>The number of stdout and stderr bytes received so far.</summary>
    public long Bytes { get; init; }

    /// <summary>Set when the command must be stopped before a rollback or a pause.</summary>
    public StopRequest? Stop { get; init; }
}

/// <summary>A request to stop the running step and then roll back <see cref="RollbackStep"/>, or all executed steps if that is null.</summary>
internal sealed record StopRequest(int? RollbackStep, DateTimeOffset StopBy, string Reason)
{
    /// <summary>Whether the session pauses after the stop instead of rolling back.</summary>
    public bool Pauses { get; init; }

    /// <summary>Whether the run is cancelled after the stop and any cleanup, instead of rolling back.</summary>
    public bool Cancels { get; init; }

    public string? RequestedBy { get; init; }
}

/// <summary>The state of a rollback in progress.</summary>
/// <param name="Remaining">The steps still to roll back, starting with the current one.</param>
/// <param name="Then">What the session does after the rollback.</param>
/// <param name="Cause">The reason for the pause, if the session pauses afterwards.</param>
internal sealed record RollbackProgress(ImmutableArray<int> Remaining, AfterRollback Then, SessionReason? Cause)
{
    /// <summary>The conflict that an operator allowed this rollback to overwrite, or null.</summary>
    public string? AcceptedConflictId { get; init; }

    /// <inheritdoc cref="RollbackStarted.Kept"/>
    public ImmutableArray<KeptChanges> Kept { get; init; } = [];
}
