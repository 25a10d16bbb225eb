using System.Text.Json.Serialization;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Domain.Sessions.Events;

/// <summary>
/// Recorded when a run is created. This is always a run's first event, and it contains the properties that never change. The run's steps are
/// stored separately.
/// </summary>
internal sealed record SessionCreated : SessionEvent
{
    public override string Type => EventTypes.SessionCreated;
    public required string TicketId { get; init; }
    public required string RequestedBy { get; init; }

    /// <summary>The owner of the service account, if a service account requested the run.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? RequestedByOwner { get; init; }

    /// <summary>The ID of the emergency (break-glass) access request, if the run was started with that access.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? BreakGlass { get; init; }

    /// <summary>What triggered the run and why. Null if a user started it without giving a reason.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public SessionOrigin? Origin { get; init; }

    /// <summary>The input values. Null if there are none or they are too large to store.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public GivenInputs? Inputs { get; init; }

    /// <summary>The requester's groups and the hosts that the run acts on. Absent if they were not recorded.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public RunFacts? Facts { get; init; }

    /// <summary>The inspections that inform approvers about steps without a preview, in an internal format.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Estimates { get; init; }

    /// <summary>The scripts and playbooks that the steps name in their folders. Omitted if there are none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ImmutableArray<StoredScript> Scripts { get; init; }

    /// <summary>The ID of the investigation or paused run that this run was started from, if any.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public SessionId? ParentId { get; init; }
    public string? IdempotencyKey { get; init; }
    public required string RunbookId { get; init; }
    public required int RunbookVersion { get; init; }
    public required string RunbookDigest { get; init; }
    public required string PlanDigest { get; init; }
    public required string Title { get; init; }
    public required TargetEnvironment Environment { get; init; }
    public required EnvironmentProfile EnvironmentProfile { get; init; }
    public required ValidationMode ValidationMode { get; init; }
    public required string SandboxProfile { get; init; }
    public required int StepCount { get; init; }
    public required bool UseWorkers { get; init; }

    /// <summary>The W3C trace context that is the parent of all the run's spans.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Traceparent { get; init; }
}

/// <summary>
/// Recorded when a run starts waiting for a worker. The run's state changes to <c>queued</c>, unless the run needs the worker for a rollback.
/// In that case, the state does not change.
/// </summary>
internal sealed record SessionQueued : ReasonedEvent
{
    public override string Type => EventTypes.SessionQueued;

    /// <summary>When the run will time out if it is still waiting for a worker.</summary>
    public required DateTimeOffset GiveUpAt { get; init; }

    /// <summary>Set if the run leaves a worker that cannot reach its targets.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public WorkerMove? Move { get; init; }

    /// <summary>When the run's start window opens. Until then, the run holds no worker or lock.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? NextTryAt { get; init; }
}

/// <summary>
/// Recorded when a run pauses to wait for an operator. The <c>reason</c> field is null if an operator paused the run, or if the run is
/// waiting for someone to complete a manual step.
/// </summary>
internal sealed record SessionPaused : ReasonedEvent
{
    public override string Type => EventTypes.SessionPaused;

    /// <summary>True if the run is waiting for someone to roll back a step manually. The rollback continues after that person responds.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsRollback { get; init; }

    /// <summary>
    /// The deadline for the worker to confirm that the step has stopped. If the worker confirms in time, the rollback starts. Set only if Cavra
    /// postponed the rollback because the worker is unreachable and the step might still be running.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? RollbackIfStoppedBy { get; init; }

    /// <summary>True if the run may have done more than its events show, because the database lost commits. Its approvals no longer count.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool MayHaveContinued { get; init; }
}

/// <summary>Recorded when a paused run resumes.</summary>
internal sealed record SessionResumed : ReasonedEvent
{
    public override string Type => EventTypes.SessionResumed;

    /// <summary>The number of the next step, or one more than the number of the last step if no steps remain.</summary>
    public required int NextStep { get; init; }
}

/// <summary>
/// Recorded when an operator requests an action on a run (a directive): retry, roll back, cancel or resume. The event is also recorded when
/// an operator requests a rollback that requires stopping the current step, or a pause that takes effect after the current step.
/// </summary>
internal sealed record SessionDirective : SessionEvent
{
    internal const string TakeOver = "takeover";
    internal const string Yield = "yield_locks";
    internal const string Reacquire = "reacquire_locks";
    internal const string Reconcile = "reconcile";

    public override string Type => EventTypes.SessionDirective;
    public required string Directive { get; init; }

    /// <summary>The reason that the operator gave.</summary>
    public required string Reason { get; init; }

    /// <summary>The ID of the operator's emergency login, if any.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? EmergencyLogin { get; init; }

    /// <summary>For the directive <c>reconcile</c>, which Cavra records itself: the restore or failover that may have lost later events.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? RestoreId { get; init; }

    /// <summary>The owner of the service account that retried or resumed the run.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Owner { get; init; }

    /// <summary>The number of the step to roll back, if the operator chose a single step.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? RollbackStep { get; init; }

    /// <summary>The deadline for stopping the running step.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? StopBy { get; init; }

    /// <summary>
    /// True if the action takes effect after the running step finishes. If the action is a pause and <c>stop_by</c> is set, the step is stopped
    /// instead of being allowed to finish.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool AfterStep { get; init; }

    /// <summary>
    /// True if the action is delayed until all steps have finished on the hosts that are currently being updated. Applies only to rolling
    /// updates.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool AfterHost { get; init; }

    /// <summary>For <c>takeover</c>, the locks that this run asks for. For <c>yield_locks</c>, those that it gives up.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ImmutableArray<LockTakeover> Takeovers { get; init; }

    /// <summary>
    /// For <c>yield_locks</c>, the run that takes the locks over. This run gets them back with <c>reacquire_locks</c>. For <c>cancel</c>, the undo
    /// for which the run keeps its locks.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public SessionId? TakenOverBy { get; init; }
}

/// <summary>Base type of the events that end a run.</summary>
internal abstract record EndingEvent : ReasonedEvent
{
    /// <summary>
    /// The credential leases whose revocation was still unconfirmed when the run ended. A lease gives a step temporary access to a credential.
    /// Cavra continues to track these leases and records when they end.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ImmutableArray<string>? OpenLeases { get; init; }
}

/// <summary>Recorded when a run completes successfully.</summary>
internal sealed record SessionCompleted : EndingEvent
{
    public override string Type => EventTypes.SessionCompleted;
}

/// <summary>Recorded when a run ends in failure.</summary>
internal sealed record SessionFailed : EndingEvent
{
    public override string Type => EventTypes.SessionFailed;
}

/// <summary>
/// Recorded when a run is cancelled, either by an operator or by a backout. A backout is an emergency procedure in which an admin disables
/// workers and cancels their runs.
/// </summary>
internal sealed record SessionCancelled : EndingEvent
{
    public override string Type => EventTypes.SessionCancelled;
}
