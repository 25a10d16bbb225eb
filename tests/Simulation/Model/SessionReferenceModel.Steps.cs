using static Cavra.Actors.Simulation.Model.Objection;

namespace Cavra.Actors.Simulation.Model;

/// <summary>Rules for step commands, their results and retries.</summary>
internal static partial class SessionReferenceModel
{
    /// <summary>
    /// Marks an offered worker as ready. No event records readiness, so the model infers it from the session's next decision.
    /// </summary>
    private static ModelSession InferWorkerReady(ModelSession session, ModelEvent e)
    {
        if (session.Placement.Kind != "offered" || session.FollowUp.Kind != "nothing" || session.State is not ("assigning_worker" or "rollback")) return session;
        var held = session with { Placement = new("held") { Worker = session.Placement.Worker, Assignment = session.Placement.Assignment } };
        if (session.State == "rollback") return held;
        var isDecision = e.Type is "policy.decided" or "approval.requested" or "approval.resolved" or "execution.step.skipped" or "execution.step.filled"
            || e.GetString("reason") == "value_missing";
        Require(isDecision, $"{e.Type} from a worker that was not ready");
        return held with { FollowUp = new("forward", Reason: "now") };
    }

    private static ModelSession ApplyPolicyDecided(ModelSession session, ModelEvent e)
    {
        if (e.GetBoolean("is_rollback")) return ApplyRollbackDecision(session, e);
        if (IsNewLockHolder(session, e)) return ApplyNewLockHolder(session, e);

        // An open request is withdrawn if one of its steps has lost its target.
        if (session is { State: "waiting_for_approval", FollowUp.Kind: "leave" } && IsLateDenial(e) && HasRule(e, "inventory."))
            return ApplyLateDenial(session, e);
        session = InferWorkerReady(session, e);

        // The retry backoff has elapsed.
        if (session is { State: "executing", Execution: null, FollowUp.Kind: "nothing" }) session = session with { FollowUp = RequiredFollowUp.Forward };
        var followUp = RequireFollowUp(session, e, "forward");
        Require(!session.IsPauseRequested, "a command where a pause was asked for");
        if (IsLateDenial(e)) return ApplyLateDenial(session, e);
        Require(FindNextGate(session) is null, "a command before its approval");
        RequireEqual(e.Step, session.NextStep, "the step decided on");
        Require(session.NextStep <= session.Steps.Length, "a command past the last step");
        Require(!IsNextStepManual(session), "a command in place of a question");
        Require(!HaveAllHostsFailed(session, session.NextStep), "a command for a host that has failed");
        var step = session.GetStep(session.NextStep);
        var facts = session.Plan.Steps[session.NextStep - 1];
        RequireEqual(e.GetInt32("attempt"), step.Attempt, "the attempt decided on");
        if (facts.PreviewStep is null) RequireEqual(e.GetString("digest"), facts.Digest, "the digest decided on");
        else session = RecordPreviewDigest(session, e);
        RequireEqual(e.GetString("verdict"), facts.Verdict, "the verdict");
        if (facts.Verdict == "deny")
        {
            RequireEqual(e.GetString("assignment_id"), null, "who gets a denied command");
            return ApplyTransition(session, e, "executing", null) with { FollowUp = new("denied", session.NextStep) };
        }

        Require(session.HasReadyWorker && session.Execution is null, "a command without a worker that is ready");
        Require(followUp.Reason == "now" || session.WaitUntil is not null || !(step.NotBefore > e.At), $"run again before {step.NotBefore:O}");
        if (e.GetString("assignment_id") is null) return ApplyTargetWait(session, e, facts);
        RequireEqual(e.GetString("assignment_id"), session.Placement.Assignment, "who gets the command");
        RequireSequenceEqual(e.GetStringArray("approvals"), GetCitedApprovals(session, session.NextStep), "the approvals behind the command");
        var resultDeadline = e.At + facts.GetTotalTimeout(facts.TimeoutSeconds) + ResultSlack;
        RequireEqual(e.GetTimestamp("result_by"), resultDeadline, "result_by");
        var number = session.NextStep;
        var moved = ApplyTransition(session, e, "executing", null).WithStep(number, t => t with { State = "running", HasRun = true, NotBefore = null });
        return moved with
        {
            WaitUntil = null,
            Cursor = number,
            Execution = new(session.Placement.Assignment!, number, step.Attempt, false, resultDeadline),
            FollowUp = RequiredFollowUp.Nothing,
        };
    }

    /// <summary>Applies a policy decision whose command is not dispatched until its targets are free.</summary>
    private static ModelSession ApplyTargetWait(ModelSession session, ModelEvent e, ModelPlannedStep facts)
    {
        Require(facts.HasTargets && !e.GetStringArray("targets").IsEmpty, "a command that nobody gets, and that waits for nothing");
        RequireEqual(e.GetTimestamp("wait_until"), e.At + TargetWaitTimeout, "wait_until");
        return ApplyTransition(session, e, "executing", null) with { WaitUntil = e.At + TargetWaitTimeout, FollowUp = RequiredFollowUp.Nothing };
    }

    private static bool IsNewLockHolder(ModelSession session, ModelEvent e) =>
        session is { State: "queued" or "executing", WaitUntil: not null, FollowUp.Kind: "nothing" }
        && e.GetString("assignment_id") is null && (HasRule(e, "target.locked") || HasRule(e, "target.acquired"));

    /// <summary>A new holder changes neither the state nor the deadline of the wait.</summary>
    private static ModelSession ApplyNewLockHolder(ModelSession session, ModelEvent e)
    {
        RequireEqual(e.Step, session.NextStep, "the step that waits");
        if (session.State == "executing") RequireEqual(e.GetTimestamp("wait_until"), session.WaitUntil, "wait_until");
        return ApplyTransition(session, e, session.State, null);
    }

    private static ModelStepExecution RequireCurrentExecution(ModelSession session, ModelEvent e, bool isRollback)
    {
        var run = session.Execution ?? throw new Objection($"{e.Type} while nothing runs");
        RequireEqual(run.IsRollback, isRollback, "a rollback's");
        RequireEqual(e.Step, run.Step, "the step that runs");
        RequireEqual(e.GetInt32("attempt"), run.Attempt, "the attempt that runs");
        return run;
    }

    private static ModelSession ApplyStepStarted(ModelSession session, ModelEvent e)
    {
        RequireFollowUp(session, e, "nothing");
        var run = RequireCurrentExecution(session, e, isRollback: false);
        Require(!run.Started, "started twice");
        var facts = session.Plan.Steps[run.Step - 1];
        return session with { Execution = run with { Started = true, ResultBy = e.At + facts.GetTotalTimeout(facts.TimeoutSeconds) + ResultSlack } };
    }

    /// <summary>Applies a per-host status event. These events share their sequence numbers with the output.</summary>
    private static ModelSession ApplyStepHosts(ModelSession session, ModelEvent e)
    {
        RequireFollowUp(session, e, "nothing");
        var run = RequireCurrentExecution(session, e, e.GetBoolean("is_rollback"));
        Require(run.Started || run.IsRollback, "hosts before the start");
        RequireEqual(e.GetInt32("stream_seq"), run.LastSeq + 1, "stream_seq");
        return session with { Execution = run with { LastSeq = run.LastSeq + 1 } };
    }

    private static ModelSession ApplyStepOutput(ModelSession session, ModelEvent e)
    {
        RequireFollowUp(session, e, "nothing");
        var run = RequireCurrentExecution(session, e, e.GetBoolean("is_rollback"));
        Require(run.Started || run.IsRollback, "output before the start");
        RequireEqual(e.GetInt32("stream_seq"), run.LastSeq + 1, "stream_seq");
        RequireEqual((long?)e.GetInt32("offset"), run.Bytes, "offset");
        Require(e.GetString("chunk_type") is "stdout" or "stderr" or "status", $"chunk_type {e.GetString("chunk_type")}");
        var bytes = e.GetString("chunk_type") == "status" ? 0 : System.Text.Encoding.UTF8.GetByteCount(e.GetString("data") ?? "");
        return session with { Execution = run with { LastSeq = run.LastSeq + 1, Bytes = run.Bytes + bytes } };
    }

    private static ModelSession ApplyStepCompleted(ModelSession session, ModelEvent e)
    {
        if (session.FollowUp.Kind == "answered") return ApplyManualStepCompleted(session, e);
        RequireFollowUp(session, e, "nothing");
        var run = RequireCurrentExecution(session, e, isRollback: false);
        Require(run.Started, "completed before the start");
        RequireEqual(e.GetString("outcome"), "succeeded", "outcome");
        Require(
            e.GetInt32("exit_code") is not { } code || code == session.Plan.Steps[run.Step - 1].ExpectedExitCode,
            "completed with another exit code than expected"
        );
        var done = RecordAttemptResult(session, e, run, "succeeded", null) with { Cursor = run.Step + 1 };
        return done with
        {
            FollowUp = run.StopForRollbackStep is { } rollbackStep
            ? GetFollowUpAfterStop(done, rollbackStep, workerLost: false)
            : RequiredFollowUp.Forward
        };
    }

    private static ModelSession ApplyStepFailed(ModelSession session, ModelEvent e)
    {
        var reason = e.GetString("reason");
        var outcome = e.GetString("outcome");
        if (session.FollowUp.Kind is "answered" or "unanswered") return ApplyManualStepFailed(session, e);
        if (reason == "value_missing") return ApplyMissingPreview(session, e);
        if (session.FollowUp.Kind == "denied")
        {
            RequireEqual(e.Step, session.FollowUp.Step, "the denied step");
            RequireEqual(reason, "policy_denied", "reason");
            RequireEqual(outcome, "not_run", "outcome");
            return session.WithStep(session.FollowUp.Step, t => t with { State = "failed", Reason = reason, Outcome = outcome }) with
            {
                Cursor = session.FollowUp.Step,
                FollowUp = session.FollowUp.Reason == "late"
                    ? GetFollowUpAfterLateDenial(session, session.FollowUp.Step)
                    : new("failure", session.FollowUp.Step, "policy_denied"),
            };
        }

        var run = RequireCurrentExecution(session, e, isRollback: false);
        if (session.FollowUp.Kind == "unknown")
        {
            RequireEqual(outcome, "unknown", "the outcome of a lost run");
            RequireEqual(
                reason,
                session.FollowUp.Reason == "timed_out" ? "timeout"
                    : run.StopBy is not null && reason == "cancelled" ? "cancelled"
                    : "worker_lost",
                "the reason of a lost run"
            );
            var lost = RecordAttemptResult(session, e, run, "failed", reason);
            return lost with
            {
                FollowUp = run.StopForRollbackStep is { } requestedStep && session.FollowUp.HasStopped
                    ? GetFollowUpAfterStop(lost, requestedStep, workerLost: true)
                    : run.StopBy is not null ? new("pause", Reason: session.FollowUp.Reason)
                    : GetFollowUpAfterLoss(lost, run.Step, session.FollowUp.Reason!, session.FollowUp.HasStopped),
            };
        }

        RequireFollowUp(session, e, "nothing", "leave");
        if (IsRemoteOutcomeUnknown(e))
        {
            Require(reason is "timeout" or "cancelled" or "connection_lost", $"work that may go on elsewhere after {reason}");
            // A command that was killed for a pause runs again on resume, whatever its outcome.
            if (reason == "cancelled" && run is { StopBy: not null, StopForRollbackStep: null })
                return RecordAttemptResult(session, e, run, "failed", reason) with { FollowUp = new("held", run.Step) };
            return RecordAttemptResult(session, e, run, "failed", reason) with { FollowUp = new("pause", Reason: "step_failed") };
        }

        if (outcome == "unknown")
        {
            RequireEqual(reason, "cancelled", "an outcome is unknown only of a lost or cancelled run; its reason");
            return RecordAttemptResult(session, e, run, "failed", reason) with { FollowUp = new("cancel") };
        }

        RequireEqual(session.FollowUp.Kind, "nothing", "what is owed");
        Require(run.Started, "failed before the start");
        Require(outcome is "failed" or "not_run", $"a step does not fail as {outcome}");
        Require(reason is not null && reason != "rejected", $"a step that ran does not fail as {reason}");
        var failed = RecordAttemptResult(session, e, run, "failed", reason);
        if (session.IsPauseRequested && run.StopForRollbackStep is null && reason == "cancelled") return failed with { FollowUp = new("held", run.Step) };
        return failed with
        {
            FollowUp = run.StopForRollbackStep is { } rollbackStep
                ? GetFollowUpAfterStop(failed, rollbackStep, workerLost: false)
                : new("failure", run.Step, reason == "policy_denied" ? "policy_denied" : "step_failed"),
        };
    }

    /// <summary>
    /// Returns whether the worker reported that its processes ended, with their duration, but not the outcome of the remote work that they
    /// started. A person must review such a step: it is not retried or rolled back automatically.
    /// </summary>
    public static bool IsRemoteOutcomeUnknown(ModelEvent e) => e.GetString("outcome") == "unknown" && e.GetInt32("execution_ms") is not null;

    private static ModelSession RecordAttemptResult(ModelSession session, ModelEvent e, ModelStepExecution run, string state, string? reason)
    {
        var outcome = e.GetString("outcome");
        var isUnchanged = outcome is null or "not_run" || e.GetBoolean("is_unchanged");
        Require(!session.GetStep(run.Step).Results.Contains(run.Key), $"a second result of {run.Key}");
        return session.WithStep(run.Step, t => t with
        {
            State = state,
            Reason = reason,
            Outcome = outcome,
            ExitCode = e.GetInt32("exit_code"),
            AttemptsWithEffects = isUnchanged ? t.AttemptsWithEffects : t.AttemptsWithEffects.Add(run.Attempt),
            UnknownAttemptKey = outcome == "unknown" && !IsRemoteOutcomeUnknown(e) ? run.Key : null,
            Results = outcome == "unknown" && !IsRemoteOutcomeUnknown(e) ? t.Results : t.Results.Add(run.Key),
        }) with
        { Execution = null };
    }

    private static ModelSession ApplyStepRetrying(ModelSession session, ModelEvent e)
    {
        var followUp = RequireFollowUp(session, e, "failure", "retry", "retrying", "held");
        var number = e.Step ?? 0;
        Require(number >= 1 && number <= session.Steps.Length, "no such step is run again");
        var step = session.GetStep(number);
        var facts = session.Plan.Steps[number - 1];
        RequireEqual(e.GetInt32("attempt"), step.Attempt + 1, "the new attempt");
        var automatic = followUp.Kind == "failure";
        RequireEqual(e.GetBoolean("automatic"), automatic, "automatic");
        var approval = facts.RetryRequiresApproval && (automatic || step.HasRun || step.Approval == "human") ? "human" : automatic ? "none" : "as_planned";
        // A paused step continues under its existing approval, provided that nothing runs a second time.
        if (followUp.Kind == "held" && e.GetString("approval") == "none" && (facts.HostCount > 0 || step.Outcome == "not_run")) approval = "none";
        RequireEqual(e.GetString("approval"), approval, "how the retry is approved");
        DateTimeOffset? notBefore = null;
        if (automatic)
        {
            RequireEqual(number, followUp.Step, "the step that is run again");
            Require(step.AutomaticRetries < facts.MaxRetries, "run again more often than the runbook says");
            Require(
                step.Reason is "exit_code" or "timeout" or "expectation_failed" or "credential_error" or "sandbox_error",
                $"run again by itself after {step.Reason}"
            );
            notBefore = e.At + TimeSpan.FromSeconds(facts.BackoffSeconds);
        }
        else
        {
            RequireEqual(number, followUp.Kind == "held" ? followUp.Step : GetStepsToRetry(session).FirstOrDefault(), "the step that is run again");
        }

        RequireEqual(e.GetTimestamp("next_try_at"), notBefore, "next_try_at");
        var next = session.WithStep(number, t => t with
        {
            State = "pending",
            Reason = null,
            Outcome = null,
            ExitCode = null,
            Attempt = t.Attempt + 1,
            Approval = approval,
            NotBefore = notBefore,
            AutomaticRetries = t.AutomaticRetries + (automatic ? 1 : 0),
            UnknownAttemptKey = null,
        }) with
        { Cursor = number };
        next = next with { Steps = [.. next.Steps.Select(t => t.Number > number && t.State == "skipped" ? t with { State = "pending" } : t)] };
        if (automatic || followUp.Kind == "held") return next with { FollowUp = RequiredFollowUp.Forward };
        next = next with { FollowUp = new("retrying", number) { Group = followUp.Group } };
        return GetStepsToRetry(next).Any() ? next : next with { FollowUp = new("resume_retry", number) };
    }

    /// <summary>
    /// Returns the steps that a retry runs again, last first: the failed or rejected step at the cursor, and earlier steps that were rolled
    /// back.
    /// </summary>
    public static IEnumerable<int> GetStepsToRetry(ModelSession session)
    {
        var last = Math.Min(session.FollowUp.Kind == "retrying" ? session.FollowUp.Step - 1 : session.Cursor, session.Steps.Length);
        // Run the preview again, because some of the previewed changes may have been applied.
        var previewStep = session.FollowUp.Kind == "retrying" ? session.Plan.Steps[session.FollowUp.Step - 1].PreviewStep : null;
        var group = session.FollowUp.Kind is "retry" or "retrying" ? session.FollowUp.Group : FindCurrentOrPreviousGroup(session);
        var atEnd = session.FollowUp.Kind != "retrying" && session.Reason == "rejected" && session.Cursor > session.Steps.Length;
        for (var number = last; number >= 1; number--)
        {
            var state = session.GetStep(number).State;
            var failedInGroup = group is not null && session.Plan.Steps[number - 1].Group == group && state == "failed";
            var isFailed = number == last && session.FollowUp.Kind != "retrying" && (state == "failed" || atEnd);
            if (state != "rolled_back" && !failedInGroup && !isFailed && number != previewStep) continue;
            yield return number;
            previewStep = session.Plan.Steps[number - 1].PreviewStep;
        }
    }
}
