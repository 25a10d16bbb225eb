using Cavra.Actors.Approvals;
using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Domain.Sessions.Machine;

internal static partial class SessionMachine
{
    /// <summary>Opens an approval gate. Returns true if policy approved it automatically, so the session can continue in this turn.</summary>
    private static bool OpenGate(SessionTurn turn, (int At, PlannedGate Planned) gate)
    {
        var (session, planned) = (turn.Session, gate.Planned);
        if (!planned.Automatic)
        {
            AskPeople(turn, gate.At, planned.StepNumbers, planned.Quorum, planned.Rules, null);
            return false;
        }

        var attempts = Attempts(session, planned.StepNumbers);
        turn.Emit(new ApprovalResolved
        {
            Step = planned.StepNumbers[0],
            To = SessionState.Executing,
            ApprovalId = NextApproval(session),
            StepNumbers = planned.StepNumbers,
            Attempts = attempts,
            Digest = Gates.Digest(session, planned.StepNumbers, attempts, session.Placement.Worker?.Value),
            Quorum = planned.Quorum,
            Approved = true,
            Automatic = true,
            Rules = planned.Rules,
            Gate = gate.At,
            DecidedBy = "policy",
            DecidedAt = turn.Now,
        });
        return true;
    }

    private static void AskPeople(
        SessionTurn turn, int gate, ImmutableArray<int> steps, string quorum, ImmutableArray<RuleHit> rules, Approval? breached)
    {
        var session = turn.Session;
        var attempts = Attempts(session, steps);
        // A replacement approval must cover the same worker, even if the session has since released it.
        var worker = session.Placement.Worker?.Value ?? breached?.Request.Worker;
        turn.Emit(new ApprovalRequested
        {
            Step = steps[0],
            To = SessionState.WaitingForApproval,
            ApprovalId = NextApproval(session),
            StepNumbers = steps,
            Attempts = attempts,
            Digest = Gates.Digest(session, steps, attempts, worker),
            Holder = worker,
            Quorum = quorum,
            Rules = rules,
            Gate = gate,
            ExpiresAt = turn.Now + turn.Options.ApprovalSla(session.Plan.Environment, Unanswered(session, breached?.Id)),
            EscalatedFrom = breached?.Id,
            GivesTargetsBack = turn.DecisionContext.MayGiveTargetsBack && session.HoldsTargets
                && !SessionTargets.Changed(session).IsSupersetOf(SessionTargets.Of(session.Plan)),
        });
    }

    private static ApprovalId NextApproval(Session session) => ApprovalId.For(session.Id, session.Approvals.Length + 1);

    private static ImmutableArray<int> Attempts(Session session, ImmutableArray<int> steps) => [.. steps.Select(n => session.Steps[n - 1].Attempt)];

    /// <summary>
    /// Emits events for the approval's changes that the session has not recorded yet: the notification, new votes in order, and the
    /// decision.
    /// </summary>
    private static Decision SeeTask(SessionTurn turn, Approval task)
    {
        var open = turn.Session.OpenApproval!;
        if (task.Id != open.Id || task.Request.Digest != open.Request.Digest) return SessionTurn.NoOp("other_approval");
        if (open.State == ApprovalState.Pending && task.State != ApprovalState.Pending && task.Reason != "voided")
            turn.Emit(
                new ApprovalNotified
                {
                    Step = open.Request.StepNumbers[0],
                    ApprovalId = open.Id,
                    StepNumbers = open.Request.StepNumbers,
                    Digest = open.Request.Digest,
                    Quorum = open.Request.Quorum,
                }
            );
        foreach (var vote in task.Votes.AsSpan()[Math.Min(open.Votes.Length, task.Votes.Length)..])
            turn.Emit(Voted(open, vote), vote.By);
        switch (task.State)
        {
            case ApprovalState.Approved:
                turn.Emit(Resolved(open, task, SessionState.Executing), task.DecidedBy);
                GoOn(turn);
                break;
            case ApprovalState.Rejected:
                turn.Emit(Resolved(open, task, null), task.DecidedBy);
                turn.Emit(new SessionPaused { To = SessionState.Paused, Reason = SessionReason.Rejected, Detail = $"rejected by {task.DecidedBy}" });
                break;
            case ApprovalState.Expired:
                Escalate(turn, open, task.Reason ?? "sla");
                break;
        }

        return turn.Done();
    }

    /// <summary>Expires an approval that breached its SLA and requests a replacement. The session keeps waiting.</summary>
    private static void Escalate(SessionTurn turn, Approval open, string reason)
    {
        var asked = open.Request;
        turn.Emit(Expire(open, reason, NextApproval(turn.Session)));
        AskPeople(turn, asked.Gate, asked.StepNumbers, asked.Quorum, asked.Rules, open);
    }

    /// <summary>
    /// Counts the earlier approvals in this chain that expired. Each replacement waits longer, which limits reminders, for example over a
    /// weekend.
    /// </summary>
    private static int Unanswered(Session session, ApprovalId? last)
    {
        var count = 0;
        while (last is { } id && session.Approvals.FirstOrDefault(a => a.Id == id) is { Request: var asked })
            (count, last) = (count + 1, asked.EscalatedFrom);
        return count;
    }

    /// <summary>Closes the open approval, if any, without a decision.</summary>
    private static void VoidGate(SessionTurn turn)
    {
        if (turn.Session.OpenApproval is { } open) turn.Emit(Expire(open, "voided", null));
    }

    private static ApprovalExpired Expire(Approval open, string reason, ApprovalId? successor) => new()
    {
        Step = open.Request.StepNumbers[0],
        ApprovalId = open.Id,
        StepNumbers = open.Request.StepNumbers,
        Digest = open.Request.Digest,
        Quorum = open.Request.Quorum,
        Reason = reason,
        Successor = successor,
    };

    private static ApprovalVoted Voted(Approval open, ApprovalVote vote) => new()
    {
        Step = open.Request.StepNumbers[0],
        ApprovalId = open.Id,
        StepNumbers = open.Request.StepNumbers,
        Digest = open.Request.Digest,
        Quorum = open.Request.Quorum,
        Vote = vote,
    };

    private static ApprovalResolved Resolved(Approval open, Approval task, SessionState? to) => new()
    {
        Step = open.Request.StepNumbers[0],
        To = to,
        ApprovalId = open.Id,
        StepNumbers = open.Request.StepNumbers,
        Attempts = open.Request.Attempts,
        Digest = open.Request.Digest,
        Quorum = open.Request.Quorum,
        Approved = task.State == ApprovalState.Approved,
        Automatic = false,
        // The worker is part of the digest, even if the session has since released it.
        Holder = open.Request.Worker,
        Gate = open.Request.Gate,
        DecidedBy = task.DecidedBy,
        DecidedAt = task.ResolvedAt ?? task.Votes[^1].At,
        BreakGlass = task.Votes.IsEmpty ? null : task.Votes[^1].BreakGlass,
    };

    private static Decision FindGate(Session session, DecideStep vote)
    {
        if (NoSuchStep(session, vote.StepNumber) is { } none) return none;
        var open = session.OpenApproval!;
        if (vote.Approved && SuppliedValues.FindDerived(session, vote.Actor.Subject, open.Request.StepNumbers) is var (derived, question))
            return SessionTurn.Refuse(ApiError.SelfApproval,
                $"step {derived} depends on your answer to step {question}, so another person must approve it");
        return open.Request.StepNumbers.Contains(vote.StepNumber) && (vote.ApprovalId is null || vote.ApprovalId == open.Id)
            ? new Decision.Ballot(open.Id)
            : NotOpen(session, vote);
    }

    /// <summary>
    /// Refuses a vote that matches no open approval, because the approval was already decided, has expired or was never requested.
    /// </summary>
    private static Decision NotOpen(Session session, DecideStep vote)
    {
        if (NoSuchStep(session, vote.StepNumber) is { } none) return none;
        var meant = session.Approvals.LastOrDefault(a => vote.ApprovalId is { } id ? a.Id == id : a.Request.StepNumbers.Contains(vote.StepNumber));
        return meant switch
        {
            { State: ApprovalState.Approved or ApprovalState.Rejected } decided => new Decision.Refused(
                Refusal.Of(ApiError.AlreadyDecided, $"{decided.DecidedBy} has already approved or rejected {decided.Id}")
                    .With("decided_by", decided.DecidedBy)
                    .With("decided_at", WireTime.Text(decided.ResolvedAt ?? decided.Request.RequestedAt))
            ),
            { State: ApprovalState.Expired } expired when vote.ApprovalId is not null => new Decision.Refused(
                WithSuccessor(Refusal.Of(ApiError.ApprovalExpired, $"approval {expired.Id} has expired"), session, expired.Id)),
            _ => SessionTurn.Refuse(ApiError.NotAwaitingApproval, $"step {vote.StepNumber} has no pending approval"),
        };
    }

    private static Refusal WithSuccessor(Refusal refusal, Session session, ApprovalId expired) =>
        session.Approvals.FirstOrDefault(a => a.Request.EscalatedFrom == expired) is { } next ? refusal.With("successor", next.Id.Value) : refusal;

    private static Decision? NoSuchStep(Session session, int step) =>
        step >= 1 && step <= session.Steps.Length
            ? null
            : SessionTurn.Refuse(ApiError.NoSuchStep, $"step not found: the run has steps 1 to {session.Steps.Length}");
}
