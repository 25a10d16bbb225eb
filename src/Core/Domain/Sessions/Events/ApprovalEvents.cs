using System.Text.Json.Serialization;
using Cavra.Actors.Approvals;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Events;

/// <summary>The fields that identify the approval gate, shared by all approval events.</summary>
internal abstract record GateEvent : MovingEvent
{
    public required ApprovalId ApprovalId { get; init; }
    public required ImmutableArray<int> StepNumbers { get; init; }
    public required string Digest { get; init; }
    public required string Quorum { get; init; }
}

/// <summary>Approval was requested for one or more steps.</summary>
internal sealed record ApprovalRequested : GateEvent
{
    public override string Type => EventTypes.ApprovalRequested;

    /// <summary>Zero-based index of the approval gate in the plan, or -1 for the approval of a retry.</summary>
    public required int Gate { get; init; }

    /// <summary>The attempt number of each step that the approval covers.</summary>
    public required ImmutableArray<int> Attempts { get; init; }
    public required DateTimeOffset ExpiresAt { get; init; }
    public ApprovalId? EscalatedFrom { get; init; }
    public ImmutableArray<RuleHit> Rules { get; init; } = [];

    /// <summary>True if locks on targets that the run has only read are released while the approval is pending.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool GivesTargetsBack { get; init; }
}

/// <summary>Approvers were notified.</summary>
internal sealed record ApprovalNotified : GateEvent
{
    public override string Type => EventTypes.ApprovalNotified;
}

/// <summary>An approver voted to approve or reject.</summary>
internal sealed record ApprovalVoted : GateEvent
{
    public override string Type => EventTypes.ApprovalVote;

    /// <summary>The vote. Its properties are serialized at the top level of the payload, next to the gate's properties.</summary>
    [JsonIgnore]
    public ApprovalVote Vote { get; init; } = new("", "", false, null, default);

    [JsonPropertyName("by"), JsonRequired]
    public string Voter { get => Vote.By; init => Vote = Vote with { By = value }; }

    [JsonRequired]
    public string Role { get => Vote.Role; init => Vote = Vote with { Role = value }; }

    [JsonRequired]
    public bool Approved { get => Vote.Approved; init => Vote = Vote with { Approved = value }; }
    public string? Notes { get => Vote.Notes; init => Vote = Vote with { Notes = value }; }

    /// <summary>When the vote was cast. The event may be recorded later.</summary>
    [JsonRequired]
    public DateTimeOffset VotedAt { get => Vote.At; init => Vote = Vote with { At = value }; }

    /// <summary>The voter's roles and groups.</summary>
    public ImmutableArray<string> Held { get => Vote.Held; init => Vote = Vote with { Held = value }; }

    /// <summary>The owner of the service account that cast the vote.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Owner { get => Vote.Owner; init => Vote = Vote with { Owner = value }; }

    /// <summary>The break-glass request under which an admin voted.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? BreakGlass { get => Vote.BreakGlass; init => Vote = Vote with { BreakGlass = value }; }
}

/// <summary>The request was approved or rejected, either by approvers or automatically.</summary>
internal sealed record ApprovalResolved : GateEvent
{
    public override string Type => EventTypes.ApprovalResolved;
    public required bool Approved { get; init; }
    public required bool Automatic { get; init; }
    public ImmutableArray<RuleHit> Rules { get; init; } = [];
    public required int Gate { get; init; }
    public required ImmutableArray<int> Attempts { get; init; }
    public string? DecidedBy { get; init; }
    public required DateTimeOffset DecidedAt { get; init; }

    /// <summary>The break-glass request that allowed an admin's vote to replace the quorum.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? BreakGlass { get; init; }
}

/// <summary>The approval ended without a decision. The reason is <c>sla</c> (it timed out and a new approval replaces it) or <c>voided</c>.</summary>
internal sealed record ApprovalExpired : GateEvent
{
    public override string Type => EventTypes.ApprovalExpired;
    public required string Reason { get; init; }
    public ApprovalId? Successor { get; init; }
}

/// <summary>
/// The policy was evaluated for a command just before dispatch. This event is the durable record of the command. If the verdict is <c>allow</c> or
/// the step was approved, the command is sent to the run's worker.
/// </summary>
internal sealed record PolicyDecided : MovingEvent
{
    public override string Type => EventTypes.PolicyDecided;
    public required Verdict Verdict { get; init; }
    public ImmutableArray<RuleHit> Rules { get; init; } = [];

    /// <summary>Digest of the policy that was evaluated.</summary>
    public required string Revision { get; init; }

    /// <summary>Digest of the step that will run.</summary>
    public required string Digest { get; init; }
    public required int Attempt { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsRollback { get; init; }

    /// <summary>The approvals that cover the command.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ImmutableArray<ApprovalId>? Approvals { get; init; }

    /// <summary>The assignment that receives the command, or null if the command is denied.</summary>
    public AssignmentId? AssignmentId { get; init; }

    /// <summary>
    /// With an assignment, the targets that the command acts on. Without one, all targets that the run must lock before it is assigned.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ImmutableArray<string>? Targets { get; init; }

    /// <summary>The time until which the run keeps its worker slot while it waits for target locks.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? WaitUntil { get; init; }

    /// <summary>Deadline for the command's result.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? ResultBy { get; init; }
}
