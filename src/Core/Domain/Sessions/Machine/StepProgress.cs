using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Loops;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>The state of one step in a session.</summary>
internal sealed record StepProgress
{
    public required int Number { get; init; }
    public StepState State { get; init; } = StepState.Pending;
    public StepReason? Reason { get; init; }
    public StepOutcome? Outcome { get; init; }

    /// <summary>The 1-based number of the running, last or next attempt.</summary>
    public int Attempt { get; init; } = 1;

    /// <summary>Whether the command of any attempt has been dispatched.</summary>
    public bool Dispatched { get; init; }

    /// <summary>The version of the worker that received the last attempt, if it was recorded.</summary>
    public string? WorkerRelease { get; init; }

    public int? ExitCode { get; init; }
    public long? ExecutionMs { get; init; }
    public DateTimeOffset? StartedAt { get; init; }
    public DateTimeOffset? CompletedAt { get; init; }
    public ImmutableArray<string> CredentialsUsed { get; init; } = [];
    public string? Detail { get; init; }

    /// <summary>The number of automatic retries used so far.</summary>
    public int AutomaticRetries { get; init; }

    /// <summary>The approval that the next attempt requires.</summary>
    public RetryGate Gate { get; init; }

    /// <summary>The earliest start time of the next attempt.</summary>
    public DateTimeOffset? RetryAt { get; init; }
    public int RollbackAttempt { get; init; }
    public StepState? RollbackState { get; init; }
    public StepOutcome? RollbackOutcome { get; init; }
    public int? RollbackExitCode { get; init; }

    /// <summary>The conflict at which the last automatic rollback stopped, or null.</summary>
    public string? RollbackConflictId { get; init; }

    /// <summary>Whether the check that the last automatic rollback on hosts repeated has passed, or null.</summary>
    public bool? HasCheckPassed { get; init; }

    /// <summary>The output size of the last execution, in bytes.</summary>
    public long OutputBytes { get; init; }
    public bool OutputTruncated { get; init; }

    /// <summary>The last execution with an unknown outcome. A late result can still resolve it.</summary>
    public RunKey? Unsettled { get; init; }

    /// <summary>
    /// The executions whose result has been accepted (invariant I5). There is at most one per attempt, so the retries and items bound the
    /// size.
    /// </summary>
    public ImmutableArray<RunKey> Settled { get; init; } = [];

    /// <summary>The progress by host name. The step has not started on hosts that are missing.</summary>
    public ImmutableSortedDictionary<string, HostProgress> Hosts { get; init; } = StepHostFold.EmptyProgress;

    /// <summary>The results of a loop's items, in order, by host name. The key is empty for a step without hosts.</summary>
    public ImmutableSortedDictionary<string, ImmutableArray<ItemResult>> Items { get; init; } = ItemFold.Empty;

    /// <summary>The output values for later steps. Empty until the step succeeds.</summary>
    public ImmutableArray<NamedValue> Outputs { get; init; } = [];

    /// <summary>The shell variables that the step changed, for each machine that reported them.</summary>
    public ImmutableArray<ShellState> ShellChanges { get; init; } = [];

    /// <summary>The step's stored artifacts.</summary>
    public ImmutableArray<KeptFile> KeptFiles { get; init; } = [];

    /// <summary>The values from earlier steps that were substituted into the command, if any.</summary>
    public ImmutableArray<NamedValue> Values { get; init; } = [];

    /// <summary>The users who answered this manual step in any attempt. Data derived from an earlier answer may still be in use.</summary>
    public ImmutableArray<string> AnsweredBy { get; init; } = [];

    /// <summary>The person who asked for approval again after the last rejection, unless that was the requester.</summary>
    public string? RevivedBy { get; init; }

    /// <summary>The reason that was given for asking for approval again after the last rejection.</summary>
    public string? RetryReason { get; init; }

    /// <summary>Whether the values from earlier steps have been substituted.</summary>
    public bool IsFilled { get; init; }

    /// <summary>Whether the external policy engine must still evaluate the command with the substituted values.</summary>
    public bool AwaitsOpinion { get; init; }

    /// <summary>Whether an earlier attempt may have made changes that were not rolled back.</summary>
    public bool ActedBefore { get; init; }

    /// <summary>Whether the step is a cleanup whose last turn came early. No rollback reverses it, or stops at it.</summary>
    public bool IsEarlyCleanup { get; init; }

    /// <summary>Whether the step may have run in commits that the database lost.</summary>
    public bool MayHaveRunUnrecorded { get; init; }

    /// <summary>Whether an earlier attempt ran on a host that could not save its files.</summary>
    public bool WasUnsavedBefore { get; init; }

    /// <summary>Whether the previous attempt ended with an unknown outcome.</summary>
    public bool FollowsUnknownOutcome { get; init; }

    /// <summary>The hosts on which an earlier attempt may have made changes that were not rolled back.</summary>
    public ImmutableArray<string> HostsChangedBefore { get; init; } = [];

    /// <summary>The previous results of the hosts on which this attempt only checks the health again.</summary>
    public ImmutableArray<HostProgress> Rechecks { get; init; } = [];

    /// <summary>
    /// Whether any attempt may have made changes that were not rolled back. False while the step is running, because the effect is not
    /// known yet.
    /// </summary>
    public bool MayHaveActed => State != StepState.Running && !IsUnchanged
        && (ActedBefore || (Dispatched && State is StepState.Succeeded or StepState.Failed && Outcome is not (null or StepOutcome.NotRun)));

    /// <summary>Whether the last result said that its attempt changed nothing.</summary>
    public bool WasReportedUnchanged { get; init; }

    /// <summary>For an automatic preview, whether it shows every change. Null if the worker did not say.</summary>
    public bool? IsPreviewComplete { get; init; }

    /// <summary>The inspection that informs approvers about a step whose plan has none.</summary>
    public PreviewEstimate? Estimate { get; init; }

    /// <summary>The latest inspection, if the step <see cref="PlannedStep.InspectsItself"/> or has an estimate.</summary>
    public StepProgress? Inspection { get; init; }

    /// <summary>The latest repetition of the approved preview around a stop.</summary>
    public RecheckProgress? Recheck { get; init; }

    /// <summary>The attempt whose inspection has ended.</summary>
    public int InspectedAttempt { get; init; }

    /// <summary>Why a host could not save its files in an earlier attempt.</summary>
    public string? UndoObstacle { get; init; }

    /// <summary>Set if a target without hosts cannot save the step, or the one that it previews.</summary>
    public UnsavedChange? Unsaved { get; init; }

    public ChangeFindings? Findings { get; init; }

    /// <summary>The namespaces that the step locks instead of its cluster, or none.</summary>
    public ImmutableArray<string> LockedNamespaces { get; init; } = [];

    /// <summary>The Kubernetes objects that the step has changed. Null if they are too many, or are not all named.</summary>
    public ImmutableSortedSet<string>? ChangedObjects { get; init; } = SessionTargetRules.EmptySet;

    /// <summary>Whether the step failed and no attempt left a change. The hosts' results prove this even if the step's result was lost.</summary>
    public bool IsUnchanged => State == StepState.Failed && !ActedBefore && (WasReportedUnchanged || StepHostFold.AreAllUnchanged(Hosts));

    /// <summary>Whether the step is still waiting to run.</summary>
    public bool IsAhead => State is StepState.Pending or StepState.AwaitingApproval or StepState.Approved;

    public ImmutableArray<ItemResult> GetItems(string? host) => Items.GetValueOrDefault(host ?? "", []);
}
