using Cavra.Actors.Approvals;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>
/// A session's whole state: the fold of its events over its plan. Immutable; nothing in it comes from anywhere else, so a replay gives the same.
/// </summary>
internal sealed record Session
{
    public required SessionId Id { get; init; }
    public required TenantId Tenant { get; init; }
    public required SessionPlan Plan { get; init; }
    public required string TicketId { get; init; }
    public required string RequestedBy { get; init; }

    /// <summary>For a service account that asked, the person that owns it.</summary>
    public string? RequestedByOwner { get; init; }

    /// <summary>The break-glass that it was started under or that decided one of its gates last.</summary>
    public string? BreakGlass { get; init; }

    /// <summary>What asked for it and why; null for a person who gave no reason.</summary>
    public SessionOrigin? Origin { get; init; }

    /// <summary>What the runbook was given.</summary>
    public GivenInputs? Inputs { get; init; }

    /// <summary>What policy can judge it by beside its plan; null for a session of an earlier release.</summary>
    public RunFacts? Facts { get; init; }

    /// <summary>The investigation or paused run that it belongs to.</summary>
    public SessionId? ParentId { get; init; }
    public string? IdempotencyKey { get; init; }
    public required bool UseWorkers { get; init; }
    public required DateTimeOffset CreatedAt { get; init; }

    /// <summary>The span below which all of the session's spans lie; null for a session without a trace.</summary>
    public string? Traceparent { get; init; }

    /// <summary>The session's trace, from its creation to its end.</summary>
    public string? TraceId => Traceparent is { Length: 55 } context ? context[3..35] : null;

    public SessionState State { get; init; } = SessionState.Queued;
    public SessionReason? Reason { get; init; }
    public string? Detail { get; init; }

    /// <summary>Who caused its present state.</summary>
    public string? MovedBy { get; init; }
    public DateTimeOffset? StartedAt { get; init; }

    /// <summary>When it was paused last.</summary>
    public DateTimeOffset? PausedAt { get; init; }

    /// <summary>The number of the event that paused it last. It identifies the question that the pause asks.</summary>
    public long PausedSeq { get; init; }

    /// <summary>While paused: the withheld rollback starts if the lost worker confirms by this time that the step has stopped.</summary>
    public DateTimeOffset? RollbackIfStoppedBy { get; init; }
    public DateTimeOffset? CompletedAt { get; init; }

    /// <summary>The last event's number.</summary>
    public long LastSeq { get; init; }

    /// <summary>The last event's time.</summary>
    public DateTimeOffset LastAt { get; init; }
    public Placement Placement { get; init; } = Placement.None;

    /// <summary>The worker that held the session last, for the view after its end.</summary>
    public EndedPlacement? Former { get; init; }

    /// <summary>The highest fence given out.</summary>
    public int Fence { get; init; }

    /// <summary>Assignment attempts used in the present search.</summary>
    public int AssignmentRetries { get; init; }

    /// <summary>Workers that failed this session in the present search.</summary>
    public ImmutableArray<WorkerId> Avoid { get; init; } = [];

    /// <summary>The step that runs or comes next; one past the last when all is done.</summary>
    public int Cursor { get; init; } = 1;

    /// <summary>The step with which a person let it go on last; 0 when nobody had to.</summary>
    public int ResumedAt { get; init; }
    public required ImmutableArray<StepProgress> Steps { get; init; }
    public Run? Run { get; init; }
    public ImmutableArray<Approval> Approvals { get; init; } = [];
    public RollbackProgress? Rollback { get; init; }

    /// <summary>
    /// Leases of credentials that began and are not proven over. Bounded by the plan's credentials and an operator's patience with retries.
    /// </summary>
    public ImmutableArray<string> OpenLeases { get; init; } = [];

    /// <summary>Set while an operator's pause waits for the running step: the operator's words.</summary>
    public string? PauseRequested { get; init; }

    /// <summary>Who asked for that pause.</summary>
    public string? PauseRequestedBy { get; init; }

    /// <summary>That pause also waits until no host of a group is left half done.</summary>
    public bool PausesAfterHost { get; init; }

    /// <summary>
    /// It has all targets of its plan, and needs not ask for them. A pause gives back those that it has not acted on, and so does an open approval.
    /// </summary>
    public bool HoldsTargets { get; init; }

    /// <summary>Targets on which it may have acted: they are the session's until its end.</summary>
    public ImmutableSortedSet<string> ActedOn { get; init; } = SessionTargets.None;

    /// <summary>Set while the next command waits for targets: since when.</summary>
    public DateTimeOffset? TargetsWaitSince { get; init; }

    /// <summary>Who had them when the wait began, in plain words.</summary>
    public string? TargetsWaitFor { get; init; }

    /// <summary>Until when a worker's place is kept over that wait.</summary>
    public DateTimeOffset? TargetsWaitUntil { get; init; }

    /// <summary>Runs that may still act although nobody has heard how they ended.</summary>
    public ImmutableArray<OrphanRun> Orphans { get; init; } = [];

    /// <summary>Whether nothing can change any more (invariant I4).</summary>
    public bool Ended => State is SessionState.Completed or SessionState.Failed or SessionState.Cancelled;

    /// <summary>The gate that is open, if one is. At most one is.</summary>
    public Approval? OpenApproval => Approvals is [.., var last] && last.State.IsOpen() ? last : null;

    /// <summary>The step that a person would call current.</summary>
    public int? CurrentStep => StartedAt is null && Approvals.IsEmpty ? null : Math.Min(Cursor, Steps.Length);

    /// <summary>Whether a claimed assignment is the one that counts now.</summary>
    public bool IsCurrent(WorkerId worker, AssignmentId assignment) =>
        Placement.HasWorker && Placement.Assignment == assignment && Placement.Worker == worker;

    /// <summary>Whether an approval in favour covers an attempt of a step, on the worker that holds the session if one does.</summary>
    public bool Approved(int step, int attempt, int? gate = null)
    {
        foreach (var approval in Approvals)
            if (Counts(approval) && (gate is null || approval.Request.Gate == gate) && approval.Request.Covers(step, attempt)) return true;
        return false;
    }

    /// <summary>Whether the approval is in favour, and of what would run now: for steps that are still ahead, on the present worker.</summary>
    public bool Counts(Approval approval) =>
        approval.State == ApprovalState.Approved && (!Placement.HasWorker || Cursor > Steps.Length || approval.Request.HoldsFor(Placement.Worker));

    /// <summary>The same session with one step changed.</summary>
    public Session WithStep(int number, Func<StepProgress, StepProgress> change) =>
        this with { Steps = Steps.SetItem(number - 1, change(Steps[number - 1])) };

    /// <summary>The same session with one approval changed.</summary>
    public Session WithApproval(ApprovalId id, Func<Approval, Approval> change)
    {
        for (var at = Approvals.Length - 1; at >= 0; at--)
            if (Approvals[at].Id == id) return this with { Approvals = Approvals.SetItem(at, change(Approvals[at])) };
        throw new InvalidOperationException($"Run {Id} has no approval {id}.");
    }
}
