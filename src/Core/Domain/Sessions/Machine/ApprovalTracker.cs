using Cavra.Actors.Approvals;
using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Loops;
using Cavra.Actors.Grants;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Keeps a run's <see cref="Session.Approvals"/>: requests, votes, decisions and replacements. At most one is open.</summary>
internal sealed class ApprovalTracker(SessionTurn turn)
{
    /// <summary>Opens an approval gate. Returns true if policy approved it automatically, so the session can continue in this turn.</summary>
    public bool TryPassGate((int At, PlannedGate Planned) gate, Grant? grant = null)
    {
        var (session, planned) = (turn.Session, gate.Planned);
        if (!planned.Automatic)
        {
            Request(gate.At, planned.StepNumbers, planned.Quorum, planned.Rules, null);
            return false;
        }

        var attempts = GetCurrentAttempts(session, planned.StepNumbers);
        turn.EmitEvent(new ApprovalResolved
        {
            Step = planned.StepNumbers[0],
            To = SessionState.Executing,
            ApprovalId = GetNextApprovalId(session),
            StepNumbers = planned.StepNumbers,
            Attempts = attempts,
            Digest = ApprovalGateEvaluator.ComputeApprovalDigest(session, planned.StepNumbers, attempts, session.Placement.Worker?.Value),
            Quorum = planned.Quorum,
            Approved = true,
            Automatic = true,
            Rules = planned.Rules,
            Gate = gate.At,
            DecidedBy = "policy",
            DecidedAt = turn.Now,
            Grant = grant,
            DefinitionDigest = grant is null ? null : session.Plan.GrantMatch?.DefinitionDigest,
        });
        return true;
    }

    public void Request(
        int gate, ImmutableArray<int> steps, string quorum, ImmutableArray<RuleHit> rules, Approval? breached,
        string? previousWorker = null)
    {
        var session = turn.Session;
        var attempts = GetCurrentAttempts(session, steps);
        (quorum, rules) = ReplicaDeletionRules.Apply(session, steps, quorum, rules);
        rules = RuleValueFormatter.NameSteps(session, RuleValueFormatter.FillValues(session, steps, rules));
        // A replacement approval must cover the same worker, even if the session has since released it.
        var worker = session.Placement.Worker?.Value ?? breached?.Request.Worker ?? previousWorker;
        rules = LaterApprovalRule.AddToApprovalRules(session, steps, ItemFormatter.AddToApprovalRules(session, steps, rules));
        rules = LockTakeoverRules.AddToApprovalRules(session, WindowRules.AddToApprovalRules(session, rules));
        turn.EmitEvent(new ApprovalRequested
        {
            Step = steps[0],
            To = SessionState.WaitingForApproval,
            ApprovalId = GetNextApprovalId(session),
            StepNumbers = steps,
            Attempts = attempts,
            Digest = ApprovalGateEvaluator.ComputeApprovalDigest(session, steps, attempts, worker),
            AssignedWorker = worker,
            Quorum = quorum,
            Rules = RunOutage.AddToApprovalRules(session, RefusedUndoRules.AddToApprovalRules(session, steps, rules)),
            Gate = gate,
            ExpiresAt = turn.Now + turn.Options.GetApprovalSla(session.Plan.Environment, CountExpiredApprovals(session, breached?.Id)),
            EscalatedFrom = breached?.Id,
            GrantExtension = GrantExtensionRules.FindOffer(session, steps, quorum, turn.DecisionContext),
            GivesTargetsBack = session.HoldsTargets
                && !SessionTargetRules.GetChangedTargets(session).IsSupersetOf(SessionTargetRules.GetAllLocks(session)),
        });
    }

    private static ApprovalId GetNextApprovalId(Session session) => ApprovalId.ForSession(session.Id, session.Approvals.Length + 1);

    private static ImmutableArray<int> GetCurrentAttempts(Session session, ImmutableArray<int> steps) =>
        [.. steps.Select(n => session.Steps[n - 1].Attempt)];

    /// <summary>
    /// Emits events for the approval's changes that the session has not recorded yet: the notification, new votes in order, and the
    /// decision. Returns true if it was approved, so the session can continue.
    /// </summary>
    public bool RecordUpdate(Approval approval)
    {
        var open = turn.Session.OpenApproval!;
        if (approval.Request.Digest != open.Request.Digest)
        {
            // The task belongs to a request that a failover lost, so this request needs another ID.
            Escalate(open, "voided");
            return false;
        }

        if (open.State == ApprovalState.Pending && approval.State != ApprovalState.Pending && approval.Reason != "voided")
            turn.EmitEvent(
                new ApprovalNotified
                {
                    Step = open.Request.StepNumbers[0],
                    ApprovalId = open.Id,
                    StepNumbers = open.Request.StepNumbers,
                    Digest = open.Request.Digest,
                    Quorum = open.Request.Quorum,
                }
            );
        foreach (var vote in approval.Votes.AsSpan()[Math.Min(open.Votes.Length, approval.Votes.Length)..])
            turn.EmitEvent(CreateApprovalVotedEvent(open, vote), vote.By);
        switch (approval.State)
        {
            case ApprovalState.Approved:
                turn.EmitEvent(CreateApprovalResolvedEvent(open, approval, SessionState.Executing), approval.DecidedBy);
                break;
            case ApprovalState.Rejected when turn.Session.Plan.RequestedGrant is not null:
                turn.EmitEvent(CreateApprovalResolvedEvent(open, approval, null), approval.DecidedBy);
                turn.EmitEvent(new SessionCancelled { To = SessionState.Cancelled, Reason = SessionReason.Rejected }, approval.DecidedBy);
                break;
            case ApprovalState.Rejected:
                turn.EmitEvent(CreateApprovalResolvedEvent(open, approval, null), approval.DecidedBy);
                var detail = RunOutage.AddToDetail(turn.Session, $"rejected by {approval.DecidedBy}");
                turn.EmitEvent(new SessionPaused { To = SessionState.Paused, Reason = SessionReason.Rejected, Detail = detail });
                break;
            case ApprovalState.Expired:
                Escalate(open, approval.Reason ?? "sla");
                break;
        }

        return approval.State == ApprovalState.Approved;
    }

    /// <summary>Expires an approval and requests a replacement. The session keeps waiting.</summary>
    private void Escalate(Approval open, string reason)
    {
        var request = open.Request;
        turn.EmitEvent(CreateApprovalExpiredEvent(open, reason, GetNextApprovalId(turn.Session)));
        Request(request.Gate, request.StepNumbers, request.Quorum, request.Rules, open);
    }

    /// <summary>
    /// Counts the earlier approvals in this chain that expired. Each replacement waits longer, which limits reminders, for example over a
    /// weekend.
    /// </summary>
    private static int CountExpiredApprovals(Session session, ApprovalId? last)
    {
        var count = 0;
        while (last is { } id && session.Approvals.FirstOrDefault(a => a.Id == id) is { Request: var request })
            (count, last) = (count + 1, request.EscalatedFrom);
        return count;
    }

    /// <summary>Closes the open approval, if any, without a decision.</summary>
    public void VoidOpen()
    {
        if (turn.Session.OpenApproval is { } open) turn.EmitEvent(CreateApprovalExpiredEvent(open, "voided", null));
    }

    private static ApprovalExpired CreateApprovalExpiredEvent(Approval open, string reason, ApprovalId? successor) => new()
    {
        Step = open.Request.StepNumbers[0],
        ApprovalId = open.Id,
        StepNumbers = open.Request.StepNumbers,
        Digest = open.Request.Digest,
        Quorum = open.Request.Quorum,
        Reason = reason,
        Successor = successor,
    };

    private static ApprovalVoted CreateApprovalVotedEvent(Approval open, ApprovalVote vote) => new()
    {
        Step = open.Request.StepNumbers[0],
        ApprovalId = open.Id,
        StepNumbers = open.Request.StepNumbers,
        Digest = open.Request.Digest,
        Quorum = open.Request.Quorum,
        Vote = vote,
    };

    private static ApprovalResolved CreateApprovalResolvedEvent(Approval open, Approval approval, SessionState? to) => new()
    {
        Step = open.Request.StepNumbers[0],
        To = to,
        ApprovalId = open.Id,
        StepNumbers = open.Request.StepNumbers,
        Attempts = open.Request.Attempts,
        Digest = open.Request.Digest,
        Quorum = open.Request.Quorum,
        Approved = approval.State == ApprovalState.Approved,
        Automatic = false,
        // The worker is part of the digest, even if the session has since released it.
        AssignedWorker = open.Request.Worker,
        Gate = open.Request.Gate,
        DecidedBy = approval.DecidedBy,
        DecidedAt = approval.ResolvedAt ?? approval.Votes[^1].At,
        BreakGlass = approval.Votes.IsEmpty ? null : approval.Votes[^1].BreakGlass,
    };

    public static SessionDecision RouteVoteToApproval(Session session, DecideStep vote)
    {
        vote = vote with { StepNumber = VotedStepResolver.Resolve(session, vote.StepNumber) };
        var refusal = SessionTurn.RefuseIfStepNotFound(session, vote.StepNumber);
        if (refusal is not null) return refusal;
        var open = session.OpenApproval!;
        if (vote is { Approved: true, Basis: not (VoteBasis.SelfApproved or VoteBasis.TeamOfTwo) }
            && AnswerDependencyAnalyzer.DescribeConflict(session, vote.Actor.Subject, open.Request.StepNumbers) is { } conflict)
            return SessionTurn.CreateRefusal(ApiError.SelfApproval, conflict);
        return open.Request.StepNumbers.Contains(vote.StepNumber) && (vote.ApprovalId is null || vote.ApprovalId == open.Id)
            ? new SessionDecision.ForwardVote(open.Id)
            : RefuseUnmatchedVote(session, vote);
    }

    /// <summary>
    /// Refuses a vote that matches no open approval, because the approval was already decided, has expired or was never requested.
    /// </summary>
    public static SessionDecision RefuseUnmatchedVote(Session session, DecideStep vote)
    {
        vote = vote with { StepNumber = VotedStepResolver.Resolve(session, vote.StepNumber) };
        var refusal = SessionTurn.RefuseIfStepNotFound(session, vote.StepNumber);
        if (refusal is not null) return refusal;
        var approval = session.Approvals.LastOrDefault(a => vote.ApprovalId is { } id ? a.Id == id : a.Request.StepNumbers.Contains(vote.StepNumber));
        return approval switch
        {
            { State: ApprovalState.Approved or ApprovalState.Rejected } decided => new SessionDecision.Refused(
                Refusal.Create(ApiError.AlreadyDecided, $"{decided.DecidedBy} has already approved or rejected {decided.Id}")
                    .WithExtra("decided_by", decided.DecidedBy)
                    .WithExtra("decided_at", WireTimeFormatter.FormatTimestamp(decided.ResolvedAt ?? decided.Request.RequestedAt))
            ),
            { State: ApprovalState.Expired } expired when vote.ApprovalId is not null => new SessionDecision.Refused(
                WithSuccessor(Refusal.Create(ApiError.ApprovalExpired, $"approval {expired.Id} has expired"), session, expired.Id)),
            _ => SessionTurn.CreateRefusal(ApiError.NotAwaitingApproval, $"step {vote.StepNumber} has no pending approval"),
        };
    }

    private static Refusal WithSuccessor(Refusal refusal, Session session, ApprovalId expired) =>
        session.Approvals.FirstOrDefault(a => a.Request.EscalatedFrom == expired) is { } next
            ? refusal.WithExtra("successor", next.Id.Value)
            : refusal;
}
