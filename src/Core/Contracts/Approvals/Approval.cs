using System.Text.Json.Serialization;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Approvals;

/// <summary>
/// An approval as it is stored: what was asked, and where it stands. The session makes it from its events, the approval's task keeps it in a row. The
/// plan has a <see cref="PlannedGate"/> for it, and people are shown an <see cref="ApprovalView"/>.
/// </summary>
[GenerateSerializer, Alias("cavra.approval-task-view"), Immutable]
public sealed record Approval : IApproval
{
    /// <summary>What it decides.</summary>
    [Id(0)] public required ApprovalRequest Request { get; init; }

    /// <summary>Where it stands.</summary>
    [Id(1)] public required ApprovalState State { get; init; }

    /// <summary>For expired: <c>sla</c> or <c>voided</c>.</summary>
    [Id(2)] public string? Reason { get; init; }

    /// <summary>Votes so far, in order.</summary>
    [Id(3)] public ImmutableArray<ApprovalVote> Votes { get; init; } = [];

    /// <summary>When it was decided or expired.</summary>
    [Id(4)] public DateTimeOffset? ResolvedAt { get; init; }

    /// <summary>The row's version; every change is one more (the fence).</summary>
    [Id(5)] public long Version { get; init; }

    /// <summary>When people were reminded; null when they were not.</summary>
    [Id(6)] public DateTimeOffset? RemindedAt { get; init; }

    /// <summary>Its id.</summary>
    [JsonIgnore] public ApprovalId Id => Request.ApprovalId;

    /// <summary>Who voted last and so decided it; <c>policy</c> when rules did.</summary>
    [JsonIgnore] public string DecidedBy => Votes is [.., var last] ? last.By : Request.Automatic ? "policy" : "system";

    string IApproval.Quorum => Request.Quorum;

    string IApproval.RequestedBy => Request.RequestedBy;

    string? IApproval.RequestedByOwner => Request.RequestedByOwner;

    ImmutableArray<string> IApproval.ValuesSuppliedBy => Request.ValuesSuppliedBy;
}

/// <summary>What is to be decided.</summary>
[GenerateSerializer, Alias("cavra.approval-request"), Immutable]
public sealed record ApprovalRequest
{
    /// <summary>The task's id.</summary>
    [Id(0)] public required ApprovalId ApprovalId { get; init; }

    /// <summary>The session that waits.</summary>
    [Id(1)] public required SessionId Session { get; init; }

    /// <summary>Its tenant.</summary>
    [Id(2)] public required TenantId Tenant { get; init; }

    /// <summary>Its ticket.</summary>
    [Id(3)] public required string TicketId { get; init; }

    /// <summary>Its runbook.</summary>
    [Id(4)] public required string RunbookId { get; init; }

    /// <summary>The runbook's title.</summary>
    [Id(5)] public required string Title { get; init; }

    /// <summary>Who started the session; may never decide.</summary>
    [Id(6)] public required string RequestedBy { get; init; }

    /// <summary>Its environment; sets the SLA.</summary>
    [Id(7)] public required TargetEnvironment Environment { get; init; }

    /// <summary>The steps covered.</summary>
    [Id(8)] public required ImmutableArray<int> StepNumbers { get; init; }

    /// <summary>What they run.</summary>
    [Id(9)] public required ImmutableArray<StepCommand> Commands { get; init; }

    /// <summary>The highest blast radius among them.</summary>
    [Id(10)] public required BlastRadius BlastRadius { get; init; }

    /// <summary>Who must agree.</summary>
    [Id(11)] public required string Quorum { get; init; }

    /// <summary>SHA-256 (hex) of what will run, with session and attempt bound in.</summary>
    [Id(12)] public required string Digest { get; init; }

    /// <summary>When the session asked.</summary>
    [Id(13)] public required DateTimeOffset RequestedAt { get; init; }

    /// <summary>When the SLA is breached.</summary>
    [Id(14)] public required DateTimeOffset ExpiresAt { get; init; }

    /// <summary>The expired task that this one succeeds.</summary>
    [Id(15)] public ApprovalId? EscalatedFrom { get; init; }

    /// <summary>For a service account that started the session, the person that owns it; that person may not decide either.</summary>
    [Id(16)] public string? RequestedByOwner { get; init; }

    /// <summary>When those who may still decide are reminded; null for never.</summary>
    [Id(17)] public DateTimeOffset? RemindAt { get; init; }

    /// <summary>The steps covered, with their way back and what they can reach; absent in tasks of older releases.</summary>
    [Id(18)] public ImmutableArray<ApprovalStep> Steps { get; init; } = [];

    /// <summary>Why people are asked.</summary>
    [Id(19)] public ImmutableArray<RuleHit> Rules { get; init; } = [];

    /// <summary>What asked for the session and why.</summary>
    [Id(20)] public SessionOrigin? Origin { get; init; }

    /// <summary>The plan's gate that it opens, from 0; below 0 one that no plan lists: of a retry, or of a budget that is used up.</summary>
    [Id(21)] public int Gate { get; init; }

    /// <summary>The attempt of each covered step: another one is asked for again.</summary>
    [Id(22)] public ImmutableArray<int> Attempts { get; init; } = [];

    /// <summary>The worker that held the session when it was asked: on another one the approval is void. Null: no worker was involved.</summary>
    [Id(23)] public string? Worker { get; init; }

    /// <summary>Whether rules decided it and nobody was asked; such an approval has no task.</summary>
    [Id(24), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public bool Automatic { get; init; }

    /// <summary>People who cannot approve because a covered step depends on their answer. Set when the task opens. Default: nobody.</summary>
    [Id(25), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public ImmutableArray<string> ValuesSuppliedBy { get; init; }

    /// <summary>Whether it holds for a run on a worker. What rules approved holds for all: they would say the same again.</summary>
    public bool HoldsFor(WorkerId? worker) => Automatic || Worker is null || Worker == worker?.Value;

    /// <summary>Whether it covers an attempt of a step.</summary>
    public bool Covers(int step, int attempt)
    {
        var at = StepNumbers.IndexOf(step);
        return at >= 0 && Attempts[at] == attempt;
    }
}
