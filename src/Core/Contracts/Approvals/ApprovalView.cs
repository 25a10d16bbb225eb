using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Serialization;
using Cavra.Actors.Grants;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Approvals;

/// <summary>The state of an approval.</summary>
[GenerateSerializer, Alias("cavra.approval-state")]
[JsonConverter(typeof(SnakeCaseEnumConverter<ApprovalState>))]
public enum ApprovalState
{
    /// <summary>The approval was created.</summary>
    Pending,

    /// <summary>Approvers were notified.</summary>
    Notified,

    /// <summary>The request was approved.</summary>
    Approved,

    /// <summary>The request was rejected.</summary>
    Rejected,

    /// <summary>The approval expired without a decision. The reason is <c>sla</c> or <c>voided</c>.</summary>
    Expired,
}

public static class ApprovalStateExtensions
{
    /// <summary>Returns true if the approval still accepts votes.</summary>
    public static bool IsOpen(this ApprovalState state) => state is ApprovalState.Pending or ApprovalState.Notified;
}

/// <summary>An approval as returned by the API.</summary>
[GenerateSerializer, Alias("cavra.approval-view"), Immutable]
public record ApprovalView
{
    [Id(0)] public required ApprovalId ApprovalId { get; init; }
    [Id(1)] public required ImmutableArray<int> StepNumbers { get; init; }
    [Id(2)] public required ApprovalState State { get; init; }
    [Id(3)] public string? Reason { get; init; }
    [Id(4)] public required string Digest { get; init; }
    [Id(5)] public required string Quorum { get; init; }
    [Id(6)] public ImmutableArray<ApprovalVote> Votes { get; init; } = [];
    [Id(7)] public required DateTimeOffset RequestedAt { get; init; }
    [Id(8)] public DateTimeOffset? ExpiresAt { get; init; }
    [Id(9)] public ApprovalId? EscalatedFrom { get; init; }

    /// <summary>All steps that the approval covers. Present only if the brief form lists just some of their numbers (additive).</summary>
    [Id(70), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public CoveredSteps? Covers { get; init; }

    /// <summary>The later runs that a vote with <c>grant_seconds</c> also approves (additive).</summary>
    [Id(71), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public GrantScope? GrantScope { get; init; }

    /// <summary>What a vote with <c>extend_grant</c> grants: reads by AI agents, repetitions of this command, or later runs.</summary>
    [Id(550), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public GrantScope? GrantExtension { get; init; }

    /// <summary>The grant that this approval gave (additive).</summary>
    [Id(72), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? GrantId { get; init; }

    /// <summary>Why a standing approval does not cover these steps (additive).</summary>
    [Id(330), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? GrantProblem { get; init; }

    /// <summary>How long the covered steps can run, such as <c>30s to 1h per step</c>; absent if approval is automatic (additive).</summary>
    [Id(520), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? TimeLimit { get; init; }

    public ApprovalView() { }

    [SetsRequiredMembers]
    public ApprovalView(Approval approval)
    {
        var request = approval.Request;
        ApprovalId = request.ApprovalId;
        StepNumbers = request.StepNumbers;
        State = approval.State;
        Reason = approval.Reason;
        Digest = request.Digest;
        Quorum = request.Quorum;
        Votes = [.. approval.Votes.Select(v => v with { Mark = null })];
        RequestedAt = request.RequestedAt;
        ExpiresAt = request.ExpiresAt;
        EscalatedFrom = request.EscalatedFrom;
        GrantScope = request.GrantScope;
        GrantExtension = request.GrantExtension;
        TimeLimit = request.TimeLimit;
        GrantId = Grant.FromApproval(approval)?.GrantId;
        if (!request.Rules.IsDefault) GrantProblem = request.Rules.FirstOrDefault(rule => rule.Id == Grant.NotCoveredRuleId)?.Reason;
    }
}

/// <summary>One person's vote.</summary>
[GenerateSerializer, Alias("cavra.approval-vote"), Immutable]
public sealed record ApprovalVote(string By, string Role, bool Approved, string? Notes, DateTimeOffset At)
{
    /// <summary>The roles and groups in the voter's token at the time of the vote. The quorum is evaluated against these values.</summary>
    [Id(5)] public ImmutableArray<string> Held { get; init; } = [];

    /// <summary>If a service account voted, the account's owner. Each person can vote only once.</summary>
    [Id(6)] public string? Owner { get; init; }

    /// <summary>The break-glass under which an admin voted; null for a regular vote that counts toward the quorum (additive).</summary>
    [Id(7), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? BreakGlass { get; init; }

    /// <summary>The ID of the emergency login with which the vote was cast (additive).</summary>
    [Id(420), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? EmergencyLogin { get; init; }

    /// <summary>
    /// A hash of the request's idempotency key, route and body, so that a request retried after a crash finds its original vote. Stored
    /// only with the approval task.
    /// </summary>
    [Id(8), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Mark { get; init; }

    /// <summary>The period that the voter granted; absent if the vote covers only this request (additive).</summary>
    [Id(9), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public int? GrantSeconds { get; init; }

    /// <summary>Whether the voter also agreed to the request's <c>grant_extension</c>.</summary>
    [Id(550), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public bool ExtendsGrant { get; init; }

    /// <summary>Why the vote does not prove that a second person agreed; absent for a regular vote.</summary>
    [Id(410), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public VoteBasis? Basis { get; init; }

    /// <summary>The Slack workspace and user from which the vote came, such as <c>T123/U456</c> (additive).</summary>
    [Id(560), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? SlackUser { get; init; }

    /// <summary>Returns whether the vote is void for a run that its voter requests or influences.</summary>
    public bool MustBeIndependent() => Basis is not (VoteBasis.SelfApproved or VoteBasis.TeamOfTwo);
}

/// <summary>
/// An entry in the approval inbox (<c>GET /api/v1/approvals</c>), including details of its run. Eligibility and the remaining time are
/// calculated for the caller.
/// </summary>
[GenerateSerializer, Alias("cavra.approval-item"), Immutable]
public sealed record ApprovalItem : ApprovalView, IApproval
{
    [Id(1)] public required SessionId SessionId { get; init; }
    [Id(2)] public required string TicketId { get; init; }
    [Id(3)] public required string RunbookId { get; init; }
    [Id(4)] public required string Title { get; init; }
    [Id(6)] public required ImmutableArray<StepCommand> Commands { get; init; }
    [Id(8)] public required BlastRadius BlastRadius { get; init; }
    [Id(9)] public required TargetEnvironment Environment { get; init; }
    [Id(12)] public required string RequestedBy { get; init; }
    [Id(15)] public long SecondsLeft { get; init; }
    [Id(17)] public bool Eligible { get; init; }
    [Id(18)] public string? IneligibleReason { get; init; }
    [Id(21)] public ApprovalId? Successor { get; init; }

    /// <summary>If a service account started the run, the account's owner (additive).</summary>
    [Id(22)] public string? RequestedByOwner { get; init; }

    /// <summary>The covered steps, including their rollbacks and the resources they can access (additive).</summary>
    [Id(23)] public ImmutableArray<ApprovalStep> Steps { get; init; } = [];

    /// <summary>The policy rules that require the approval (additive).</summary>
    [Id(24)] public ImmutableArray<RuleHit> Rules { get; init; } = [];

    /// <summary>
    /// The users who can still vote: the quorum's members, excluding the requester, users who supplied values and users who already voted
    /// (additive).
    /// </summary>
    [Id(25)] public ImmutableArray<string> MayDecide { get; init; } = [];

    /// <summary>The trigger of the run and the reason given for it; absent if a person started the run without a reason (additive).</summary>
    [Id(26), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public SessionOrigin? Origin { get; init; }

    /// <summary>
    /// For an open approval, the output of the preceding steps. It is context for approvers and not part of what they approve (additive).
    /// A decided approval keeps only its previews.
    /// </summary>
    [Id(27), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public ApprovalFindings? Findings { get; init; }

    /// <summary>For an open approval, the reason the requester can no longer make requests (additive).</summary>
    [Id(28), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? RequesterProblem { get; init; }

    /// <summary>Set if a restore from a backup revived the run, so that its steps may already have run (additive).</summary>
    [Id(430), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? RestoreWarning { get; init; }

    /// <summary>For an unknown program, the CLI command with which an admin can propose to treat this use of it as read-only.</summary>
    [Id(61), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? ReadOnlySuggestion { get; init; }

    /// <summary>One line that says what a failure of the covered steps will do; absent if they only read (additive).</summary>
    [Id(500), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? FailureEffect { get; init; }

    /// <summary>One line that says in which order the steps visit their hosts; absent if that does not matter (additive).</summary>
    [Id(600), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? HostOrder { get; init; }

    /// <summary>The total number of covered steps, set in lists that collapse steps repeated per host (additive).</summary>
    [Id(29), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public int? StepCount { get; init; }

    /// <summary>The request, its effect and earlier objections (additive).</summary>
    [Id(560), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public RunRecap? Recap { get; init; }

    /// <summary>Users who cannot approve because they supplied a value or revived a rejected step; absent if there are none (additive).</summary>
    [Id(30), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public ImmutableArray<string> ValuesSuppliedBy { get; init; }

    public ApprovalItem() { }

    [SetsRequiredMembers]
    public ApprovalItem(Approval approval, ApprovalId? successor)
        : base(approval)
    {
        var request = approval.Request;
        SessionId = request.Session;
        TicketId = request.TicketId;
        RunbookId = request.RunbookId;
        Title = request.Title;
        Commands = request.Commands;
        BlastRadius = request.BlastRadius;
        Environment = request.Environment;
        RequestedBy = request.RequestedBy;
        RequestedByOwner = request.RequestedByOwner;
        ValuesSuppliedBy = request.ValuesSuppliedBy;
        Origin = request.Origin;
        Successor = successor;
        FailureEffect = request.FailureEffect;
        HostOrder = request.HostOrder;
        Steps = request.Steps.IsDefault ? [] : request.Steps;
        Rules = request.Rules.IsDefault ? [] : request.Rules;
    }
}
