using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Approvals;

/// <summary>
/// What of a <see cref="DecideStep"/> the task judges. It has a type of its own because silos of the release before send it and expect it.
/// </summary>
[GenerateSerializer, Alias("cavra.approval-ballot"), Immutable]
public sealed record ApprovalBallot(Actor Actor, bool Approved, string? Notes, string? ApproverRole, string? Digest, string? TraceId)
{
    /// <summary>The break-glass in force for the ticket, under which an admin votes: the vote stands in for the quorum.</summary>
    [Id(6)] public string? BreakGlass { get; init; }

    /// <summary>Under which idempotency key, route and body it is cast, as one hash; null without a key.</summary>
    [Id(7)] public string? Mark { get; init; }
}

/// <summary>How a vote ended: the task afterwards, and why not if refused.</summary>
[GenerateSerializer, Alias("cavra.approval-reply"), Immutable]
public sealed record ApprovalReply(Approval? Task, Refusal? Refusal = null);
