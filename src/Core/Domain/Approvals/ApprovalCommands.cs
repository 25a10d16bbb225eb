using Cavra.Actors.Approvals;

namespace Cavra.Actors.Domain.Approvals;

/// <summary>A command for the approval state machine. Each command carries the current time.</summary>
internal abstract record ApprovalCommand(DateTimeOffset Now)
{
    /// <param name="Predecessor">The expired approval that the request replaces.</param>
    public sealed record Open(ApprovalRequest Request, DateTimeOffset Now, Approval? Predecessor = null) : ApprovalCommand(Now);

    public sealed record Vote(ApprovalBallot Ballot, DateTimeOffset Now) : ApprovalCommand(Now);

    /// <summary>Closes the approval without a decision because its session ended or its steps changed.</summary>
    public sealed record Void(string Reason, DateTimeOffset Now) : ApprovalCommand(Now);

    /// <summary>Advances time, which can trigger a reminder or an SLA breach.</summary>
    public sealed record Tick(DateTimeOffset Now) : ApprovalCommand(Now);
}

/// <summary>An event produced by the approval state machine.</summary>
internal abstract record ApprovalEvent
{
    public sealed record Opened(ApprovalRequest Request) : ApprovalEvent;

    /// <summary>The notification was written to the outbox in the same transaction.</summary>
    public sealed record Notified : ApprovalEvent;

    /// <summary>The SLA is about to expire. A reminder was written to the outbox in the same transaction.</summary>
    public sealed record Reminded(DateTimeOffset At) : ApprovalEvent;

    public sealed record Voted(ApprovalVote Vote) : ApprovalEvent;

    /// <summary>A vote on the expired predecessor counts for this approval too.</summary>
    public sealed record VoteKept(ApprovalVote Vote) : ApprovalEvent;

    public sealed record Decided(bool Approved, DateTimeOffset At) : ApprovalEvent;

    /// <summary>The approval closed without a decision.</summary>
    /// <param name="Reason"><c>sla</c> or <c>voided</c>.</param>
    /// <param name="Detail">An explanation for the audit log.</param>
    public sealed record Expired(string Reason, string Detail, DateTimeOffset At) : ApprovalEvent;
}
