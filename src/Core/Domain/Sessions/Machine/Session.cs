using System.Runtime.InteropServices;
using System.Text.Json.Serialization;
using Cavra.Actors.Approvals;
using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Loops;
using Cavra.Actors.Grants;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>
/// The complete, immutable state of a session. It is computed only from the plan and the events, so a replay produces the same state.
/// </summary>
internal sealed record Session
{
    public required SessionId Id { get; init; }
    public required TenantId Tenant { get; init; }
    public required SessionPlan Plan { get; init; }
    public required string TicketId { get; init; }
    public required string RequestedBy { get; init; }

    /// <summary>The owner of the service account that requested the session, if any.</summary>
    public string? RequestedByOwner { get; init; }

    /// <summary>The break-glass request under which the session started or most recently passed a gate.</summary>
    public string? BreakGlass { get; init; }

    /// <summary>The latest grant that approved a step.</summary>
    public Grant? Grant { get; init; }

    /// <summary>The session's trigger and reason. Null if a user started the session without giving a reason.</summary>
    public SessionOrigin? Origin { get; init; }

    /// <summary>The runbook's input values.</summary>
    public GivenInputs? Inputs { get; init; }

    /// <summary>Facts that policy evaluates in addition to the plan. Null if none were recorded.</summary>
    public RunFacts? Facts { get; init; }

    /// <summary>The investigation or paused session that this session belongs to.</summary>
    public SessionId? ParentId { get; init; }
    public string? IdempotencyKey { get; init; }
    public required bool UseWorkers { get; init; }
    public required DateTimeOffset CreatedAt { get; init; }

    /// <summary>The W3C trace context that is the parent of all the session's spans, or null if the session is not traced.</summary>
    public string? Traceparent { get; init; }

    /// <summary>The ID of the trace that covers the whole session.</summary>
    public string? TraceId => Traceparent is { Length: 55 } context ? context[3..35] : null;

    public SessionState State { get; init; } = SessionState.Queued;
    public SessionReason? Reason { get; init; }
    public string? Detail { get; init; }

    /// <summary>The actor that caused the last state change.</summary>
    public string? MovedBy { get; init; }
    public DateTimeOffset? StartedAt { get; init; }

    /// <summary>When the session was last paused.</summary>
    public DateTimeOffset? PausedAt { get; init; }

    /// <summary>The sequence number of the event that last paused the session. It identifies the question that the pause asks.</summary>
    public long PausedSeq { get; init; }

    /// <summary>While paused: the withheld rollback starts if the lost worker confirms by this time that the step has stopped.</summary>
    public DateTimeOffset? RollbackIfStoppedBy { get; init; }
    public DateTimeOffset? CompletedAt { get; init; }

    /// <summary>The sequence number of the last event.</summary>
    public long LastSeq { get; init; }

    /// <summary>The time of the last event.</summary>
    public DateTimeOffset LastAt { get; init; }
    public Placement Placement { get; init; } = Placement.None;

    /// <summary>The most recently ended worker assignment, which is shown after the session ends.</summary>
    public EndedPlacement? Former { get; init; }

    /// <summary>The highest fencing token issued so far.</summary>
    public int Fence { get; init; }

    /// <summary>The number of assignment attempts in the current search for a worker.</summary>
    public int AssignmentRetries { get; init; }

    /// <summary>The workers whose assignment failed during the current search.</summary>
    public ImmutableArray<WorkerId> Avoid { get; init; } = [];

    /// <summary>The moves between workers since the last retry for another reason, oldest first.</summary>
    public ImmutableArray<WorkerMove> Moves { get; init; } = [];

    /// <summary>The number of the running or next step, or the last step number plus one when all steps are done.</summary>
    public int Cursor { get; init; } = 1;

    /// <summary>The step at which a user last resumed the session, or 0 if it was never resumed.</summary>
    public int ResumedAt { get; init; }
    public required ImmutableArray<StepProgress> Steps { get; init; }

    /// <summary>
    /// Whether updates overwrite the elements of <see cref="Steps"/> instead of copying the array. Only a replay sets this, because it
    /// discards every intermediate state. The fold must therefore not read a step from an earlier state after it has updated that step.
    /// </summary>
    public bool UpdatesStepsInPlace { get; init; }
    public Run? Run { get; init; }

    /// <summary>The step whose command or rollback is dispatched. An inspection is neither.</summary>
    public int? RunningStep => Run is { IsInspection: false } run ? run.Key.Step : null;

    public ImmutableArray<Approval> Approvals { get; init; } = [];
    public RollbackProgress? Rollback { get; init; }

    /// <summary>The scripts that the steps name in their folders.</summary>
    public ImmutableArray<StoredScript> Scripts { get; init; } = [];

    /// <summary>The cleanups that are running ahead of their turn, or null.</summary>
    public CleanupProgress? Cleanup { get; init; }

    /// <summary>
    /// Credential leases that have not been confirmed as ended. The size is bounded by the plan's credentials and the number of retries.
    /// </summary>
    public ImmutableArray<string> OpenLeases { get; init; } = [];

    /// <summary>The operator's reason for a pause that is waiting for the running step, or null if no pause is pending.</summary>
    public string? PauseRequested { get; init; }

    /// <summary>The operator who requested the pending pause.</summary>
    public string? PauseRequestedBy { get; init; }

    /// <summary>Whether the pending pause also waits for the hosts in progress to finish all steps of their group.</summary>
    public bool PausesAfterHost { get; init; }

    /// <summary>
    /// Whether the session holds the locks on all of its plan's targets. A pause or an open approval releases the targets that it has not
    /// acted on.
    /// </summary>
    public bool HoldsTargets { get; init; }

    /// <summary>Whether the session has asked for its locks, after which no dry run changes them.</summary>
    public bool HasChosenLocks { get; init; }

    /// <summary>Whether the run has given up its locks to follow a log. Only an undo can then reverse its changes.</summary>
    public bool HasFinishedChanges { get; init; }

    /// <summary>The targets that the session may have acted on. It keeps their locks until it ends.</summary>
    public ImmutableSortedSet<string> ActedOn { get; init; } = SessionTargetRules.EmptySet;

    /// <summary>
    /// The takeovers that were requested since the last pause. A rejection pauses, so these are approved whenever the session waits for locks.
    /// </summary>
    public ImmutableArray<RequestedTakeover> Takeovers { get; init; } = [];

    /// <summary>The targets that the session has acted on, but whose locks it has yielded and not yet reacquired.</summary>
    public ImmutableSortedSet<string> YieldedTargets { get; init; } = SessionTargetRules.EmptySet;

    /// <summary>The last run that took over any of this session's locks.</summary>
    public SessionId? TakenOverBy { get; init; }

    /// <summary>The undo that cancelled this session. It gets the locks before the runs that wait for them.</summary>
    public SessionId? LocksKeptFor { get; init; }

    /// <summary>When the next command started waiting for target locks, or null if it is not waiting.</summary>
    public DateTimeOffset? TargetsWaitSince { get; init; }

    /// <summary>A description of the sessions that held the target locks when they were last requested.</summary>
    public string? TargetsWaitFor { get; init; }

    /// <summary>Whether the latest wait for targets found a run that holds one of them.</summary>
    public bool IsLockHeldByOther { get; init; }

    /// <summary>The time until which the session keeps its worker slot while it waits for target locks.</summary>
    public DateTimeOffset? TargetsWaitUntil { get; init; }

    /// <summary>Step executions that have no reported result and may still be running.</summary>
    public ImmutableArray<OrphanRun> Orphans { get; init; } = [];

    /// <summary>The latest restore or failover that the session has taken into account.</summary>
    public string? RestoreId { get; init; }

    /// <summary>Whether the worker may be further along than the events say, because the database lost commits.</summary>
    public bool IsReconciling { get; init; }

    /// <summary>The approvals that lost commits may have used already.</summary>
    public ImmutableArray<ApprovalId> SpentApprovals { get; init; } = [];

    /// <summary>Whether the session is in a terminal state and can no longer change (invariant I4).</summary>
    public bool Ended => State is SessionState.Completed or SessionState.Failed or SessionState.Cancelled;

    /// <summary>The steps' display names. Each access reads the whole plan, so store it in a variable before a loop.</summary>
    [JsonIgnore] public StepLabeler Labels => new(Plan);

    /// <summary>The open approval, if any. A session has at most one.</summary>
    public Approval? OpenApproval => Approvals is [.., var last] && last.State.IsOpen() ? last : null;

    /// <summary>The step number shown to users as current, or null if the session has not started.</summary>
    public int? CurrentStep => StartedAt is null && Approvals.IsEmpty ? null : Math.Min(Cursor, Steps.Length);

    /// <summary>Returns whether the worker and assignment match the session's current assignment.</summary>
    public bool IsCurrentAssignment(WorkerId worker, AssignmentId assignment) =>
        Placement.HasWorker && Placement.Assignment == assignment && Placement.Worker == worker;

    /// <summary>Returns whether a granted approval covers the step attempt and is valid for the assigned worker, if there is one.</summary>
    public bool IsStepApproved(int step, int attempt, int? gate = null)
    {
        foreach (var approval in Approvals)
            if (IsApprovalEffective(approval) && (gate is null || approval.Request.Gate == gate) && approval.Request.CoversAttempt(step, attempt))
                return true;
        return false;
    }

    /// <summary>
    /// Returns whether the approval was granted and still applies. While steps remain, it must be valid for the current worker.
    /// </summary>
    public bool IsApprovalEffective(Approval approval) =>
        approval.State == ApprovalState.Approved
            && !SpentApprovals.Contains(approval.Id)
            && (!Placement.HasWorker || Cursor > Steps.Length || approval.Request.IsValidForWorker(Placement.Worker));

    /// <summary>Returns a copy of the session with one step updated.</summary>
    public Session WithStep(int number, Func<StepProgress, StepProgress> change) => WithSteps([number], change);

    /// <summary>Returns a copy of the session with several steps updated in order. The list of steps is copied only once.</summary>
    public Session WithSteps(ReadOnlySpan<int> numbers, Func<StepProgress, StepProgress> change)
    {
        var steps = UpdatesStepsInPlace ? ImmutableCollectionsMarshal.AsArray(Steps)! : Steps.AsSpan().ToArray();
        foreach (var number in numbers) steps[number - 1] = change(steps[number - 1]);
        return this with { Steps = ImmutableCollectionsMarshal.AsImmutableArray(steps) };
    }

    /// <summary>Returns a copy of the session with one approval updated.</summary>
    public Session WithApproval(ApprovalId id, Func<Approval, Approval> change)
    {
        for (var index = Approvals.Length - 1; index >= 0; index--)
            if (Approvals[index].Id == id) return this with { Approvals = Approvals.SetItem(index, change(Approvals[index])) };
        throw new InvalidOperationException($"Run {Id} has no approval {id}.");
    }

    /// <summary>Returns the first pending step at or after the cursor, or the last step number plus one if none remains.</summary>
    public int GetNextStepNumber()
    {
        if (Cleanup is { } cleanup)
            return cleanup.Started.StepNumbers.FirstOrDefault(number => Steps[number - 1].IsAhead, Steps.Length + 1);
        for (var number = LoopSchedule.FindLoop(this, Cursor)?.First ?? Cursor; number <= Steps.Length; number++)
        {
            if (!Steps[number - 1].IsAhead)
                continue;
            var isLoop = LoopSchedule.FindLoop(this, number) is { IsNested: true };
            return (isLoop ? new LoopSchedule(this, Plan.Steps[number - 1]).FindTurn()?.Step.Number : null) ?? number;
        }

        return Steps.Length + 1;
    }

    /// <summary>Returns whether this attempt of a step, or of its rollback, is the one that is dispatched.</summary>
    public bool IsAttemptRunning(int step, int attempt, bool isRollback) =>
        Run is { } execution && execution.Key.Step == step && execution.Key.Attempt == attempt && execution.Key.IsRollback == isRollback;

    public bool HasPreviews() => Plan.Steps.Any(step => step.Preview is not null || step.InspectsItself);
}
