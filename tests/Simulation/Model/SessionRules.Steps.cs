using static Cavra.Actors.Simulation.Model.Objection;

namespace Cavra.Actors.Simulation.Model;

/// <summary>Rules for step commands, their results and retries.</summary>
internal static partial class SessionRules
{
    /// <summary>
    /// Marks an offered worker as ready. No event records readiness, so the model infers it from the session's next decision.
    /// </summary>
    private static ModelSession Holds(ModelSession s, ModelEvent e)
    {
        if (s.Placement.Kind != "offered" || s.Owes.Kind != "nothing" || s.State is not ("assigning_worker" or "rollback")) return s;
        var held = s with { Placement = new("held") { Worker = s.Placement.Worker, Assignment = s.Placement.Assignment } };
        if (s.State == "rollback") return held;
        var isDecision = e.Type is "policy.decided" or "approval.requested" or "approval.resolved" or "execution.step.skipped" or "execution.step.filled"
            || e.Text("reason") == "value_missing";
        Unless(isDecision, $"{e.Type} from a worker that was not ready");
        return held with { Owes = new("forward", Reason: "now") };
    }

    private static ModelSession Decided(ModelSession s, ModelEvent e)
    {
        if (e.Flag("is_rollback")) return RollbackDecided(s, e);
        s = Holds(s, e);

        // The retry backoff has elapsed.
        if (s is { State: "executing", Run: null, Owes.Kind: "nothing" }) s = s with { Owes = Debt.Forward };
        var debt = Pays(s, e, "forward");
        Unless(!s.PauseAsked, "a command where a pause was asked for");
        Unless(NextGate(s) is null, "a command before its approval");
        UnlessSame(e.Step, s.Next, "the step decided on");
        Unless(s.Next <= s.Steps.Length, "a command past the last step");
        Unless(!AsksNext(s), "a command in place of a question");
        Unless(!HasNoHost(s, s.Next), "a command for a host that has failed");
        var step = s.StepAt(s.Next);
        var facts = s.Plan.Steps[s.Next - 1];
        UnlessSame(e.Number("attempt"), step.Attempt, "the attempt decided on");
        if (facts.ShownBy is null) UnlessSame(e.Text("digest"), facts.Digest, "the digest decided on");
        else s = WithSeen(s, e);
        UnlessSame(e.Text("verdict"), facts.Verdict, "the verdict");
        if (facts.Verdict == "deny")
        {
            UnlessSame(e.Text("assignment_id"), null, "who gets a denied command");
            return Moves(s, e, "executing", null) with { Owes = new("denied", s.Next) };
        }

        Unless(s.Ready && s.Run is null, "a command without a worker that is ready");
        Unless(debt.Reason == "now" || s.WaitUntil is not null || !(step.NotBefore > e.At), $"run again before {step.NotBefore:O}");
        if (e.Text("assignment_id") is null) return Waits(s, e, facts);
        UnlessSame(e.Text("assignment_id"), s.Placement.Assignment, "who gets the command");
        UnlessSameList(e.Texts("approvals"), Behind(s, s.Next), "the approvals behind the command");
        var until = e.At + facts.Longest(facts.TimeoutSeconds) + ResultSlack;
        UnlessSame(e.Instant("result_by"), until, "result_by");
        var number = s.Next;
        var moved = Moves(s, e, "executing", null).With(number, t => t with { State = "running", Ran = true, NotBefore = null });
        return moved with
        {
            WaitUntil = null,
            Cursor = number,
            Run = new(s.Placement.Assignment!, number, step.Attempt, false, until),
            Owes = Debt.Nothing,
        };
    }

    /// <summary>Applies a policy decision whose command is not dispatched until its targets are free.</summary>
    private static ModelSession Waits(ModelSession s, ModelEvent e, StepFacts facts)
    {
        Unless(facts.HasTargets && !e.Texts("targets").IsEmpty, "a command that nobody gets, and that waits for nothing");
        UnlessSame(e.Instant("wait_until"), e.At + TargetWaitTimeout, "wait_until");
        return Moves(s, e, "executing", null) with { WaitUntil = e.At + TargetWaitTimeout, Owes = Debt.Nothing };
    }

    private static ModelRun RunOf(ModelSession s, ModelEvent e, bool isRollback)
    {
        var run = s.Run ?? throw new Objection($"{e.Type} while nothing runs");
        UnlessSame(run.IsRollback, isRollback, "a rollback's");
        UnlessSame(e.Step, run.Step, "the step that runs");
        UnlessSame(e.Number("attempt"), run.Attempt, "the attempt that runs");
        return run;
    }

    private static ModelSession Started(ModelSession s, ModelEvent e)
    {
        Pays(s, e, "nothing");
        var run = RunOf(s, e, isRollback: false);
        Unless(!run.Started, "started twice");
        var facts = s.Plan.Steps[run.Step - 1];
        return s with { Run = run with { Started = true, ResultBy = e.At + facts.Longest(facts.TimeoutSeconds) + ResultSlack } };
    }

    /// <summary>Applies a per-host status event. These events share their sequence numbers with the output.</summary>
    private static ModelSession Hosts(ModelSession s, ModelEvent e)
    {
        Pays(s, e, "nothing");
        var run = RunOf(s, e, e.Flag("is_rollback"));
        Unless(run.Started || run.IsRollback, "hosts before the start");
        UnlessSame(e.Number("stream_seq"), run.LastSeq + 1, "stream_seq");
        return s with { Run = run with { LastSeq = run.LastSeq + 1 } };
    }

    private static ModelSession Output(ModelSession s, ModelEvent e)
    {
        Pays(s, e, "nothing");
        var run = RunOf(s, e, e.Flag("is_rollback"));
        Unless(run.Started || run.IsRollback, "output before the start");
        UnlessSame(e.Number("stream_seq"), run.LastSeq + 1, "stream_seq");
        UnlessSame((long?)e.Number("offset"), run.Bytes, "offset");
        Unless(e.Text("chunk_type") is "stdout" or "stderr" or "status", $"chunk_type {e.Text("chunk_type")}");
        var bytes = e.Text("chunk_type") == "status" ? 0 : System.Text.Encoding.UTF8.GetByteCount(e.Text("data") ?? "");
        return s with { Run = run with { LastSeq = run.LastSeq + 1, Bytes = run.Bytes + bytes } };
    }

    private static ModelSession StepCompleted(ModelSession s, ModelEvent e)
    {
        if (s.Owes.Kind == "answered") return DoneByHand(s, e);
        Pays(s, e, "nothing");
        var run = RunOf(s, e, isRollback: false);
        Unless(run.Started, "completed before the start");
        UnlessSame(e.Text("outcome"), "succeeded", "outcome");
        Unless(
            e.Number("exit_code") is not { } code || code == s.Plan.Steps[run.Step - 1].ExpectedExitCode,
            "completed with another exit code than expected"
        );
        var done = Ends(s, e, run, "succeeded", null) with { Cursor = run.Step + 1 };
        return done with { Owes = run.StopFor is { } of ? AfterStop(done, of, lost: false) : Debt.Forward };
    }

    private static ModelSession StepFailed(ModelSession s, ModelEvent e)
    {
        var reason = e.Text("reason");
        var outcome = e.Text("outcome");
        if (s.Owes.Kind is "answered" or "unanswered") return NotDoneByHand(s, e);
        if (reason == "value_missing") return Unseen(s, e);
        if (s.Owes.Kind == "denied")
        {
            UnlessSame(e.Step, s.Owes.Step, "the denied step");
            UnlessSame(reason, "policy_denied", "reason");
            UnlessSame(outcome, "not_run", "outcome");
            return s.With(s.Owes.Step, t => t with { State = "failed", Reason = reason, Outcome = outcome }) with
            {
                Owes = new("failure", s.Owes.Step, "policy_denied"),
            };
        }

        var run = RunOf(s, e, isRollback: false);
        if (s.Owes.Kind == "unknown")
        {
            UnlessSame(outcome, "unknown", "the outcome of a lost run");
            UnlessSame(
                reason,
                s.Owes.Reason == "timed_out" ? "timeout"
                    : run.StopBy is not null && reason == "cancelled" ? "cancelled"
                    : "worker_lost",
                "the reason of a lost run"
            );
            var lost = Ends(s, e, run, "failed", reason);
            return lost with
            {
                Owes = run.StopFor is { } asked && s.Owes.HasStopped ? AfterStop(lost, asked, lost: true)
                    : run.StopBy is not null ? new("pause", Reason: s.Owes.Reason)
                    : AfterLoss(lost, run.Step, s.Owes.Reason!, s.Owes.HasStopped),
            };
        }

        Pays(s, e, "nothing", "leave");
        if (IsOpen(e))
        {
            Unless(reason is "timeout" or "cancelled" or "connection_lost", $"work that may go on elsewhere after {reason}");
            return Ends(s, e, run, "failed", reason) with { Owes = new("pause", Reason: "step_failed") };
        }

        if (outcome == "unknown")
        {
            UnlessSame(reason, "cancelled", "an outcome is unknown only of a lost or cancelled run; its reason");
            return Ends(s, e, run, "failed", reason) with { Owes = new("cancel") };
        }

        UnlessSame(s.Owes.Kind, "nothing", "what is owed");
        Unless(run.Started, "failed before the start");
        Unless(outcome is "failed" or "not_run", $"a step does not fail as {outcome}");
        Unless(reason is not null && reason != "rejected", $"a step that ran does not fail as {reason}");
        var failed = Ends(s, e, run, "failed", reason);
        if (s.PauseAsked && run.StopFor is null && reason == "cancelled") return failed with { Owes = new("held", run.Step) };
        return failed with
        {
            Owes = run.StopFor is { } of
                ? AfterStop(failed, of, lost: false)
                : new("failure", run.Step, reason == "policy_denied" ? "policy_denied" : "step_failed"),
        };
    }

    /// <summary>
    /// Returns whether the worker reported that its processes ended, with their duration, but not the outcome of the remote work that they
    /// started. A person must review such a step: it is not retried or rolled back automatically.
    /// </summary>
    public static bool IsOpen(ModelEvent e) => e.Text("outcome") == "unknown" && e.Number("execution_ms") is not null;

    private static ModelSession Ends(ModelSession s, ModelEvent e, ModelRun run, string state, string? reason)
    {
        var outcome = e.Text("outcome");
        Unless(!s.StepAt(run.Step).Results.Contains(run.Key), $"a second result of {run.Key}");
        return s.With(run.Step, t => t with
        {
            State = state,
            Reason = reason,
            Outcome = outcome,
            ExitCode = e.Number("exit_code"),
            Acted = outcome is null or "not_run" ? t.Acted : t.Acted.Add(run.Attempt),
            Unknown = outcome == "unknown" && !IsOpen(e) ? run.Key : null,
            Results = outcome == "unknown" && !IsOpen(e) ? t.Results : t.Results.Add(run.Key),
        }) with
        { Run = null };
    }

    private static ModelSession Retrying(ModelSession s, ModelEvent e)
    {
        var debt = Pays(s, e, "failure", "retry", "retrying", "held");
        var number = e.Step ?? 0;
        Unless(number >= 1 && number <= s.Steps.Length, "no such step is run again");
        var step = s.StepAt(number);
        var facts = s.Plan.Steps[number - 1];
        UnlessSame(e.Number("attempt"), step.Attempt + 1, "the new attempt");
        var automatic = debt.Kind == "failure";
        UnlessSame(e.Flag("automatic"), automatic, "automatic");
        var approval = facts.HumanForRetry && (automatic || step.Ran || step.Approval == "human") ? "human" : automatic ? "none" : "as_planned";
        // A paused step continues under its existing approval, provided that nothing runs a second time.
        if (debt.Kind == "held" && e.Text("approval") == "none" && (facts.Hosts > 0 || step.Outcome == "not_run")) approval = "none";
        UnlessSame(e.Text("approval"), approval, "how the retry is approved");
        DateTimeOffset? notBefore = null;
        if (automatic)
        {
            UnlessSame(number, debt.Step, "the step that is run again");
            Unless(step.AutomaticRetries < facts.MaxRetries, "run again more often than the runbook says");
            Unless(
                step.Reason is "exit_code" or "timeout" or "expectation_failed" or "credential_error" or "sandbox_error",
                $"run again by itself after {step.Reason}"
            );
            notBefore = e.At + TimeSpan.FromSeconds(facts.BackoffSeconds);
        }
        else
        {
            UnlessSame(number, debt.Kind == "held" ? debt.Step : Again(s).FirstOrDefault(), "the step that is run again");
        }

        UnlessSame(e.Instant("next_try_at"), notBefore, "next_try_at");
        var next = s.With(number, t => t with
        {
            State = "pending",
            Reason = null,
            Outcome = null,
            ExitCode = null,
            Attempt = t.Attempt + 1,
            Approval = approval,
            NotBefore = notBefore,
            AutomaticRetries = t.AutomaticRetries + (automatic ? 1 : 0),
            Unknown = null,
        }) with
        { Cursor = number };
        next = next with { Steps = [.. next.Steps.Select(t => t.Number > number && t.State == "skipped" ? t with { State = "pending" } : t)] };
        if (automatic || debt.Kind == "held") return next with { Owes = Debt.Forward };
        next = next with { Owes = new("retrying", number) { Group = debt.Group } };
        return Again(next).Any() ? next : next with { Owes = new("resume_retry", number) };
    }

    /// <summary>
    /// Returns the steps that a retry runs again, last first: the failed or rejected step at the cursor, and earlier steps that were rolled
    /// back.
    /// </summary>
    public static IEnumerable<int> Again(ModelSession s)
    {
        var last = Math.Min(s.Owes.Kind == "retrying" ? s.Owes.Step - 1 : s.Cursor, s.Steps.Length);
        // Run the preview again, because some of the previewed changes may have been applied.
        var shows = s.Owes.Kind == "retrying" ? s.Plan.Steps[s.Owes.Step - 1].ShownBy : null;
        var group = s.Owes.Kind is "retry" or "retrying" ? s.Owes.Group : GroupNear(s);
        var atEnd = s.Owes.Kind != "retrying" && s.Reason == "rejected" && s.Cursor > s.Steps.Length;
        for (var number = last; number >= 1; number--)
        {
            var state = s.StepAt(number).State;
            var isOfGroup = group is not null && s.Plan.Steps[number - 1].Group == group && state == "failed";
            var isFailed = number == last && s.Owes.Kind != "retrying" && (state == "failed" || atEnd);
            if (state != "rolled_back" && !isOfGroup && !isFailed && number != shows) continue;
            yield return number;
            shows = s.Plan.Steps[number - 1].ShownBy;
        }
    }
}
