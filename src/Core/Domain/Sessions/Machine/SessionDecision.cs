using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Identity;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>The session state machine's result for a command.</summary>
internal abstract record SessionDecision
{
    private SessionDecision() { }

    /// <summary>The sequence number of the last stored output chunk. The worker can trim its resend buffer up to this number.</summary>
    public long AckedStreamSeq { get; init; }

    /// <summary>
    /// The command was accepted and produced these events and this new state. If there are no events, only the grain's in-memory state
    /// changes.
    /// </summary>
    public sealed record Accepted(Session Session, IReadOnlyList<SessionEvent> Events) : SessionDecision;

    /// <summary>
    /// A late result revealed the outcome of a step execution. The outcome is recorded, but the result is still refused as stale.
    /// </summary>
    public sealed record LateResultRecorded(Session Session, IReadOnlyList<SessionEvent> Events) : SessionDecision;

    /// <summary>The command is a duplicate or has no effect.</summary>
    public sealed record NoOp(string Code) : SessionDecision;

    /// <summary>The command is a vote that must be forwarded to this approval.</summary>
    public sealed record ForwardVote(ApprovalId Approval) : SessionDecision;

    public sealed record Refused(Refusal Refusal) : SessionDecision;
}
