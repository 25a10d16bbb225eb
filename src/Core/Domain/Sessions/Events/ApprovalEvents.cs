using System.Text.Json.Serialization;
using Cavra.Actors.Approvals;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Events;

/// <summary>What every approval event says of its gate.</summary>
internal abstract record GateEvent : MovingEvent
{
    public required ApprovalId ApprovalId { get; init; }
    public required ImmutableArray<int> StepNumbers { get; init; }
    public required string Digest { get; init; }
    public required string Quorum { get; init; }
}

/// <summary>A gate opened: people must approve.</summary>
internal sealed record ApprovalRequested : GateEvent
{
    public override string Type => EventTypes.ApprovalRequested;

    /// <summary>The plan's gate, from 0; -1 for the approval of a retry.</summary>
    public required int Gate { get; init; }

    /// <summary>The attempt of each covered step.</summary>
    public required ImmutableArray<int> Attempts { get; init; }
    public required DateTimeOffset ExpiresAt { get; init; }
    public ApprovalId? EscalatedFrom { get; init; }
    public ImmutableArray<RuleHit> Rules { get; init; } = [];

    /// <summary>The targets that it has only looked at are free for others until people have decided.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool GivesTargetsBack { get; init; }
}

/// <summary>Approvers were notified.</summary>
internal sealed record ApprovalNotified : GateEvent
{
    public override string Type => EventTypes.ApprovalNotified;
}

/// <summary>Someone voted.</summary>
internal sealed record ApprovalVoted : GateEvent
{
    public override string Type => EventTypes.ApprovalVote;

    /// <summary>The vote; in the payload its members stand beside the gate's.</summary>
    [JsonIgnore]
    public ApprovalVote Vote { get; init; } = new("", "", false, null, default);

    [JsonPropertyName("by"), JsonRequired]
    public string Voter { get => Vote.By; init => Vote = Vote with { By = value }; }

    [JsonRequired]
    public string Role { get => Vote.Role; init => Vote = Vote with { Role = value }; }

    [JsonRequired]
    public bool Approved { get => Vote.Approved; init => Vote = Vote with { Approved = value }; }
    public string? Notes { get => Vote.Notes; init => Vote = Vote with { Notes = value }; }

    /// <summary>When the person voted; the event may be later.</summary>
    [JsonRequired]
    public DateTimeOffset VotedAt { get => Vote.At; init => Vote = Vote with { At = value }; }

    /// <summary>The voter's roles and groups.</summary>
    public ImmutableArray<string> Held { get => Vote.Held; init => Vote = Vote with { Held = value }; }

    /// <summary>The person behind a program's vote.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Owner { get => Vote.Owner; init => Vote = Vote with { Owner = value }; }

    /// <summary>The break-glass under which an admin voted.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? BreakGlass { get => Vote.BreakGlass; init => Vote = Vote with { BreakGlass = value }; }
}

/// <summary>People, or the rules, decided a gate.</summary>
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

    /// <summary>The break-glass under which an admin's vote replaced the quorum.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? BreakGlass { get; init; }
}

/// <summary>A gate ended undecided: <c>sla</c> (people can decide the successor) or <c>voided</c>.</summary>
internal sealed record ApprovalExpired : GateEvent
{
    public override string Type => EventTypes.ApprovalExpired;
    public required string Reason { get; init; }
    public ApprovalId? Successor { get; init; }
}

/// <summary>
/// Policy's decision on one command, taken just before it may be sent: the durable record of the command. With <c>allow</c> (or a gate that was
/// decided in favour) the command goes to the worker that holds the session.
/// </summary>
internal sealed record PolicyDecided : MovingEvent
{
    public override string Type => EventTypes.PolicyDecided;
    public required Verdict Verdict { get; init; }
    public ImmutableArray<RuleHit> Rules { get; init; } = [];

    /// <summary>Digest of the policy data that decided.</summary>
    public required string Revision { get; init; }

    /// <summary>Digest of what will run.</summary>
    public required string Digest { get; init; }
    public required int Attempt { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsRollback { get; init; }

    /// <summary>Approvals that cover it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ImmutableArray<ApprovalId>? Approvals { get; init; }

    /// <summary>The assignment that gets the command; null when it is denied.</summary>
    public AssignmentId? AssignmentId { get; init; }

    /// <summary>
    /// Declared targets: with an assignment, those that the command acts on; without one, all that the session waits for before it gets one.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ImmutableArray<string>? Targets { get; init; }

    /// <summary>While it waits for targets: until when it keeps its worker's place.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? WaitUntil { get; init; }

    /// <summary>When its result must be there.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? ResultBy { get; init; }
}
