using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Serialization;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Approvals;

/// <summary>The states.</summary>
[GenerateSerializer, Alias("cavra.approval-state")]
[JsonConverter(typeof(SnakeCaseEnumConverter<ApprovalState>))]
public enum ApprovalState
{
    /// <summary>Made.</summary>
    Pending,

    /// <summary>People were told.</summary>
    Notified,

    /// <summary>Decided in favour.</summary>
    Approved,

    /// <summary>Decided against.</summary>
    Rejected,

    /// <summary>Ended undecided: <c>sla</c> or <c>voided</c>.</summary>
    Expired,
}

/// <summary>Questions about <see cref="ApprovalState"/>.</summary>
public static class ApprovalStates
{
    /// <summary>Whether people may still decide.</summary>
    public static bool IsOpen(this ApprovalState state) => state is ApprovalState.Pending or ApprovalState.Notified;
}

/// <summary>An approval as it is shown.</summary>
[GenerateSerializer, Alias("cavra.approval-view"), Immutable]
public record ApprovalView
{
#pragma warning disable CS1591 // The OpenAPI document describes each field under the same name.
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
    }
}

/// <summary>One person's vote.</summary>
[GenerateSerializer, Alias("cavra.approval-vote"), Immutable]
public sealed record ApprovalVote(string By, string Role, bool Approved, string? Notes, DateTimeOffset At)
{
    /// <summary>Roles and groups in the voter's token at that moment; the quorum is judged by them.</summary>
    [Id(5)] public ImmutableArray<string> Held { get; init; } = [];

    /// <summary>For a service account's vote, the person that owns it; one person votes once.</summary>
    [Id(6)] public string? Owner { get; init; }

    /// <summary>The break-glass under which an admin voted; null for a vote that the quorum counts (additive).</summary>
    [Id(7), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? BreakGlass { get; init; }

    /// <summary>
    /// Hash of the idempotency key, route and body under which it was cast, so that the same request sent again after a crash finds its vote; kept
    /// with the task only.
    /// </summary>
    [Id(8), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Mark { get; init; }
}

/// <summary>
/// An approval in the inbox (<c>GET /api/v1/approvals</c>), with its session. Eligibility and seconds left are worked out for the caller.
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

    /// <summary>For a service account that started the session, the person that owns it (additive).</summary>
    [Id(22)] public string? RequestedByOwner { get; init; }

    /// <summary>The steps covered, with their way back and what they can reach (additive).</summary>
    [Id(23)] public ImmutableArray<ApprovalStep> Steps { get; init; } = [];

    /// <summary>Why people are asked (additive).</summary>
    [Id(24)] public ImmutableArray<RuleHit> Rules { get; init; } = [];

    /// <summary>Who could decide it now: the quorum's people, less the requester, the suppliers of values and those who voted (additive).</summary>
    [Id(25)] public ImmutableArray<string> MayDecide { get; init; } = [];

    /// <summary>What asked for the session and why; absent for a person who gave no reason (additive).</summary>
    [Id(26), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public SessionOrigin? Origin { get; init; }

    /// <summary>While it is open: what the last steps before it printed. Data for people, and no part of what they decide (additive).</summary>
    [Id(27), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public ApprovalFindings? Findings { get; init; }

    /// <summary>While it is open: why the service account that asked may ask no more (additive).</summary>
    [Id(28), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? RequesterProblem { get; init; }

    /// <summary>In lists that name a step once which is repeated for other hosts: how many steps it covers (additive).</summary>
    [Id(29), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public int? StepCount { get; init; }

    /// <summary>People who cannot approve because a covered step depends on their answer; absent if there are none (additive).</summary>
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
        Steps = request.Steps.IsDefault ? [] : request.Steps;
        Rules = request.Rules.IsDefault ? [] : request.Rules;
    }
}
#pragma warning restore CS1591
