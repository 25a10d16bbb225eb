using static Cavra.Actors.Simulation.Model.Objection;

namespace Cavra.Actors.Simulation.Model;

/// <summary>Rules for rollbacks: steps are rolled back in reverse order, each with its own policy decision.</summary>
internal static partial class SessionReferenceModel
{
    private static RequiredFollowUp CreateRollbackFollowUp(ModelRollback rollback) => new("take_back") { Rollback = rollback };

    /// <summary>Limits a rollback to the steps after the last irreversible change. It then ends in a pause.</summary>
    /// <param name="canPass">Whether an operator asked in a paused run, which passes a change that the rollback has reached.</param>
    private static RequiredFollowUp BeginRollback(ModelSession session, ModelRollback rollback, bool canPass = false)
    {
        var barrier = session.Steps.LastOrDefault(s => session.Plan.Steps[s.Number - 1].IsIrreversible && session.HasActed(s.Number))?.Number ?? 0;
        var allowed = rollback.Remaining.RemoveAll(number => number < barrier);
        if (allowed.Length == rollback.Remaining.Length || (canPass && allowed.IsEmpty))
            return CreateRollbackFollowUp(rollback);
        return allowed.IsEmpty ? new("pause", Reason: rollback.Cause) : CreateRollbackFollowUp(rollback with { Remaining = allowed, Then = "pause" });
    }

    /// <summary>
    /// Returns the follow-up after a step is stopped for a rollback: either roll back one step and pause, or roll back all steps.
    /// </summary>
    private static RequiredFollowUp GetFollowUpAfterStop(ModelSession session, int onlyStep, bool workerLost)
    {
        var targets = onlyStep > 0 ? session.CanRollBack(onlyStep) ? [onlyStep] : [] : session.GetStepsToRollBack();
        var reason = workerLost ? "worker_lost" : "rolled_back";
        var canPass = onlyStep > 0 || session.State == "paused";
        return targets.IsEmpty
            ? new("pause", Reason: workerLost ? "worker_lost" : null)
            : BeginRollback(session, new(targets, workerLost || onlyStep > 0 ? "pause" : "fail", reason), canPass);
    }

    /// <summary>
    /// Returns the follow-up to an attempt with an unknown outcome: a rollback, if one is defined and the attempt has stopped, and then
    /// always a pause.
    /// </summary>
    private static RequiredFollowUp GetFollowUpAfterLoss(ModelSession session, int step, string reason, bool hasStopped)
    {
        var facts = session.Plan.Steps[step - 1];
        var targets = facts.HasRollback || facts.OnFailure == "rollback" ? session.GetStepsToRollBack(step) : [];
        if (targets.IsEmpty || (facts.OnFailure == "pause" && session.Plan.Environment == "prod")) return new("pause", Reason: reason);
        return hasStopped ? BeginRollback(session, new(targets, "pause", reason)) : new("pause", Reason: reason) { AwaitsConfirmation = facts.IsLocal };
    }

    private static ModelSession ApplyRollbackDecision(ModelSession session, ModelEvent e)
    {
        // Either a worker became ready for a waiting rollback, or this decision precedes its rollback-started event.
        var waiting = session is { State: "rollback", FollowUp.Kind: "nothing", Rollback: not null };
        if (waiting) session = InferWorkerReady(session, e);
        else if (session.FollowUp.Kind == "failure") session = session with { FollowUp = GetFollowUpAfterFailure(session) };
        if (!waiting) RequireFollowUp(session, e, "take_back");
        var rollback = waiting ? session.Rollback! : session.FollowUp.Rollback!;
        Require(!rollback.Remaining.IsEmpty && session.Execution is null && session.HasReadyWorker, "a rollback's command without a worker that is ready");
        var number = rollback.Remaining[0];
        var facts = session.Plan.Steps[number - 1];
        Require(!facts.IsManual, "a command takes back what a person did");
        RequireEqual(e.Step, number, "the step taken back");
        RequireEqual(e.GetInt32("attempt"), session.GetStep(number).RollbackAttempt + 1, "the rollback's attempt");
        // A changed host can stop a rollback, but a requirement such as a freeze cannot.
        var isAllowed = facts.RollbackAllowed && !HasRule(e, "inventory.");
        RequireEqual(e.GetString("verdict") == "deny", !isAllowed, "a denied rollback");
        RequireEqual(e.GetString("digest"), facts.RollbackDigest ?? "", "the digest decided on");
        RequireEqual(e.GetString("to"), null, "where the decision moves to");
        if (!isAllowed) return session with { FollowUp = new("rollback_denied", number) { Rollback = waiting ? null : rollback } };
        RequireEqual(e.GetString("assignment_id"), session.Placement.Assignment, "who gets the command");
        var resultDeadline = e.At + facts.GetTotalTimeout(facts.RollbackTimeoutSeconds) + ResultSlack;
        RequireEqual(e.GetTimestamp("result_by"), resultDeadline, "result_by");
        var attempt = session.GetStep(number).RollbackAttempt + 1;
        return session.WithStep(number, t => t with { RollbackAttempt = attempt }) with
        {
            Execution = new(session.Placement.Assignment!, number, attempt, true, resultDeadline),
            FollowUp = waiting ? RequiredFollowUp.Nothing : new("rollback_start", number) { Rollback = rollback },
        };
    }

    private static ModelSession ApplyRollbackStarted(ModelSession session, ModelEvent e)
    {
        if (session.FollowUp.Kind == "failure") session = session with { FollowUp = GetFollowUpAfterFailure(session) };
        var followUp = RequireFollowUp(session, e, "take_back", "rollback_start", "rollback_denied");
        var rollback = followUp.Rollback ?? throw new Objection("a rollback starts a second time");
        var isManual = session.Plan.Steps[rollback.Remaining[0] - 1].IsManual;
        Require(followUp.Kind != "take_back" || !session.HasReadyWorker || isManual, "a rollback without a decision though a worker is ready");
        Require(session.OpenGate is null, "a rollback beside an open approval");
        RequireEqual(e.Step, rollback.Remaining[0], "the step taken back");
        RequireSequenceEqual(e.GetInt32Array("step_numbers"), rollback.Remaining, "the steps to be taken back");
        RequireEqual(e.GetString("then"), rollback.Then, "what follows the rollback");
        if (rollback.IsCauseAmbiguous && e.GetString("cause") == session.Reason) rollback = rollback with { Cause = session.Reason };
        RequireEqual(e.GetString("cause"), rollback.Cause, "the rollback's cause");
        rollback = rollback with { IsCauseAmbiguous = false };
        RequireEqual(
            e.GetInt32("attempt"),
            session.GetStep(rollback.Remaining[0]).RollbackAttempt + (followUp.Kind == "rollback_start" ? 0 : 1),
            "the rollback's attempt"
        );
        var moved = ApplyTransitionWithReason(session, e, "rollback", rollback.Cause) with { Rollback = rollback, IsPauseRequested = false, WaitUntil = null };
        return moved with
        {
            FollowUp = followUp.Kind switch
            {
                "take_back" when isManual => new("ask_back", rollback.Remaining[0]),
                "take_back" => RequiredFollowUp.WorkerSearch,
                "rollback_denied" => new("rollback_denied", rollback.Remaining[0]),
                _ => RequiredFollowUp.Nothing,
            },
        };
    }

    private static ModelSession ApplyRollbackCompleted(ModelSession session, ModelEvent e)
    {
        var rollback = session.Rollback ?? throw new Objection("a rollback ends that did not begin");
        if (session.FollowUp.Kind is "answered" or "unanswered") return ApplyManualRollbackCompleted(session, e);
        var number = rollback.Remaining.IsEmpty ? 0 : rollback.Remaining[0];
        RequireEqual(e.Step, number, "the step taken back");
        var (outcome, reason) = (e.GetString("outcome"), e.GetString("reason"));
        if (session.FollowUp.Kind == "rollback_denied")
        {
            RequireEqual(outcome, "not_run", "the outcome of a denied rollback");
            RequireEqual(reason, "policy_denied", "the reason of a denied rollback");
            RequireEqual(e.GetInt32("attempt"), session.GetStep(number).RollbackAttempt + 1, "the denied rollback's attempt");
            return session.WithStep(number, t => t with { RollbackAttempt = t.RollbackAttempt + 1 }) with
            {
                Rollback = rollback with { Remaining = rollback.Remaining.RemoveAt(0) },
                FollowUp = new("pause", Reason: "rollback_failed"),
            };
        }

        var execution = RequireCurrentExecution(session, e, isRollback: true);
        if (session.FollowUp.Kind != "unknown") RequireFollowUp(session, e, "nothing");
        Require(session.FollowUp.Kind != "unknown" || outcome == "unknown", "a lost rollback whose outcome is known");
        Require(
            session.FollowUp.Kind == "unknown" || outcome != "unknown" || reason == "cancelled" || IsRemoteOutcomeUnknown(e),
            "a rollback's outcome is unknown only when it was lost or cancelled"
        );
        Require(!session.GetStep(number).Results.Contains(execution.Key), $"a second result of {execution.Key}");
        var succeeded = outcome == "succeeded";
        Require(!succeeded || e.GetInt32("exit_code") is null or 0, "a rollback that succeeded with an exit code");
        var updated = session.WithStep(number, t => t with
        {
            State = succeeded ? "rolled_back" : t.State,
            AttemptsWithEffects = succeeded ? [] : t.AttemptsWithEffects,
            UnknownAttemptKey = outcome == "unknown" && !IsRemoteOutcomeUnknown(e) ? execution.Key : t.UnknownAttemptKey,
            Results = outcome == "unknown" && !IsRemoteOutcomeUnknown(e) ? t.Results : t.Results.Add(execution.Key),
        }) with
        { Execution = null, Rollback = rollback with { Remaining = rollback.Remaining.RemoveAt(0) } };
        if (session.FollowUp.Kind != "unknown" && outcome == "unknown" && !IsRemoteOutcomeUnknown(e)) return updated with { FollowUp = new("cancel") };
        if (!succeeded) return updated with { FollowUp = new("pause", Reason: "rollback_failed") };
        return updated with { FollowUp = GetFollowUpAfterRollbackStep(updated) };
    }

    private static RequiredFollowUp GetFollowUpAfterRollbackStep(ModelSession session) =>
        !session.Rollback!.Remaining.IsEmpty ? CreateRollbackFollowUp(session.Rollback)
        : session.Rollback.Then == "fail" ? new("fail", Reason: "rolled_back") : new("pause", Reason: session.Rollback.Cause);

    /// <summary>Returns the follow-up to a failed step that is not retried (contract details, "Session rules").</summary>
    private static RequiredFollowUp GetFollowUpAfterFailure(ModelSession session)
    {
        var (number, reason) = (session.FollowUp.Step, session.FollowUp.Reason);
        var facts = session.Plan.Steps[number - 1];
        if (!session.FollowUp.IsDeferred) RequireRetriesExhausted(session, number);
        var targets = facts.OnFailure == "rollback" ? session.GetStepsToRollBack(number) : [];
        if (!targets.IsEmpty) return BeginRollback(session, new(targets, "fail", reason));
        var isRollbackSkipped = facts is { HasRollback: true, IsManual: false }
            && session.GetStep(number) is { Outcome: "failed", AttemptsWithEffects.IsEmpty: true };
        var failsSession = facts.OnFailure == "fail" || (facts.OnFailure == "rollback" && (session.Plan.Environment == "dev" || isRollbackSkipped));
        return new(failsSession ? "fail" : "pause", Reason: reason);
    }
}
