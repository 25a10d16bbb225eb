using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Loops;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.StepChecks;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Clouds.Terraform;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Keeps a step's automatic retries, and then applies its <c>on_failure</c> setting.</summary>
internal sealed class FailureHandler(SessionTurn turn)
{
    /// <summary>Retries the step if the runbook allows it; otherwise applies the step's <c>on_failure</c> setting.</summary>
    public Continuation HandleStepFailure(int number, SessionReason reason)
    {
        var session = turn.Session;
        var step = session.Plan.Steps[number - 1];
        var progress = session.Steps[number - 1];
        if (GuardRules.HasIntervened(progress))
            return ApplyPolicy(step, reason);

        if (CanRetryAutomatically(session, step, progress.Reason))
        {
            turn.EmitEvent(new StepRetrying
            {
                Step = number,
                Attempt = progress.Attempt + 1,
                Reason = progress.Reason,
                Approval = ApprovalGateEvaluator.RequiresApprovalOnRetry(step) ? RetryGate.Human : RetryGate.None,
                Automatic = true,
                NextTryAt = turn.Now + TimeSpan.FromSeconds(step.RetryBackoffSeconds),
            });
            return Continuation.Advance;
        }

        return HandleFinalFailure(step, reason);
    }

    public static bool CanRetryAutomatically(Session session, PlannedStep step, StepReason? reason) =>
        session.Steps[step.Number - 1].AutomaticRetries < step.MaxRetries && IsRetryable(reason)
        && !UnattendedRunRules.ShouldSkipRetry(session, step);

    public Continuation HandleFinalFailure(PlannedStep step, SessionReason reason)
    {
        var (session, progress) = (turn.Session, turn.Session.Steps[step.Number - 1]);
        // The next line of a shell can test only an exit code.
        var continues = step.OnFailure == OnFailure.Continue && (step.Terminal?.Line is null || progress.Reason == StepReason.ExitCode);
        if (continues || (reason == SessionReason.StepFailed && WaveRules.CanContinueAfterFailure(session, step)))
            return Continuation.Advance;
        return ReadBatchRules.CanDeferFailure(session, step) ? Continuation.Advance : ApplyPolicy(step, reason);
    }

    /// <summary>Rolls back, fails or pauses the session according to the step's <c>on_failure</c> setting.</summary>
    public Continuation ApplyPolicy(PlannedStep step, SessionReason reason)
    {
        var (session, number) = (turn.Session, step.Number);
        if (session.Cleanup is not null)
            return Continuation.Advance;

        var hasLinesToDecide = step.OnFailure == OnFailure.Pause && number < session.Steps.Length;
        if (!hasLinesToDecide && HostChangeRules.HasOnlyFailedRead(step, session.Steps[number - 1]))
        {
            var ending = session.Steps[number - 1].ExitCode is { } code ? $"exited with code {code}" : "timed out";
            var kept = $"only the read at the end of {turn.Session.Labels.Mention(number)} {ending}, so the changes stay";
            return turn.Cleanups.StopRun(SessionState.Failed, reason, kept);
        }

        if (StopAtFailedCheck(step, reason) is { } stopped) return stopped;
        if (PromptStateFold.NeedsNewApproval(session, step) || LeavesNothingToDecide(session, step)
            || GuardRules.IgnoresFailure(step, session.Steps[number - 1]))
            step = step with { OnFailure = OnFailure.Fail };
        var rollbackSteps = step.OnFailure == OnFailure.Rollback ? RollbackStepSelector.SelectStepsAfterFailure(session, number) : [];
        var detail = $"{session.Labels.MentionWithName(number)} failed{ItemFormatter.FormatFailedItems(session.Steps[number - 1])}"
            + ExplainModuleFailure(step, session.Steps[number - 1])
            + RollbackSummaryFormatter.FormatSkippedRollbacks(session)
            + ReleaseRules.FormatKept(session, ReleaseRules.ListReached(session, number));
        if (!rollbackSteps.IsEmpty) return turn.Rollbacks.StartUnrequested(number, rollbackSteps, AfterRollback.Fail, reason);
        if (step.OnFailure == OnFailure.Fail || (step.OnFailure == OnFailure.Rollback && EndsWithoutRollback(session, step)))
            return turn.Cleanups.StopRun(SessionState.Failed, reason, detail);
        return PauseUnlessUnattended(number, reason, detail);
    }

    /// <summary>A Terraform plan's output is private, so only this tells a channel whether it has found drift or an error.</summary>
    private static string ExplainModuleFailure(PlannedStep step, StepProgress progress) =>
        TerraformSteps.RunsModule(step) && progress.Detail is { } detail ? $" ({detail})" : "";

    /// <summary>Pauses or ends the run if its requester decides about a failed health check, or if no rollback could help.</summary>
    private Continuation? StopAtFailedCheck(PlannedStep step, SessionReason reason)
    {
        var name = turn.Session.Labels.Mention(step.Number);
        var isStarting = HealthRules.IsStillStarting(turn.Session.Steps[step.Number - 1]);
        var detail = isStarting ? $"a container of {name} is still starting" : $"the health check of {name} failed";
        if (isStarting || HealthRules.NeedsDecision(turn.Session, step.Number))
            return turn.Cleanups.StopRun(SessionState.Paused, reason, detail);

        if (HealthRules.ExplainKeptRun(turn.Session.Steps[step.Number - 1]) is not { } explanation)
            return null;
        detail = RunOutage.AddToDetail(turn.Session, detail + explanation);
        return turn.Cleanups.StopRun(SessionState.Failed, reason, detail);
    }

    public Continuation PauseUnlessUnattended(int number, SessionReason reason, string detail, string advice = "")
    {
        if (UnattendedRunRules.CanEnd(turn.Session, number))
            return turn.Cleanups.StopRun(SessionState.Failed, reason, detail);
        if (turn.Session.Cleanup is not null || !turn.Session.Plan.Steps[number - 1].PausesBeforeCleanup)
            return turn.Cleanups.StopRun(SessionState.Paused, reason, detail + advice);
        turn.EmitStop(SessionState.Paused, reason, detail + advice);
        return Continuation.Wait;
    }

    public Continuation PauseAtPartialChange(int number) => PauseUnlessUnattended(
        number, SessionReason.StepFailed, $"{turn.Session.Labels.Mention(number)} failed and may be partly applied",
        ", so no rollback has started. Check its effects before you retry it or roll it back");

    /// <summary>
    /// Stops the session at a step that the check denied. Unless the step's own values are the cause, the runbook did not fail, so the
    /// session pauses instead of continuing or rolling back. It ends only with on_failure: fail, if nothing has changed.
    /// </summary>
    public Continuation StopAtDeniedStep(int number, StepCheckResult.Denied denied)
    {
        if (denied.IsCausedByValues)
            return DenyStep(number, denied.Decision);

        RecordDenial(number, denied.Decision);
        var step = turn.Session.Plan.Steps[number - 1];
        // The step's own detail has its shell values hidden.
        var detail = $"{turn.Session.Labels.MentionWithName(number)} was not started. {turn.Session.Steps[number - 1].Detail}";
        if (step.OnFailure == OnFailure.Fail && !StepChecker.HasChangedAnything(StepCheckRequestFactory.Create(turn.Session, turn.DecisionContext)!))
            return turn.Cleanups.StopRun(SessionState.Failed, SessionReason.PolicyDenied, detail);
        return PauseUnlessUnattended(number, SessionReason.PolicyDenied, detail);
    }

    public Continuation DenyStep(int number, PolicyDecision decision)
    {
        RecordDenial(number, decision);
        return HandleStepFailure(number, SessionReason.PolicyDenied);
    }

    private void RecordDenial(int number, PolicyDecision decision)
    {
        var step = turn.Session.Plan.Steps[number - 1];
        var attempt = turn.Session.Steps[number - 1].Attempt;
        turn.EmitEvent(
            new PolicyDecided
            {
                Step = number,
                To = SessionState.Executing,
                Verdict = Verdict.Deny,
                Rules = decision.Rules,
                Revision = decision.Revision,
                Digest = step.Digest,
                Attempt = attempt,
            }
        );
        turn.EmitEvent(
            new StepFailed
            {
                Step = number,
                Attempt = attempt,
                Outcome = StepOutcome.NotRun,
                Reason = StepReason.PolicyDenied,
                Detail = decision.Reason,
            }
        );
    }

    /// <summary>Returns whether a queue has failed before it started, or at its end with nothing to undo.</summary>
    private static bool LeavesNothingToDecide(Session session, PlannedStep step)
    {
        if (session.Plan.RunbookId != AdHocCommand.RunbookId || step.OnFailure is not (OnFailure.Pause or OnFailure.Continue))
            return false;
        var hasNotRun = !SqlStepRules.IsTransactional(step) && session.Steps[step.Number - 1].Outcome == StepOutcome.NotRun;
        return (hasNotRun || step.Number == session.Steps.Length) && RollbackStepSelector.SelectAllSteps(session).IsEmpty;
    }

    /// <summary>Returns whether a failure that leaves nothing to roll back ends the run instead of pausing it.</summary>
    private static bool EndsWithoutRollback(Session session, PlannedStep step)
    {
        if (session.Plan.Environment == TargetEnvironment.Dev)
            return true;
        var progress = session.Steps[step.Number - 1];
        if (session.Plan.RunbookId == AdHocCommand.RunbookId)
            return !progress.MayHaveActed || !UnattendedRunRules.HasUnknownOutcome(session);
        // The run ends as it would have after the skipped rollback.
        return step.Rollback is not null && progress is { IsUnchanged: true, Outcome: StepOutcome.Failed };
    }

    /// <summary>Returns whether the runbook's handling of a failed step can lead to a rollback or a retry.</summary>
    public static bool CouldReverseOrRepeat(PlannedStep step) => step
        is { MaxRetries: > 0 } or { OnFailure: OnFailure.Rollback } or { OnFailure: not OnFailure.Fail, Rollback: not null };

    private static bool IsRetryable(StepReason? reason) => reason is StepReason.ExitCode or StepReason.Timeout or StepReason.ExpectationFailed
        or StepReason.CredentialError or StepReason.SandboxError or StepReason.Unreachable;
}
