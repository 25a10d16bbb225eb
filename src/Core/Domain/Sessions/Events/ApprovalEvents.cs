using System.Text.Json.Serialization;
using Cavra.Actors.Approvals;
using Cavra.Actors.Grants;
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

/// <summary>Recorded when a run requests approval for one or more steps.</summary>
internal sealed record ApprovalRequested : GateEvent
{
    public override string Type => EventTypes.ApprovalRequested;

    /// <summary>
    /// This request's position in the run's list of planned approvals, starting at 0. The value is -1 if the request is for a retry.
    /// </summary>
    public required int Gate { get; init; }

    /// <summary>The attempt number of each step that the approval covers.</summary>
    public required ImmutableArray<int> Attempts { get; init; }
    public required DateTimeOffset ExpiresAt { get; init; }
    public ApprovalId? EscalatedFrom { get; init; }
    public ImmutableArray<RuleHit> Rules { get; init; } = [];

    /// <summary>
    /// True if the run releases its resource locks while it waits for approval. This applies to resources that the run has read but not changed.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool GivesTargetsBack { get; init; }

    /// <summary>The standing approval that the approvers can resume, or extend to the run's targets.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public GrantScope? GrantExtension { get; init; }
}

/// <summary>Recorded when approvers are notified of an approval request.</summary>
internal sealed record ApprovalNotified : GateEvent
{
    public override string Type => EventTypes.ApprovalNotified;
}

/// <summary>Recorded when an approver votes to approve or reject an approval request.</summary>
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

    /// <summary>The owner of the service account, if a service account cast the vote.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Owner { get => Vote.Owner; init => Vote = Vote with { Owner = value }; }

    /// <summary>The ID of the voter's emergency login, if any.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? EmergencyLogin { get => Vote.EmergencyLogin; init => Vote = Vote with { EmergencyLogin = value }; }

    /// <summary>The ID of the emergency (break-glass) access request, if an admin used that access to vote.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? BreakGlass { get => Vote.BreakGlass; init => Vote = Vote with { BreakGlass = value }; }

    /// <summary>The period for which the voter also approved later reads, in seconds.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? GrantSeconds { get => Vote.GrantSeconds; init => Vote = Vote with { GrantSeconds = value }; }

    /// <summary>Whether the voter also agreed to the request's <c>grant_extension</c>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool ExtendsGrant { get => Vote.ExtendsGrant; init => Vote = Vote with { ExtendsGrant = value }; }

    /// <summary>Why the vote does not prove that a second person agreed; absent for a regular vote.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public VoteBasis? Basis { get => Vote.Basis; init => Vote = Vote with { Basis = value }; }

    /// <summary>The Slack workspace and user from which the vote came, such as <c>T123/U456</c>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? SlackUser { get => Vote.SlackUser; init => Vote = Vote with { SlackUser = value }; }
}

/// <summary>Recorded when an approval request is approved or rejected, either by approvers or automatically.</summary>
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

    /// <summary>
    /// The ID of the emergency (break-glass) access request, if an admin used that access to decide in place of the required approvers.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? BreakGlass { get; init; }

    /// <summary>The grant that approved the step, with its scope, votes and expiry.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Grant? Grant { get; init; }

    /// <summary>With a standing approval: identifies the run's runbook without its descriptions and host selectors.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? DefinitionDigest { get; init; }
}

/// <summary>Recorded when an approval request ends without being approved or rejected.</summary>
internal sealed record ApprovalExpired : GateEvent
{
    public override string Type => EventTypes.ApprovalExpired;
    public required string Reason { get; init; }
    public ApprovalId? Successor { get; init; }
}

/// <summary>
/// Recorded when Cavra checks a command against the policy, just before running it. If the policy allows the command, or the step was
/// approved, the server sends the command to the run's worker. This event also serves as the permanent record of the command that was sent.
/// </summary>
internal sealed record PolicyDecided : MovingEvent
{
    public override string Type => EventTypes.PolicyDecided;
    public required Verdict Verdict { get; init; }
    public ImmutableArray<RuleHit> Rules { get; init; } = [];

    /// <summary>The digest (hash) of the policy that was evaluated.</summary>
    public required string Revision { get; init; }

    /// <summary>The digest (hash) of the step that will run.</summary>
    public required string Digest { get; init; }
    public required int Attempt { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsRollback { get; init; }

    /// <summary>The approvals that cover the command.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ImmutableArray<ApprovalId>? Approvals { get; init; }

    /// <summary>The ID of the run's assignment to the worker that receives the command, or null if the command is denied.</summary>
    public AssignmentId? AssignmentId { get; init; }

    /// <summary>
    /// The resources that the command acts on. If the run has no worker yet, this field instead lists all resources that must be locked before a
    /// worker is assigned.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ImmutableArray<string>? Targets { get; init; }

    /// <summary>When the run's reservation of its worker expires. Set only if the run is waiting for resource locks.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? WaitUntil { get; init; }

    /// <summary>A run that holds one of the awaited locks, if one is known.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? HeldBySession { get; init; }

    /// <summary>The time by which the worker must report the command's result.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? ResultBy { get; init; }

    /// <summary>The data format of the server that sent the command, if the step logs in with SSH certificates.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? ScriptFormat { get; init; }
}
