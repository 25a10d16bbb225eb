using System.Text.Json.Serialization;
using Cavra.Actors.Grants;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Approvals;

/// <summary>
/// A stored approval request and its current state. The session rebuilds it from events, and the approval task persists it as a row. It
/// corresponds to a <see cref="PlannedGate"/> in the plan and is shown to users as an <see cref="ApprovalView"/>.
/// </summary>
[GenerateSerializer, Alias("cavra.approval-task-view"), Immutable]
public sealed record Approval : IApproval
{
    /// <summary>The request that approvers review.</summary>
    [Id(0)] public required ApprovalRequest Request { get; init; }

    /// <summary>The current state of the approval.</summary>
    [Id(1)] public required ApprovalState State { get; init; }

    /// <summary>The reason an expired approval expired: <c>sla</c> or <c>voided</c>.</summary>
    [Id(2)] public string? Reason { get; init; }

    /// <summary>The votes cast so far, oldest first.</summary>
    [Id(3)] public ImmutableArray<ApprovalVote> Votes { get; init; } = [];

    /// <summary>When the approval was approved, rejected or expired.</summary>
    [Id(4)] public DateTimeOffset? ResolvedAt { get; init; }

    /// <summary>The row version, incremented on every change and used as a fencing token.</summary>
    [Id(5)] public long Version { get; init; }

    /// <summary>When approvers were sent a reminder; null if none was sent.</summary>
    [Id(6)] public DateTimeOffset? RemindedAt { get; init; }

    [JsonIgnore] public ApprovalId Id => Request.ApprovalId;

    /// <summary>The voter who cast the final, deciding vote, or <c>policy</c> for an automatic approval.</summary>
    [JsonIgnore] public string DecidedBy => Votes is [.., var last] ? last.By : Request.Automatic ? "policy" : "system";

    string IApproval.Quorum => Request.Quorum;

    string IApproval.RequestedBy => Request.RequestedBy;

    string? IApproval.RequestedByOwner => Request.RequestedByOwner;

    ImmutableArray<string> IApproval.ValuesSuppliedBy => Request.ValuesSuppliedBy;
}

/// <summary>A request to approve one or more steps of a run.</summary>
[GenerateSerializer, Alias("cavra.approval-request"), Immutable]
public sealed record ApprovalRequest
{
    /// <summary>The ID of the approval task.</summary>
    [Id(0)] public required ApprovalId ApprovalId { get; init; }

    /// <summary>The run that is waiting for approval.</summary>
    [Id(1)] public required SessionId Session { get; init; }

    /// <summary>The run's tenant.</summary>
    [Id(2)] public required TenantId Tenant { get; init; }

    /// <summary>The run's ticket.</summary>
    [Id(3)] public required string TicketId { get; init; }

    /// <summary>The run's runbook.</summary>
    [Id(4)] public required string RunbookId { get; init; }

    /// <summary>The runbook's title.</summary>
    [Id(5)] public required string Title { get; init; }

    /// <summary>The user who started the run. This user can never approve or reject the request.</summary>
    [Id(6)] public required string RequestedBy { get; init; }

    /// <summary>The run's environment, which determines the SLA.</summary>
    [Id(7)] public required TargetEnvironment Environment { get; init; }

    /// <summary>The numbers of the steps that the approval covers.</summary>
    [Id(8)] public required ImmutableArray<int> StepNumbers { get; init; }

    /// <summary>The commands that the covered steps run.</summary>
    [Id(9)] public required ImmutableArray<StepCommand> Commands { get; init; }

    /// <summary>The largest blast radius among the covered steps.</summary>
    [Id(10)] public required BlastRadius BlastRadius { get; init; }

    /// <summary>The approvers required to approve the request.</summary>
    [Id(11)] public required string Quorum { get; init; }

    /// <summary>The SHA-256 digest (hex) of the content to be executed, bound to the run and the attempt.</summary>
    [Id(12)] public required string Digest { get; init; }

    /// <summary>When the approval was requested.</summary>
    [Id(13)] public required DateTimeOffset RequestedAt { get; init; }

    /// <summary>When the SLA is breached.</summary>
    [Id(14)] public required DateTimeOffset ExpiresAt { get; init; }

    /// <summary>The expired approval task that this task replaces.</summary>
    [Id(15)] public ApprovalId? EscalatedFrom { get; init; }

    /// <summary>If a service account started the run, the account's owner. The owner cannot approve or reject the request either.</summary>
    [Id(16)] public string? RequestedByOwner { get; init; }

    /// <summary>When to remind the remaining eligible approvers; null for no reminder.</summary>
    [Id(17)] public DateTimeOffset? RemindAt { get; init; }

    /// <summary>
    /// The covered steps, including their rollbacks and the resources they can access. Absent in tasks created by older releases.
    /// </summary>
    [Id(18)] public ImmutableArray<ApprovalStep> Steps { get; init; } = [];

    /// <summary>The policy rules that require the approval.</summary>
    [Id(19)] public ImmutableArray<RuleHit> Rules { get; init; } = [];

    /// <summary>The trigger of the run and the reason given for it.</summary>
    [Id(20)] public SessionOrigin? Origin { get; init; }

    /// <summary>
    /// The zero-based index of the plan gate that this approval opens. Negative for an approval outside the plan, such as for a retry or an
    /// exhausted budget.
    /// </summary>
    [Id(21)] public int Gate { get; init; }

    /// <summary>The attempt number of each covered step. A different attempt requires a new approval.</summary>
    [Id(22)] public ImmutableArray<int> Attempts { get; init; } = [];

    /// <summary>
    /// The worker assigned to the run when approval was requested. The approval is void on any other worker. Null if no worker was
    /// involved.
    /// </summary>
    [Id(23)] public string? Worker { get; init; }

    /// <summary>Whether policy approved the request automatically. An automatic approval has no approval task.</summary>
    [Id(24), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public bool Automatic { get; init; }

    /// <summary>Users who cannot approve because a step depends on their answer or value. Set when the task opens. Default: none.</summary>
    [Id(25), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public ImmutableArray<string> ValuesSuppliedBy { get; init; }

    /// <summary>The IDs of the runbooks that the covered steps are included from, or whose changes they undo. Default: none.</summary>
    [Id(26), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public ImmutableArray<string> SourceRunbooks { get; init; }

    /// <summary>The later runs that approvers are asked to cover too.</summary>
    [Id(27), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public GrantScope? GrantScope { get; init; }

    /// <summary>What a vote with <c>extend_grant</c> grants: reads by the requester's AI agents too, or repetitions of this command.</summary>
    [Id(550), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public GrantScope? GrantExtension { get; init; }

    /// <summary>What a failure of the covered steps will do.</summary>
    [Id(500), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? FailureEffect { get; init; }

    /// <summary>In which order the covered steps visit their hosts.</summary>
    [Id(600), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? HostOrder { get; init; }

    /// <summary>How long the covered steps can run.</summary>
    [Id(520), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? TimeLimit { get; init; }

    /// <summary>The reason that was given for asking again after a rejection.</summary>
    [Id(1470), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? RetryReason { get; init; }

    /// <summary>
    /// Returns true if the approval is valid on the given worker. Automatic approvals are valid on every worker because policy would reach
    /// the same decision.
    /// </summary>
    public bool IsValidForWorker(WorkerId? worker) => Automatic || Worker is null || Worker == worker?.Value;

    public bool CoversAttempt(int step, int attempt)
    {
        var index = StepNumbers.IndexOf(step);
        return index >= 0 && Attempts[index] == attempt;
    }
}
