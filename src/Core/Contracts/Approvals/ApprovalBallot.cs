using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Approvals;

/// <summary>The part of a <see cref="DecideStep"/> command that the approval task evaluates.</summary>
[GenerateSerializer, Alias("cavra.approval-ballot"), Immutable]
public sealed record ApprovalBallot(Actor Actor, bool Approved, string? Notes, string? ApproverRole, string? Digest, string? TraceId)
{
    /// <summary>The ticket's active break-glass, if an admin votes under one. Such a vote replaces the quorum.</summary>
    [Id(6)] public string? BreakGlass { get; init; }

    /// <summary>A hash of the request's idempotency key, route and body; null if the request has no key.</summary>
    [Id(7)] public string? Mark { get; init; }

    /// <summary>The period of the grant that the voter gives, or null to decide only on this request.</summary>
    [Id(8)] public int? GrantSeconds { get; init; }

    /// <summary>Whether the voter also agreed to the request's <c>grant_extension</c>.</summary>
    [Id(550)] public bool ExtendsGrant { get; init; }

    /// <inheritdoc cref="ApprovalVote.SlackUser"/>
    [Id(560)] public string? SlackUser { get; init; }

    /// <inheritdoc cref="ApprovalVote.Basis"/>
    [Id(410)] public VoteBasis? Basis { get; init; }
}

/// <summary>The result of a vote: the updated approval task and, if the vote was refused, the reason.</summary>
[GenerateSerializer, Alias("cavra.approval-reply"), Immutable]
public sealed record ApprovalReply(Approval? Task, Refusal? Refusal = null);
