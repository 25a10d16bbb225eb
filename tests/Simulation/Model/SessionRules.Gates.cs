using static Cavra.Actors.Simulation.Model.Objection;

namespace Cavra.Actors.Simulation.Model;

/// <summary>Rules for approvals: when they are required, what they are bound to, and how they end.</summary>
internal static partial class SessionRules
{
    /// <summary>An approval that must be decided before the session can continue.</summary>
    internal sealed record NeededGate(int Gate, ImmutableArray<int> Steps, ImmutableArray<int> Attempts, string Quorum, bool Automatic);

    /// <summary>Returns the approval that is required before the next step or before completion, or null if there is none.</summary>
    public static NeededGate? NextGate(ModelSession s)
    {
        var next = s.Next;
        if (next > s.Steps.Length) return FinalGate(s);
        if (AsksNext(s)) return null;
        var step = s.StepAt(next);
        var facts = s.Plan.Steps[next - 1];
        // An approval for one worker must be requested again when another worker takes over.
        if (step.Approval == "none")
            return s.Gates.Any(g => g.State == "approved" && g.Steps.Contains(next)) && Behind(s, next).IsEmpty
                ? new(-1, [next], [step.Attempt], facts.Quorum, false)
                : null;
        if (step.Approval == "human") return Approvals(s, next).IsEmpty ? new(-1, [next], [step.Attempt], facts.Quorum, false) : null;
        var covered = false;
        for (var at = 0; at < s.Plan.Gates.Length; at++)
        {
            var gate = s.Plan.Gates[at];
            if (gate.Before > next || !gate.Steps.Contains(next)) continue;
            covered = true;
            if (Approvals(s, next, at).IsEmpty) return Over(s, gate, at, next);
        }

        var bare = !covered && facts.Verdict == "require_approval" && s.Plan.ValidationMode != "final_only";
        return bare && Approvals(s, next, -1).IsEmpty ? new(-1, [next], [step.Attempt], facts.Quorum, false) : null;
    }

    /// <summary>Returns the IDs of the granted approvals that cover the step's current attempt.</summary>
    private static ImmutableArray<string> Approvals(ModelSession s, int step, int? gate = null) => Approvals(s, step, s.StepAt(step).Attempt, gate);

    private static ImmutableArray<string> Approvals(ModelSession s, int step, int attempt, int? gate) =>
        [
            .. s
                .Gates.Where(g => g.State == "approved" && (gate is null || g.Gate == gate) && g.Covers(step, attempt) && StillHolds(s, g))
                .Select(g => g.Id),
        ];

    /// <summary>
    /// Returns whether an approval is still valid. A human approval for a step that has yet to run is valid only on the worker for which it
    /// was granted (C02).
    /// </summary>
    private static bool StillHolds(ModelSession s, ModelGate gate) =>
        gate.Automatic || gate.Worker is null || !s.Placement.HasWorker || s.Cursor > s.Steps.Length || gate.Worker == s.Placement.Worker;

    /// <summary>
    /// Returns the approvals that a command cites: those of its attempt or, for an automatic retry that needs no approval, those of an
    /// earlier attempt.
    /// </summary>
    private static ImmutableArray<string> Behind(ModelSession s, int step)
    {
        var attempt = s.StepAt(step).Attempt;
        var found = Approvals(s, step, attempt, null);
        while (found.IsEmpty && s.StepAt(step).Approval == "none" && --attempt >= 1) found = Approvals(s, step, attempt, null);
        return found;
    }

    /// <summary>
    /// Narrows a planned gate to its upcoming, unapproved steps. If these are a subset that is only being retried, their own quorum
    /// applies.
    /// </summary>
    private static NeededGate Over(ModelSession s, GateFacts gate, int at, int next)
    {
        ImmutableArray<int> steps = [.. gate.Steps.Where(n => n >= next && s.StepAt(n).Ahead && Approvals(s, n, at).IsEmpty)];
        var again = !gate.Automatic && steps.Length < gate.Steps.Length && steps.All(n => s.StepAt(n).Attempt > 1);
        var own = again ? steps.Select(n => s.Plan.Steps[n - 1].Quorum).Distinct().ToList() : [];
        return new(at, steps, [.. steps.Select(n => s.StepAt(n).Attempt)], own is [var only] ? only : gate.Quorum, gate.Automatic);
    }

    private static NeededGate? FinalGate(ModelSession s)
    {
        for (var at = 0; at < s.Plan.Gates.Length; at++)
        {
            var gate = s.Plan.Gates[at];
            if (gate.Before <= s.Steps.Length || !Approvals(s, gate.Steps[0], at).IsEmpty) continue;
            return new(at, gate.Steps, [.. gate.Steps.Select(n => s.StepAt(n).Attempt)], gate.Quorum, gate.Automatic);
        }

        return null;
    }

    private static ModelSession Requested(ModelSession s, ModelEvent e)
    {
        var debt = s.Owes;
        Unless(s.Open is null, "a second open approval");
        NeededGate? needed;
        var worker = s.Placement.HasWorker ? s.Placement.Worker : null;
        var unanswered = 0;
        if (debt.Kind == "escalation")
        {
            var breached = s.Gates[^1];
            unanswered = breached.Unanswered + 1;
            worker ??= breached.Worker;
            needed = new(breached.Gate, breached.Steps, breached.Attempts, breached.Quorum, false);
            UnlessSame(e.Text("escalated_from"), breached.Id, "escalated_from");
        }
        else
        {
            s = Holds(s, e);
            if (s is { State: "executing", Run: null, Owes.Kind: "nothing" }) s = s with { Owes = Debt.Forward };
            Pays(s, e, "forward");
            Unless(s.Placement.HasWorker || s.Next > s.Steps.Length, "an approval is asked for before there is a worker");
            Unless(!s.PauseAsked, "an approval is asked for where a pause was");
            needed = NextGate(s) ?? BudgetUsedUp(s, e);
            UnlessSame(e.Text("escalated_from"), null, "escalated_from");
        }

        Unless(needed is { Automatic: false }, "an approval that nothing needs, or that the rules give");
        Bound(s, e, needed!, worker);
        var expires = e.At + WaitOf(s.Plan.Sla, unanswered);
        UnlessSame(e.Instant("expires_at"), expires, "expires_at");
        var moved = Moves(s, e, "waiting_for_approval", null);
        foreach (var number in needed!.Steps.Where(n => moved.StepAt(n).Ahead))
            moved = moved.With(number, t => t with { State = "awaiting_approval" });
        return moved with
        {
            Owes = Debt.Nothing,
            WaitUntil = null,
            Gates = moved.Gates.Add(new(e.Text("approval_id")!, needed.Steps, needed.Attempts, e.Text("digest")!, needed.Quorum)
            {
                Gate = needed.Gate,
                ExpiresAt = expires,
                Unanswered = unanswered,
                Worker = worker,
            }),
        };
    }

    /// <summary>
    /// Returns the timeout of an approval request. Each escalation doubles it, up to one day (docs/guides/approvals.md, "Time").
    /// </summary>
    private static TimeSpan WaitOf(TimeSpan sla, int unanswered)
    {
        var wait = sla;
        for (var asked = 0; asked < unanswered && wait < TimeSpan.FromDays(1); asked++) wait *= 2;
        return unanswered == 0 || wait < TimeSpan.FromDays(1) || sla > TimeSpan.FromDays(1) ? wait : TimeSpan.FromDays(1);
    }

    /// <summary>
    /// Returns the approval for an exhausted action budget, or null. The session does not know the usage count, so this checks only that
    /// the step has a budget and no such approval yet.
    /// </summary>
    private static NeededGate? BudgetUsedUp(ModelSession s, ModelEvent e)
    {
        if (
            s.Next > s.Steps.Length
            || e.Payload.GetProperty("rules").EnumerateArray().All(r => r.GetProperty("id").GetString() != "budget.exhausted")
        )
            return null;
        var facts = s.Plan.Steps[s.Next - 1];
        Unless(facts is { HasTargets: true, HasBudget: true }, "a budget that the step does not have");
        return Approvals(s, s.Next, BudgetGate).IsEmpty ? new(BudgetGate, [s.Next], [s.StepAt(s.Next).Attempt], facts.Quorum, false) : null;
    }

    /// <summary>
    /// Checks an approval's ID, steps, attempts and quorum, and that no differently bound approval of the session has the same digest
    /// (C01).
    /// </summary>
    private static void Bound(ModelSession s, ModelEvent e, NeededGate needed, string? worker)
    {
        UnlessSame(e.Text("approval_id"), $"appr-{s.Id}-{s.Gates.Length + 1}", "approval_id");
        UnlessSameList(e.Numbers("step_numbers"), needed.Steps, "step_numbers");
        UnlessSameList(e.Numbers("attempts"), needed.Attempts, "attempts");
        UnlessSame(e.Text("quorum"), needed.Quorum, "quorum");
        UnlessSame(e.Step, needed.Steps[0], "the gate's step");
        var digest = e.Text("digest");
        Unless(!string.IsNullOrEmpty(digest), "an approval without a digest");
        foreach (var other in s.Gates)
        {
            var same =
                other.Steps.SequenceEqual(needed.Steps)
                && other.Attempts.SequenceEqual(needed.Attempts)
                && (other.Automatic || other.Worker == worker);
            Unless(
                other.Automatic || same == (other.Digest == digest),
                same ? $"what {other.Id} was bound to has another digest now" : $"{other.Id} has the same digest and covers something else"
            );
        }
    }

    private static ModelGate OpenOf(ModelSession s, ModelEvent e)
    {
        var open = s.Open ?? throw new Objection($"{e.Type} without an open approval");
        UnlessSame(e.Text("approval_id"), open.Id, "approval_id");
        UnlessSame(e.Text("digest"), open.Digest, "digest");
        UnlessSameList(e.Numbers("step_numbers"), open.Steps, "step_numbers");
        return open;
    }

    private static ModelSession Notified(ModelSession s, ModelEvent e)
    {
        Pays(s, e, "nothing");
        var open = OpenOf(s, e);
        UnlessSame(open.State, "pending", "the approval's state");
        return s.With(open.Id, g => g with { State = "notified" });
    }

    private static ModelSession Voted(ModelSession s, ModelEvent e)
    {
        Pays(s, e, "nothing");
        var open = OpenOf(s, e);
        var vote = new ModelVote(e.Text("by") ?? "", e.Flag("approved"), e.Texts("held"));
        UnlessSame(e.Actor, vote.By, "the vote's actor");
        MayVote(open.Quorum, open.Votes, vote, s.RequestedBy);
        return s.With(open.Id, g => g with { Votes = g.Votes.Add(vote) });
    }

    /// <summary>
    /// Throws unless the vote is allowed: the requester cannot vote, no one votes twice, and the voter needs a role that the quorum names
    /// (C03, C12).
    /// </summary>
    public static void MayVote(string quorum, ImmutableArray<ModelVote> votes, ModelVote vote, string requestedBy)
    {
        Unless(vote.By != requestedBy, $"{vote.By} votes on what {requestedBy} asked for");
        Unless(votes.All(v => v.By != vote.By), $"{vote.By} votes twice");
        Unless(votes.All(v => v.Approved), "a vote after one against");
        Unless(!QuorumRule.IsMet(quorum, votes, requestedBy), "a vote after the quorum");
        Unless(
            vote.Approved ? QuorumRule.Advances(quorum, votes, vote, requestedBy) : QuorumRule.Names(quorum, vote),
            $"the vote of {vote.By} does not count for {quorum}"
        );
    }

    private static ModelSession Resolved(ModelSession s, ModelEvent e) => e.Flag("automatic") ? ResolvedByRule(s, e) : ResolvedByPeople(s, e);

    private static ModelSession ResolvedByRule(ModelSession s, ModelEvent e)
    {
        s = Holds(s, e);
        Pays(s, e, "forward");
        Unless(s.Open is null && !s.PauseAsked && e.Flag("approved"), "the rules only approve, and not while people are asked");
        var needed = NextGate(s);
        Unless(needed is { Automatic: true }, "the rules approve what they may not");
        Bound(s, e, needed!, s.Placement.HasWorker ? s.Placement.Worker : null);
        var moved = Moves(s, e, "executing", null);
        foreach (var number in needed!.Steps.Where(n => moved.StepAt(n).Ahead)) moved = moved.With(number, t => t with { State = "approved" });
        return moved with
        {
            Owes = Debt.Forward,
            Gates = moved.Gates.Add(
                new(e.Text("approval_id")!, needed.Steps, needed.Attempts, e.Text("digest")!, needed.Quorum)
                {
                    Gate = needed.Gate,
                    State = "approved",
                    Automatic = true,
                }
            ),
        };
    }

    private static ModelSession ResolvedByPeople(ModelSession s, ModelEvent e)
    {
        Pays(s, e, "nothing");
        var open = OpenOf(s, e);
        UnlessSameList(e.Numbers("attempts"), open.Attempts, "attempts");
        Unless(!open.Votes.IsEmpty, "resolved without a vote");
        UnlessSame(e.Text("decided_by"), open.Votes[^1].By, "decided_by");
        if (e.Flag("approved"))
        {
            Unless(QuorumRule.IsMet(open.Quorum, open.Votes, s.RequestedBy) && open.Votes.All(v => v.Approved), $"approved without {open.Quorum}");
            var moved = Moves(s, e, "executing", null).With(open.Id, g => g with { State = "approved" });
            foreach (var number in open.Steps.Where(n => moved.StepAt(n).Ahead)) moved = moved.With(number, t => t with { State = "approved" });
            return moved with { Owes = Debt.Forward };
        }

        Unless(!open.Votes[^1].Approved, "rejected without a vote against");
        Unless(e.Text("to") is null, "a rejection moves by session.paused");
        var rejected = s.With(open.Id, g => g with { State = "rejected" });
        var ahead = open.Steps.Where(n => rejected.StepAt(n).Ahead).ToArray();
        for (var at = 0; at < ahead.Length; at++)
        {
            var first = at == 0;
            rejected = rejected.With(ahead[at], t =>
                first ? t with { State = "failed", Reason = "rejected", Outcome = "not_run" } : t with { State = "pending" }
            );
        }

        return rejected with { Owes = new("pause", Reason: "rejected") };
    }

    private static ModelSession Expired(ModelSession s, ModelEvent e)
    {
        Pays(s, e, "nothing", "take_back");
        var open = OpenOf(s, e);
        var reason = e.Text("reason");
        Unless(reason is "sla" or "voided", $"an approval does not expire as {reason}");
        var next = $"appr-{s.Id}-{s.Gates.Length + 1}";
        UnlessSame(e.Text("successor"), reason == "sla" ? next : null, "successor");
        var over = s.With(open.Id, g => g with { State = "expired", Reason = reason, Successor = reason == "sla" ? next : null });
        if (reason == "sla")
        {
            UnlessSame(s.Owes.Kind, "nothing", "what is owed");
            Unless(e.At >= open.ExpiresAt, $"expired before {open.ExpiresAt:O}");
            return over with { Owes = new("escalation") };
        }

        foreach (var number in open.Steps.Where(n => over.StepAt(n).Ahead)) over = over.With(number, t => t with { State = "pending" });
        return s.Owes.Kind == "take_back" ? over : over with { Owes = new("leave") };
    }
}
