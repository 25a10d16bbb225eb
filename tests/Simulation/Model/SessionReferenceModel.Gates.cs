using static Cavra.Actors.Simulation.Model.Objection;

namespace Cavra.Actors.Simulation.Model;

/// <summary>Rules for approvals: when they are required, what they are bound to, and how they end.</summary>
internal static partial class SessionReferenceModel
{
    /// <summary>An approval that must be decided before the session can continue.</summary>
    internal sealed record ModelRequiredGate(int Gate, ImmutableArray<int> Steps, ImmutableArray<int> Attempts, string Quorum, bool Automatic);

    /// <summary>Returns the approval that is required before the next step or before completion, or null if there is none.</summary>
    public static ModelRequiredGate? FindNextGate(ModelSession session)
    {
        var next = session.NextStep;
        if (next > session.Steps.Length) return FindFinalGate(session);
        if (IsNextStepManual(session)) return null;
        var step = session.GetStep(next);
        var facts = session.Plan.Steps[next - 1];
        // An approval for one worker must be requested again when another worker takes over.
        if (step.Approval == "none")
            return session.Gates.Any(g => g.State == "approved" && g.Steps.Contains(next)) && GetCitedApprovals(session, next).IsEmpty
                ? new(-1, [next], [step.Attempt], facts.Quorum, false)
                : null;
        if (step.Approval == "human") return GetGrantedApprovals(session, next).IsEmpty ? new(-1, [next], [step.Attempt], facts.Quorum, false) : null;
        var covered = false;
        for (var index = 0; index < session.Plan.Gates.Length; index++)
        {
            var gate = session.Plan.Gates[index];
            if (gate.BeforeStep > next || !gate.Steps.Contains(next)) continue;
            covered = true;
            if (GetGrantedApprovals(session, next, index).IsEmpty) return CreateGateForRemainingSteps(session, gate, index, next);
        }

        var needsOwnApproval = !covered && facts.Verdict == "require_approval" && session.Plan.ValidationMode != "final_only";
        return needsOwnApproval && GetGrantedApprovals(session, next, -1).IsEmpty ? new(-1, [next], [step.Attempt], facts.Quorum, false) : null;
    }

    /// <summary>Returns the IDs of the granted approvals that cover the step's current attempt.</summary>
    private static ImmutableArray<string> GetGrantedApprovals(ModelSession session, int step, int? gate = null) =>
        GetGrantedApprovals(session, step, session.GetStep(step).Attempt, gate);

    private static ImmutableArray<string> GetGrantedApprovals(ModelSession session, int step, int attempt, int? gate) =>
        [
            .. session
                .Gates.Where(g => g.State == "approved" && (gate is null || g.Gate == gate) && g.CoversAttempt(step, attempt)
                    && IsApprovalStillValid(session, g))
                .Select(g => g.Id),
        ];

    /// <summary>
    /// Returns whether an approval is still valid. A human approval for a step that has yet to run is valid only on the worker for which it
    /// was granted (C02).
    /// </summary>
    private static bool IsApprovalStillValid(ModelSession session, ModelGate gate) =>
        gate.Automatic || gate.Worker is null || !session.Placement.HasWorker || session.Cursor > session.Steps.Length
            || gate.Worker == session.Placement.Worker;

    /// <summary>
    /// Returns the approvals that a command cites: those of its attempt or, for an automatic retry that needs no approval, those of an
    /// earlier attempt.
    /// </summary>
    private static ImmutableArray<string> GetCitedApprovals(ModelSession session, int step)
    {
        var attempt = session.GetStep(step).Attempt;
        var approvals = GetGrantedApprovals(session, step, attempt, null);
        while (approvals.IsEmpty && session.GetStep(step).Approval == "none" && --attempt >= 1)
            approvals = GetGrantedApprovals(session, step, attempt, null);
        return approvals;
    }

    /// <summary>
    /// Narrows a planned gate to its upcoming, unapproved steps. If these are a subset that is only being retried, their own quorum
    /// applies.
    /// </summary>
    private static ModelRequiredGate CreateGateForRemainingSteps(ModelSession session, ModelPlannedGate gate, int gateIndex, int next)
    {
        ImmutableArray<int> steps = [.. gate.Steps.Where(
            n => n >= next && session.GetStep(n).IsUpcoming && GetGrantedApprovals(session, n, gateIndex).IsEmpty)];
        var isPartialRetry = !gate.Automatic && steps.Length < gate.Steps.Length && steps.All(n => session.GetStep(n).Attempt > 1);
        var stepQuorums = isPartialRetry ? steps.Select(n => session.Plan.Steps[n - 1].Quorum).Distinct().ToList() : [];
        return new(gateIndex, steps, [.. steps.Select(n => session.GetStep(n).Attempt)], stepQuorums is [var only]
            ? only
            : gate.Quorum, gate.Automatic);
    }

    private static ModelRequiredGate? FindFinalGate(ModelSession session)
    {
        for (var index = 0; index < session.Plan.Gates.Length; index++)
        {
            var gate = session.Plan.Gates[index];
            if (gate.BeforeStep <= session.Steps.Length || !GetGrantedApprovals(session, gate.Steps[0], index).IsEmpty) continue;
            return new(index, gate.Steps, [.. gate.Steps.Select(n => session.GetStep(n).Attempt)], gate.Quorum, gate.Automatic);
        }

        return null;
    }

    private static ModelSession ApplyApprovalRequested(ModelSession session, ModelEvent e)
    {
        var followUp = session.FollowUp;
        Require(session.OpenGate is null, "a second open approval");
        ModelRequiredGate? needed;
        var worker = session.Placement.HasWorker ? session.Placement.Worker : null;
        var unanswered = 0;
        if (followUp.Kind == "escalation")
        {
            var breached = session.Gates[^1];
            unanswered = breached.Unanswered + 1;
            worker ??= breached.Worker;
            needed = new(breached.Gate, breached.Steps, breached.Attempts, breached.Quorum, false);
            RequireEqual(e.GetString("escalated_from"), breached.Id, "escalated_from");
        }
        else
        {
            session = InferWorkerReady(session, e);
            if (session is { State: "executing", Execution: null, FollowUp.Kind: "nothing" }) session = session with { FollowUp = RequiredFollowUp.Forward };
            RequireFollowUp(session, e, "forward");
            Require(session.Placement.HasWorker || session.NextStep > session.Steps.Length, "an approval is asked for before there is a worker");
            Require(!session.IsPauseRequested, "an approval is asked for where a pause was");
            needed = ApplyNewRequirement(session, e, FindNextGate(session) ?? FindBudgetGate(session, e) ?? FindLostGrantGate(session, e));
            RequireEqual(e.GetString("escalated_from"), null, "escalated_from");
        }

        Require(needed is { Automatic: false }, "an approval that nothing needs, or that the rules give");
        CheckApprovalBinding(session, e, needed!, worker);
        var expires = e.At + GetApprovalTimeout(session.Plan.Sla, unanswered);
        RequireEqual(e.GetTimestamp("expires_at"), expires, "expires_at");
        var moved = ApplyTransition(session, e, "waiting_for_approval", null);
        foreach (var number in needed!.Steps.Where(n => moved.GetStep(n).IsUpcoming))
            moved = moved.WithStep(number, t => t with { State = "awaiting_approval" });
        return moved with
        {
            FollowUp = RequiredFollowUp.Nothing,
            WaitUntil = null,
            Gates = moved.Gates.Add(new(e.GetString("approval_id")!, needed.Steps, needed.Attempts, e.GetString("digest")!, needed.Quorum)
            {
                Gate = needed.Gate,
                ExpiresAt = expires,
                Unanswered = unanswered,
                Worker = worker,
            }),
        };
    }

    /// <summary>
    /// Returns the timeout of an approval request. Each escalation doubles it, up to one day (docs/reference/approval-rules.md).
    /// </summary>
    private static TimeSpan GetApprovalTimeout(TimeSpan sla, int unanswered)
    {
        var wait = sla;
        for (var i = 0; i < unanswered && wait < TimeSpan.FromDays(1); i++) wait *= 2;
        return unanswered == 0 || wait < TimeSpan.FromDays(1) || sla > TimeSpan.FromDays(1) ? wait : TimeSpan.FromDays(1);
    }

    /// <summary>
    /// Returns the approval for an exhausted action budget, or null. The session does not know the usage count, so this checks only that
    /// the step has a budget and no such approval yet.
    /// </summary>
    private static ModelRequiredGate? FindBudgetGate(ModelSession session, ModelEvent e)
    {
        if (
            session.NextStep > session.Steps.Length
            || e.Payload.GetProperty("rules").EnumerateArray().All(r => r.GetProperty("id").GetString() != "budget.exhausted")
        )
            return null;
        var facts = session.Plan.Steps[session.NextStep - 1];
        Require(facts is { HasTargets: true, HasBudget: true }, "a budget that the step does not have");
        return GetGrantedApprovals(session, session.NextStep, BudgetGateIndex).IsEmpty
            ? new(BudgetGateIndex, [session.NextStep], [session.GetStep(session.NextStep).Attempt], facts.Quorum, false)
            : null;
    }

    /// <summary>
    /// Checks an approval's ID, steps, attempts and quorum, and that no differently bound approval of the session has the same digest
    /// (C01).
    /// </summary>
    private static void CheckApprovalBinding(ModelSession session, ModelEvent e, ModelRequiredGate needed, string? worker)
    {
        RequireEqual(e.GetString("approval_id"), $"appr-{session.Id}-{session.Gates.Length + 1}", "approval_id");
        RequireSequenceEqual(e.GetInt32Array("step_numbers"), needed.Steps, "step_numbers");
        RequireSequenceEqual(e.GetInt32Array("attempts"), needed.Attempts, "attempts");
        RequireEqual(e.GetString("quorum"), needed.Quorum, "quorum");
        RequireEqual(e.Step, needed.Steps[0], "the gate's step");
        var digest = e.GetString("digest");
        Require(!string.IsNullOrEmpty(digest), "an approval without a digest");
        foreach (var other in session.Gates)
        {
            var hasSameBinding =
                other.Steps.SequenceEqual(needed.Steps)
                && other.Attempts.SequenceEqual(needed.Attempts)
                && (other.Automatic || other.Worker == worker);
            Require(
                other.Automatic || hasSameBinding == (other.Digest == digest),
                hasSameBinding ? $"what {other.Id} was bound to has another digest now" : $"{other.Id} has the same digest and covers something else"
            );
        }
    }

    private static ModelGate RequireOpenGate(ModelSession session, ModelEvent e)
    {
        var open = session.OpenGate ?? throw new Objection($"{e.Type} without an open approval");
        RequireEqual(e.GetString("approval_id"), open.Id, "approval_id");
        RequireEqual(e.GetString("digest"), open.Digest, "digest");
        RequireSequenceEqual(e.GetInt32Array("step_numbers"), open.Steps, "step_numbers");
        return open;
    }

    private static ModelSession ApplyApprovalNotified(ModelSession session, ModelEvent e)
    {
        RequireFollowUp(session, e, "nothing");
        var open = RequireOpenGate(session, e);
        RequireEqual(open.State, "pending", "the approval's state");
        return session.WithGate(open.Id, g => g with { State = "notified" });
    }

    private static ModelSession ApplyApprovalVoted(ModelSession session, ModelEvent e)
    {
        RequireFollowUp(session, e, "nothing");
        var open = RequireOpenGate(session, e);
        var vote = new ModelVote(e.GetString("by") ?? "", e.GetBoolean("approved"), e.GetStringArray("held"));
        RequireEqual(e.Actor, vote.By, "the vote's actor");
        CheckVoteAllowed(open.Quorum, open.Votes, vote, session.RequestedBy);
        return session.WithGate(open.Id, g => g with { Votes = g.Votes.Add(vote) });
    }

    /// <summary>
    /// Throws unless the vote is allowed: the requester cannot vote, no one votes twice, and the voter needs a role that the quorum names
    /// (C03, C12).
    /// </summary>
    public static void CheckVoteAllowed(string quorum, ImmutableArray<ModelVote> votes, ModelVote vote, string requestedBy)
    {
        Require(vote.By != requestedBy, $"{vote.By} votes on what {requestedBy} asked for");
        Require(votes.All(v => v.By != vote.By), $"{vote.By} votes twice");
        Require(votes.All(v => v.Approved), "a vote after one against");
        Require(!ModelQuorumEvaluator.IsMet(quorum, votes, requestedBy), "a vote after the quorum");
        Require(
            vote.Approved
                ? ModelQuorumEvaluator.WouldAdvanceQuorum(quorum, votes, vote, requestedBy)
                : ModelQuorumEvaluator.HasQuorumRole(quorum, vote),
            $"the vote of {vote.By} does not count for {quorum}"
        );
    }

    private static ModelSession ApplyApprovalResolved(ModelSession session, ModelEvent e) =>
        e.GetBoolean("automatic") ? ApplyAutomaticApproval(session, e) : ApplyHumanDecision(session, e);

    private static ModelSession ApplyAutomaticApproval(ModelSession session, ModelEvent e)
    {
        session = InferWorkerReady(session, e);
        RequireFollowUp(session, e, "forward");
        Require(session.OpenGate is null && !session.IsPauseRequested && e.GetBoolean("approved"), "the rules only approve, and not while people are asked");
        var needed = FindNextGate(session);
        Require(needed is { Automatic: true } || IsGrantedGate(session, e, needed), "the rules approve what they may not");
        CheckApprovalBinding(session, e, needed!, session.Placement.HasWorker ? session.Placement.Worker : null);
        var moved = ApplyTransition(session, e, "executing", null);
        foreach (var number in needed!.Steps.Where(n => moved.GetStep(n).IsUpcoming)) moved = moved.WithStep(number, t => t with { State = "approved" });
        return moved with
        {
            FollowUp = RequiredFollowUp.Forward,
            Gates = moved.Gates.Add(
                new(e.GetString("approval_id")!, needed.Steps, needed.Attempts, e.GetString("digest")!, needed.Quorum)
                {
                    Gate = needed.Gate,
                    State = "approved",
                    Automatic = true,
                }
            ),
        };
    }

    private static ModelSession ApplyHumanDecision(ModelSession session, ModelEvent e)
    {
        RequireFollowUp(session, e, "nothing");
        var open = RequireOpenGate(session, e);
        RequireSequenceEqual(e.GetInt32Array("attempts"), open.Attempts, "attempts");
        Require(!open.Votes.IsEmpty, "resolved without a vote");
        RequireEqual(e.GetString("decided_by"), open.Votes[^1].By, "decided_by");
        if (e.GetBoolean("approved"))
        {
            Require(ModelQuorumEvaluator.IsMet(open.Quorum, open.Votes, session.RequestedBy) && open.Votes.All(v => v.Approved), $"approved without {open.Quorum}");
            var moved = ApplyTransition(session, e, "executing", null).WithGate(open.Id, g => g with { State = "approved" });
            foreach (var number in open.Steps.Where(n => moved.GetStep(n).IsUpcoming)) moved = moved.WithStep(number, t => t with { State = "approved" });
            return moved with { FollowUp = RequiredFollowUp.Forward };
        }

        Require(!open.Votes[^1].Approved, "rejected without a vote against");
        Require(e.GetString("to") is null, "a rejection moves by session.paused");
        var rejected = session.WithGate(open.Id, g => g with { State = "rejected" });
        var upcoming = open.Steps.Where(n => rejected.GetStep(n).IsUpcoming).ToArray();
        for (var i = 0; i < upcoming.Length; i++)
        {
            var first = i == 0;
            rejected = rejected.WithStep(upcoming[i], t =>
                first ? t with { State = "failed", Reason = "rejected", Outcome = "not_run" } : t with { State = "pending" }
            );
        }

        return rejected with { Cursor = upcoming.FirstOrDefault(session.Cursor), FollowUp = new("pause", Reason: "rejected") };
    }

    private static ModelSession ApplyApprovalExpired(ModelSession session, ModelEvent e)
    {
        // A requested rollback pauses at once if the last step is irreversible.
        var isForRollback = session.FollowUp is { Kind: "take_back" } or { Kind: "pause", Reason: "rolled_back" };
        if (!isForRollback) RequireFollowUp(session, e, "nothing");
        var open = RequireOpenGate(session, e);
        var reason = e.GetString("reason");
        Require(reason is "sla" or "voided", $"an approval does not expire as {reason}");
        var successorId = $"appr-{session.Id}-{session.Gates.Length + 1}";
        RequireEqual(e.GetString("successor"), reason == "sla" ? successorId : null, "successor");
        var expired = session.WithGate(open.Id, g => g with { State = "expired", Reason = reason, Successor = reason == "sla" ? successorId : null });
        if (reason == "sla")
        {
            RequireEqual(session.FollowUp.Kind, "nothing", "what is owed");
            Require(e.At >= open.ExpiresAt, $"expired before {open.ExpiresAt:O}");
            return expired with { FollowUp = new("escalation") };
        }

        foreach (var number in open.Steps.Where(n => expired.GetStep(n).IsUpcoming)) expired = expired.WithStep(number, t => t with { State = "pending" });
        return isForRollback ? expired : expired with { FollowUp = new("leave") };
    }
}
