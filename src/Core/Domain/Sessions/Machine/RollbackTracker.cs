using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.StepChecks;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Keeps a run's <see cref="Session.Rollback"/>, and dispatches its commands in order.</summary>
internal sealed class RollbackTracker(SessionTurn turn)
{
    /// <summary>Starts a rollback. If a worker is ready, the first rollback command is dispatched in the same turn.</summary>
    /// <param name="passesBarrier">Whether an operator has chosen to go past the irreversible changes.</param>
    public Continuation Start(
        ImmutableArray<int> steps, AfterRollback then, SessionReason? cause, string? acceptedConflictId = null,
        bool passesBarrier = false, ImmutableArray<KeptChanges>? kept = null)
    {
        turn.Approvals.VoidOpen();
        if (turn.Takeovers.TryPauseWithoutLocks(cause)) return Continuation.Wait;
        if (!passesBarrier && RollbackBarrier.Find(turn.Session, steps) is { } barrier)
        {
            steps = barrier.Allowed;
            then = AfterRollback.Pause;
            cause = cause is null or SessionReason.RollbackFailed ? SessionReason.RolledBack : cause;
        }

        return Advance(new(steps, then, cause) { AcceptedConflictId = acceptedConflictId, Kept = kept ?? [] });
    }

    /// <summary>Starts the rollback that an operator requested, now that no command is running.</summary>
    public Continuation StartRequested(int? onlyStep, bool workerLost, string? acceptedConflictId = null)
    {
        var session = turn.Session;
        if (session.Cleanup is not null)
            return turn.Cleanups.ContinueAfterStop(workerLost);

        var rollbackSteps = onlyStep switch
        {
            null => RollbackStepSelector.SelectAllSteps(session),
            { } number when RollbackStepSelector.CanRollBack(session, number) => [number],
            _ => [],
        };
        var then = workerLost || onlyStep is not null ? AfterRollback.Pause : AfterRollback.Fail;
        var cause = workerLost ? SessionReason.WorkerLost : SessionReason.RolledBack;
        var passesBarrier = onlyStep is not null || IsPausedAtBarrier(session);
        if (!rollbackSteps.IsEmpty)
            return Start(rollbackSteps, then, cause, acceptedConflictId, passesBarrier);
        var detail = workerLost
            ? "the worker was lost; no rollback is defined for the steps that may have run"
            : "stopped; no rollback is defined for the steps that ran";
        turn.EmitStop(SessionState.Paused, workerLost ? SessionReason.WorkerLost : null, detail);
        return Continuation.Wait;
    }

    /// <summary>Starts a rollback that no operator has requested, without the changes that only a person may reverse.</summary>
    public Continuation StartUnrequested(int failedStep, ImmutableArray<int> steps, AfterRollback then, SessionReason? cause)
    {
        var kept = HealthRules.ListKept(turn.Session, failedStep);
        var releases = ReleaseRules.ListReached(turn.Session, failedStep);
        var remaining = ReleaseRules.RemoveKept(turn.Session.Plan, HealthRules.RemoveKept(turn.Session, steps, kept), releases);
        if ((kept.IsEmpty && releases.Count == 0) || !remaining.IsEmpty)
            return Start(remaining, then, cause, kept: kept);

        var staying = HealthRules.FormatKept(kept) + ReleaseRules.FormatKept(turn.Session, releases);
        var detail = RunOutage.AddToDetail(turn.Session, RollbackSummaryFormatter.FormatFailure(turn.Session) + staying);
        var fails = then == AfterRollback.Fail && !UnattendedRunRules.HasUnknownOutcome(turn.Session);
        return turn.Cleanups.StopRun(fails ? SessionState.Failed : SessionState.Paused, cause, detail);
    }

    /// <summary>Returns whether the operator is shown what a further rollback would remove.</summary>
    public static bool IsPausedAtBarrier(Session session) =>
        session.State == SessionState.Paused && RollbackBarrier.Find(session) is { IsReached: true };

    private Continuation Advance(RollbackProgress progress)
    {
        if (progress.Remaining.IsEmpty)
            return End(progress);

        var number = progress.Remaining[0];
        var question = turn.Session.Plan.Steps[number - 1].Rollback!.Ask;
        var ready = question is null && turn.Session.Placement.Ready;
        var allowed = ready && TryDispatchRollback(number);
        turn.EmitEvent(new RollbackStarted
        {
            Step = number,
            To = SessionState.Rollback,
            Reason = progress.Cause,
            Attempt = turn.Session.Steps[number - 1].RollbackAttempt + (allowed ? 0 : 1),
            StepNumbers = progress.Remaining,
            Then = progress.Then,
            Cause = progress.Cause,
            AcceptedConflictId = progress.AcceptedConflictId,
            Kept = progress.Kept.IsEmpty ? default : progress.Kept,
        });
        if (question is not null) PauseForManualRollback(number, question);
        else if (!ready) turn.Placement.QueueForWorker();
        else if (!allowed) DenyRollback(number);
        return Continuation.Wait;
    }

    /// <summary>Runs the cleanups if the rollback fails the run, or has stopped at an irreversible change.</summary>
    private Continuation End(RollbackProgress progress)
    {
        if (progress.Then == AfterRollback.Fail)
            return turn.Cleanups.StopRun(SessionState.Failed, SessionReason.RolledBack, RollbackSummaryFormatter.FormatSummary(turn));
        if (progress.Cause != SessionReason.WorkerLost && RollbackBarrier.Find(turn.Session) is { IsReached: true })
            return turn.Cleanups.StopRun(SessionState.Paused, progress.Cause, RollbackSummaryFormatter.FormatPause(turn));
        turn.EmitStop(SessionState.Paused, progress.Cause, RollbackSummaryFormatter.FormatPause(turn));
        return Continuation.Wait;
    }

    /// <summary>
    /// Pauses until a person rolls back a manual step. The pause has a reason, which distinguishes it from a question of the next step.
    /// </summary>
    private void PauseForManualRollback(int number, StepQuestion question) => turn.EmitEvent(new SessionPaused
    {
        Step = number,
        To = SessionState.Paused,
        Reason = turn.Session.Rollback!.Cause ?? SessionReason.RolledBack,
        IsRollback = true,
        Detail = $"the rollback of {turn.Session.Labels.MentionWithName(number)} needs an answer{QuestionTracker.FormatRespondent(question)}",
    });

    /// <summary>Completes a manual rollback. A non-null <paramref name="reason"/> means that the step was not rolled back.</summary>
    public Continuation CompleteManual(int number, StepReason? reason, string detail)
    {
        var progress = turn.Session.Rollback!;
        turn.EmitEvent(new RollbackCompleted
        {
            Step = number,
            Attempt = turn.Session.Steps[number - 1].RollbackAttempt + 1,
            Outcome = reason is null ? StepOutcome.Succeeded : StepOutcome.NotRun,
            Reason = reason,
            Detail = detail,
        });
        if (reason is null)
            return Advance(progress with { Remaining = turn.Session.Rollback!.Remaining });
        var pauseDetail = $"{turn.Session.Labels.Mention(number)} was not rolled back: {detail}";
        turn.EmitStop(SessionState.Paused, SessionReason.RollbackFailed, pauseDetail);
        return Continuation.Wait;
    }

    /// <summary>Dispatches the pending rollback command after a worker becomes ready.</summary>
    public void ResumeOnWorker()
    {
        var number = turn.Session.Rollback!.Remaining[0];
        if (!TryDispatchRollback(number)) DenyRollback(number);
    }

    /// <summary>
    /// Records the policy decision for a rollback command and dispatches it if allowed. A rollback without a decision is denied.
    /// </summary>
    private bool TryDispatchRollback(int number)
    {
        var session = turn.Session;
        var step = session.Plan.Steps[number - 1];
        var decision = FindLateRollbackDenial(number) ?? step.RollbackDecision;
        var allowed = decision is { Verdict: not Verdict.Deny } && step.RollbackDigest is not null;
        turn.EmitEvent(new PolicyDecided
        {
            Step = number,
            Verdict = allowed ? decision!.Verdict : Verdict.Deny,
            Rules = decision?.Rules ?? [],
            Revision = decision?.Revision ?? session.Plan.PolicyRevision,
            Digest = step.RollbackDigest ?? "",
            Attempt = session.Steps[number - 1].RollbackAttempt + 1,
            IsRollback = true,
            AssignmentId = allowed ? session.Placement.Assignment : null,
            ResultBy = allowed
                ? turn.Now + StepTimeoutCalculator.GetMaxDuration(step, isRollback: true) + turn.Options.ResultGracePeriod
                : null,
            ScriptFormat = allowed ? ScriptFormatRules.GetFormat(step) : null,
        });
        return allowed;
    }

    /// <summary>Returns a denial for a rollback that the plan allows, if the policy or inventory has changed or an output is missing.</summary>
    private PolicyDecision? FindLateRollbackDenial(int number)
    {
        var step = turn.Session.Plan.Steps[number - 1];
        if (step.RollbackDecision is { } decision && ShellStateFold.ValidateRollbackState(turn.Session, step) is { } problem)
            return decision with { Verdict = Verdict.Deny, Reason = problem };
        return StepDataFold.FindMissingRollbackOutput(turn.Session, step) is { } missing && step.RollbackDecision is { } planned
            ? planned with { Verdict = Verdict.Deny, Reason = $"the rollback requires {missing}, which the step did not produce" }
            : StepCheckRequestFactory.Create(turn.Session, turn.DecisionContext) is { } request ? StepChecker.CheckRollback(request, number)
            : null;
    }

    private void DenyRollback(int number)
    {
        turn.EmitEvent(
            new RollbackCompleted
            {
                Step = number,
                Attempt = turn.Session.Steps[number - 1].RollbackAttempt + 1,
                Outcome = StepOutcome.NotRun,
                Reason = StepReason.PolicyDenied,
                Detail = (FindLateRollbackDenial(number) ?? turn.Session.Plan.Steps[number - 1].RollbackDecision)?.Reason
                    ?? "this rollback has not been evaluated against the policy",
            }
        );
        turn.EmitEvent(
            new SessionPaused
            {
                To = SessionState.Paused,
                Reason = SessionReason.RollbackFailed,
                Detail = $"policy denied the rollback of {turn.Session.Labels.Mention(number)}. {((RollbackCompleted)turn.Events[^1]).Detail}",
            }
        );
    }

    public Continuation HandleResult(StepResultFrame frame, StepExecutionVerdict verdict)
    {
        var number = frame.StepNumber;
        var progress = turn.Session.Rollback!;
        var execution = turn.Session.Run!;
        turn.EmitEvent(
            new RollbackCompleted
            {
                Step = number,
                ExitCode = frame.ExitCode,
                ExecutionMs = frame.ExecutionMs,
                Attempt = frame.Attempt,
                Outcome = verdict.Outcome,
                Reason = verdict.Reason,
                CredentialIds = frame.CredentialIds.IsDefaultOrEmpty ? null : frame.CredentialIds,
                Truncated = frame.Truncated,
                Redactions = frame.Redactions,
                Detail = frame.Detail,
                ConflictId = RollbackConflictRules.ReadId(turn.Session, frame),
                HasCheckPassed = frame.HasCheckPassed,
            }
        );
        if (turn.Stops.TryFinishCancellation(execution))
            return Continuation.Wait;
        if (verdict.Outcome == StepOutcome.Succeeded)
            return Advance(progress with { Remaining = turn.Session.Rollback!.Remaining });
        var detail = verdict.Outcome == StepOutcome.Unknown
            ? WorkerLossMessages.FormatUnknownRollbackOutcome(turn.Session.Labels.Mention(number))
            : $"the rollback of {turn.Session.Labels.Mention(number)} failed{FormatAutomaticRollbackFailure(turn.Session, frame)}";
        turn.EmitStop(SessionState.Paused, SessionReason.RollbackFailed, detail);
        return Continuation.Wait;
    }

    /// <summary>An automatic rollback has no command whose exit code explains the failure, so the pause states the worker's reason.</summary>
    private static string FormatAutomaticRollbackFailure(Session session, StepResultFrame frame) =>
        session.Plan.Steps[frame.StepNumber - 1].Rollback is { Automatic: true } && frame.Detail is { } reason
            ? $": {reason}. For details, run 'cavra run logs {session.Id} --step {frame.StepNumber}'"
            : "";
}
