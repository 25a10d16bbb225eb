using static Cavra.Actors.Simulation.Model.Objection;

namespace Cavra.Actors.Simulation.Model;

/// <summary>Rules for rollbacks: steps are rolled back in reverse order, each with its own policy decision.</summary>
internal static partial class SessionRules
{
    private static Debt TakeBack(ModelRollback rollback) => new("take_back") { Rollback = rollback };

    /// <summary>
    /// Returns the follow-up after a step is stopped for a rollback: either roll back one step and pause, or roll back all steps.
    /// </summary>
    private static Debt AfterStop(ModelSession s, int only, bool lost)
    {
        var targets = only > 0 ? s.CanTakeBack(only) ? [only] : [] : s.ToTakeBack();
        var reason = lost ? "worker_lost" : "rolled_back";
        return targets.IsEmpty
            ? new("pause", Reason: lost ? "worker_lost" : null)
            : TakeBack(new(targets, lost || only > 0 ? "pause" : "fail", reason));
    }

    /// <summary>
    /// Returns the follow-up to an attempt with an unknown outcome: a rollback, if one is defined and the attempt has stopped, and then
    /// always a pause.
    /// </summary>
    private static Debt AfterLoss(ModelSession s, int step, string reason, bool hasStopped)
    {
        var facts = s.Plan.Steps[step - 1];
        var targets = facts.HasRollback || facts.OnFailure == "rollback" ? s.ToTakeBack(step) : [];
        if (targets.IsEmpty) return new("pause", Reason: reason);
        return hasStopped ? TakeBack(new(targets, "pause", reason)) : new("pause", Reason: reason) { AwaitsConfirmation = facts.IsLocal };
    }

    private static ModelSession RollbackDecided(ModelSession s, ModelEvent e)
    {
        // Either a worker became ready for a waiting rollback, or this decision precedes its rollback-started event.
        var waiting = s is { State: "rollback", Owes.Kind: "nothing", Rollback: not null };
        if (waiting) s = Holds(s, e);
        else if (s.Owes.Kind == "failure") s = s with { Owes = OwedByFailure(s) };
        if (!waiting) Pays(s, e, "take_back");
        var rollback = waiting ? s.Rollback! : s.Owes.Rollback!;
        Unless(!rollback.Remaining.IsEmpty && s.Run is null && s.Ready, "a rollback's command without a worker that is ready");
        var number = rollback.Remaining[0];
        var facts = s.Plan.Steps[number - 1];
        Unless(!facts.IsAsked, "a command takes back what a person did");
        UnlessSame(e.Step, number, "the step taken back");
        UnlessSame(e.Number("attempt"), s.StepAt(number).RollbackAttempt + 1, "the rollback's attempt");
        UnlessSame(e.Text("verdict") == "deny", !facts.RollbackAllowed, "a denied rollback");
        UnlessSame(e.Text("digest"), facts.RollbackDigest ?? "", "the digest decided on");
        UnlessSame(e.Text("to"), null, "where the decision moves to");
        if (!facts.RollbackAllowed) return s with { Owes = new("rollback_denied", number) { Rollback = waiting ? null : rollback } };
        UnlessSame(e.Text("assignment_id"), s.Placement.Assignment, "who gets the command");
        var until = e.At + facts.Longest(facts.RollbackTimeoutSeconds) + ResultSlack;
        UnlessSame(e.Instant("result_by"), until, "result_by");
        var attempt = s.StepAt(number).RollbackAttempt + 1;
        return s.With(number, t => t with { RollbackAttempt = attempt }) with
        {
            Run = new(s.Placement.Assignment!, number, attempt, true, until),
            Owes = waiting ? Debt.Nothing : new("rollback_start", number) { Rollback = rollback },
        };
    }

    private static ModelSession RollbackStarted(ModelSession s, ModelEvent e)
    {
        if (s.Owes.Kind == "failure") s = s with { Owes = OwedByFailure(s) };
        var debt = Pays(s, e, "take_back", "rollback_start", "rollback_denied");
        var rollback = debt.Rollback ?? throw new Objection("a rollback starts a second time");
        var isAsked = s.Plan.Steps[rollback.Remaining[0] - 1].IsAsked;
        Unless(debt.Kind != "take_back" || !s.Ready || isAsked, "a rollback without a decision though a worker is ready");
        Unless(s.Open is null, "a rollback beside an open approval");
        UnlessSame(e.Step, rollback.Remaining[0], "the step taken back");
        UnlessSameList(e.Numbers("step_numbers"), rollback.Remaining, "the steps to be taken back");
        UnlessSame(e.Text("then"), rollback.Then, "what follows the rollback");
        if (rollback.CauseOpen && e.Text("cause") == s.Reason) rollback = rollback with { Cause = s.Reason };
        UnlessSame(e.Text("cause"), rollback.Cause, "the rollback's cause");
        rollback = rollback with { CauseOpen = false };
        UnlessSame(
            e.Number("attempt"),
            s.StepAt(rollback.Remaining[0]).RollbackAttempt + (debt.Kind == "rollback_start" ? 0 : 1),
            "the rollback's attempt"
        );
        var moved = MovesBecause(s, e, "rollback", rollback.Cause) with { Rollback = rollback, PauseAsked = false, WaitUntil = null };
        return moved with
        {
            Owes = debt.Kind switch
            {
                "take_back" when isAsked => new("ask_back", rollback.Remaining[0]),
                "take_back" => Debt.Search,
                "rollback_denied" => new("rollback_denied", rollback.Remaining[0]),
                _ => Debt.Nothing,
            },
        };
    }

    private static ModelSession RollbackCompleted(ModelSession s, ModelEvent e)
    {
        var rollback = s.Rollback ?? throw new Objection("a rollback ends that did not begin");
        if (s.Owes.Kind is "answered" or "unanswered") return TakenBackByHand(s, e);
        var number = rollback.Remaining.IsEmpty ? 0 : rollback.Remaining[0];
        UnlessSame(e.Step, number, "the step taken back");
        var (outcome, reason) = (e.Text("outcome"), e.Text("reason"));
        if (s.Owes.Kind == "rollback_denied")
        {
            UnlessSame(outcome, "not_run", "the outcome of a denied rollback");
            UnlessSame(reason, "policy_denied", "the reason of a denied rollback");
            UnlessSame(e.Number("attempt"), s.StepAt(number).RollbackAttempt + 1, "the denied rollback's attempt");
            return s.With(number, t => t with { RollbackAttempt = t.RollbackAttempt + 1 }) with
            {
                Rollback = rollback with { Remaining = rollback.Remaining.RemoveAt(0) },
                Owes = new("pause", Reason: "rollback_failed"),
            };
        }

        var run = RunOf(s, e, isRollback: true);
        if (s.Owes.Kind != "unknown") Pays(s, e, "nothing");
        Unless(s.Owes.Kind != "unknown" || outcome == "unknown", "a lost rollback whose outcome is known");
        Unless(
            s.Owes.Kind == "unknown" || outcome != "unknown" || reason == "cancelled" || IsOpen(e),
            "a rollback's outcome is unknown only when it was lost or cancelled"
        );
        Unless(!s.StepAt(number).Results.Contains(run.Key), $"a second result of {run.Key}");
        var well = outcome == "succeeded";
        Unless(!well || e.Number("exit_code") is null or 0, "a rollback that succeeded with an exit code");
        var over = s.With(number, t => t with
        {
            State = well ? "rolled_back" : t.State,
            Acted = well ? [] : t.Acted,
            Unknown = outcome == "unknown" && !IsOpen(e) ? run.Key : t.Unknown,
            Results = outcome == "unknown" && !IsOpen(e) ? t.Results : t.Results.Add(run.Key),
        }) with
        { Run = null, Rollback = rollback with { Remaining = rollback.Remaining.RemoveAt(0) } };
        if (s.Owes.Kind != "unknown" && outcome == "unknown" && !IsOpen(e)) return over with { Owes = new("cancel") };
        if (!well) return over with { Owes = new("pause", Reason: "rollback_failed") };
        return over with { Owes = AfterOneBack(over) };
    }

    private static Debt AfterOneBack(ModelSession s) => !s.Rollback!.Remaining.IsEmpty ? TakeBack(s.Rollback)
        : s.Rollback.Then == "fail" ? new("fail", Reason: "rolled_back") : new("pause", Reason: s.Rollback.Cause);

    /// <summary>Returns the follow-up to a failed step that is not retried (contract details, "Session rules").</summary>
    private static Debt OwedByFailure(ModelSession s)
    {
        var (number, reason) = (s.Owes.Step, s.Owes.Reason);
        var facts = s.Plan.Steps[number - 1];
        if (!s.Owes.IsLate) HasNoRetryLeft(s, number);
        var targets = facts.OnFailure == "rollback" ? s.ToTakeBack(number) : [];
        if (!targets.IsEmpty) return TakeBack(new(targets, "fail", reason));
        var ends = facts.OnFailure == "fail" || (facts.OnFailure == "rollback" && s.Plan.Environment == "dev");
        return new(ends ? "fail" : "pause", Reason: reason);
    }
}
