using Cavra.Actors.Approvals;
using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks.Approvals;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Domain.Approvals;

/// <summary>
/// The result of an approval command: events, no events (a duplicate command), or a refusal. A refusal can include an expiry event if the
/// deadline has passed.
/// </summary>
internal readonly record struct ApprovalDecision(ImmutableArray<ApprovalEvent> Events, Refusal? Refusal = null);

/// <summary>
/// The pure state machine for approvals. Tests explore it to generate the table in tests/Grains.Tests/Snapshots/approval-states.md.
/// </summary>
internal static class ApprovalMachine
{
    /// <summary>The expiry reason of an approval that breached its SLA.</summary>
    public const string Sla = "sla";

    /// <summary>The expiry reason of an approval that is no longer needed.</summary>
    public const string Voided = "voided";

    /// <summary>The role whose vote can replace a quorum during break-glass.</summary>
    private const string AdminRole = "admin";

    public static ApprovalDecision Decide(Approval? task, ApprovalCommand command) => (task, command) switch
    {
        (null, ApprovalCommand.Open open) => new([new ApprovalEvent.Opened(open.Request), new ApprovalEvent.Notified()]),
        (not null, ApprovalCommand.Open) => new([]),
        (null, ApprovalCommand.Vote) => new([], Refusal.Of(ApiError.NotFound, "Approval not found.")),
        (not null, ApprovalCommand.Vote vote) => Vote(task, vote),
        (_, ApprovalCommand.Void voided) => IsOpen(task) ? new([new ApprovalEvent.Expired(Voided, voided.Reason, voided.Now)]) : new([]),
        (_, ApprovalCommand.Tick tick) => !IsOpen(task) ? new([])
            : task!.Request.ExpiresAt <= tick.Now ? new([Breach(tick.Now)])
            : RemindAt(task) <= tick.Now ? new([new ApprovalEvent.Reminded(tick.Now)])
            : new([]),
        _ => throw new InvalidOperationException($"Unsupported command type: {command.GetType().Name}."),
    };

    public static Approval? Apply(Approval? task, ImmutableArray<ApprovalEvent> events)
    {
        foreach (var e in events) task = Apply(task, e);
        return task;
    }

    public static Approval Apply(Approval? task, ApprovalEvent e) =>
        e switch
        {
            ApprovalEvent.Opened opened => new() { Request = opened.Request, State = ApprovalState.Pending },
            ApprovalEvent.Notified => task! with { State = ApprovalState.Notified },
            ApprovalEvent.Reminded reminded => task! with { RemindedAt = reminded.At },
            ApprovalEvent.Voted voted => task! with { Votes = task.Votes.Add(voted.Vote) },
            ApprovalEvent.Decided decided => task! with
            {
                State = decided.Approved ? ApprovalState.Approved : ApprovalState.Rejected,
                ResolvedAt = decided.At,
            },
            ApprovalEvent.Expired expired => task! with { State = ApprovalState.Expired, Reason = expired.Reason, ResolvedAt = expired.At },
            _ => throw new InvalidOperationException($"Unsupported event type: {e.GetType().Name}."),
        };

    public static bool IsOpen(Approval? task) => task?.State.IsOpen() == true;

    /// <summary>Returns when the reminder is due, or null if it has been sent or none is configured.</summary>
    public static DateTimeOffset? RemindAt(Approval task) => task.RemindedAt is null ? task.Request.RemindAt : null;

    /// <summary>Returns the ID of the session's next approval, which replaces this one after an SLA breach.</summary>
    public static ApprovalId? Successor(Approval task)
    {
        var text = task.Request.ApprovalId.Value;
        return int.TryParse(text.AsSpan(text.LastIndexOf('-') + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var ordinal)
            ? ApprovalId.For(task.Request.Session, ordinal + 1)
            : null;
    }

    private static ApprovalEvent.Expired Breach(DateTimeOffset now) => new(Sla, "the approval timed out", now);

    private static ApprovalDecision Vote(Approval task, ApprovalCommand.Vote command)
    {
        if (!IsOpen(task)) return new([], Ended(task));

        // Check the clock: a vote after the deadline is late even if the timer has not fired yet (C04).
        if (task.Request.ExpiresAt <= command.Now)
        {
            var breach = Breach(command.Now);
            return new([breach], Ended(Apply(task, breach)));
        }

        return Objection(task, command.Ballot) is { } refusal ? new([], refusal) : Count(task, command);
    }

    private static Refusal? Objection(Approval task, ApprovalBallot ballot)
    {
        var actor = ballot.Actor;
        var request = task.Request;
        if (actor.Tenant != request.Tenant)
            return Refusal.Of(ApiError.NotFound, "Approval not found.");
        if (actor.IsProgram)
            return Refusal.Of(ApiError.PersonRequired, "Service accounts and AI agents cannot approve or reject steps, regardless of their roles.");
        if (Eligibility.IsRequester(task, actor))
            return Refusal.Of(ApiError.SelfApproval, "You cannot approve or reject a run that you started.");
        if (ballot.ApproverRole is { } role && !actor.Holds(role))
            return Refusal.Of(ApiError.RoleNotHeld, $"Your token does not have the role {role}.");
        if (ballot.Digest is { } digest && !string.Equals(digest, request.Digest, StringComparison.OrdinalIgnoreCase))
            return Refusal.Of(ApiError.DigestMismatch, "The steps have changed since you viewed this approval. Reload it and review them again.");
        if (Eligibility.HasVoted(task, actor))
            return Refusal.Of(ApiError.AlreadyVoted, "You have already voted on this approval.");
        return UnderBreakGlass(ballot) || Eligibility.Counts(task, actor, ballot.Approved)
            ? null
            : Refusal.Of(ApiError.NotEligible,
                $"You are not an eligible approver. This approval requires {request.Quorum}; {Eligibility.Progress(task)}.");
    }

    private static ApprovalDecision Count(Approval task, ApprovalCommand.Vote command)
    {
        var ballot = command.Ballot;
        if (UnderBreakGlass(ballot))
        {
            // One admin's vote replaces the quorum. It is flagged as break-glass in the vote, the events and the audit log.
            var word = Cast(ballot, AdminRole, command.Now) with { BreakGlass = ballot.BreakGlass };
            return new([new ApprovalEvent.Voted(word), new ApprovalEvent.Decided(ballot.Approved, command.Now)]);
        }

        var named = QuorumExpression.Parse(task.Request.Quorum).Alternatives.SelectMany(a => a).Select(c => c.Role);
        var role = ballot.ApproverRole ?? named.FirstOrDefault(ballot.Actor.Holds) ?? QuorumJudge.ApproverRole;
        var voted = new ApprovalEvent.Voted(Cast(ballot, role, command.Now));
        if (!ballot.Approved) return new([voted, new ApprovalEvent.Decided(false, command.Now)]);
        return Eligibility.IsMet(Apply(task, voted))
            ? new([voted, new ApprovalEvent.Decided(true, command.Now)])
            : new([voted]);
    }

    private static ApprovalVote Cast(ApprovalBallot ballot, string role, DateTimeOffset now) =>
        new(ballot.Actor.Subject, role, ballot.Approved, ballot.Notes, now)
        {
            Held = ballot.Actor.Roles,
            Owner = ballot.Actor.Owner,
            Mark = ballot.Mark,
        };

    /// <summary>
    /// Returns whether an admin cast the ballot while break-glass is active for the ticket. An admin who is also an approver specifies
    /// which role votes.
    /// </summary>
    private static bool UnderBreakGlass(ApprovalBallot ballot) => ballot.BreakGlass is not null && ballot.Actor.Holds(AdminRole);

    private static Refusal Ended(Approval task)
    {
        if (task.State is ApprovalState.Approved or ApprovalState.Rejected)
        {
            var last = task.Votes[^1];
            return Refusal.Of(ApiError.AlreadyDecided, $"{last.By} has already approved or rejected this request.")
                .With("decided_by", last.By)
                .With("decided_at", WireTime.Text(last.At));
        }

        if (task.Reason != Sla)
            return Refusal.Of(ApiError.NotAwaitingApproval, "This approval is no longer valid because the steps that it covers "
                + "have changed or finished.");
        var refusal = Refusal.Of(ApiError.ApprovalExpired, "This approval has expired. Review the approval that replaced it.");
        return Successor(task) is { } successor ? refusal.With("successor", successor.Value) : refusal;
    }
}
