using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Loops;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.StepChecks;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

internal static partial class SessionMachine
{
    /// <summary>
    /// Advances the session. This is the only place that chooses the next action: pause, open a gate, complete, queue for a worker or
    /// dispatch a command.
    /// </summary>
    private static void AdvanceSession(SessionTurn turn, bool ignoreRetryDelay = false)
    {
        while (true)
        {
            var session = turn.Session;
            var next = session.GetNextStepNumber();
            if (TryWithdraw(turn, next) || TryHaltBeforeStep(turn, session, next)) return;
            if (PrepareNextStep(turn, next) is not StepReadiness.Ready and var readiness)
            {
                if (readiness == StepReadiness.Halted) return;
                continue;
            }

            if (next <= session.Steps.Length && session.Plan.Steps[next - 1] is { Ask: not null } manual)
            {
                PauseForAnswer(turn, manual);
                return;
            }

            if (next <= session.Steps.Length && session.Steps[next - 1].AwaitsOpinion) return;
            if (TryMoveToSegment(turn, next)) return;
            var pendingGate = ApprovalGateEvaluator.FindPendingGate(session, next);
            // An automatic gate opens at once, and the check runs in the next round.
            var check = pendingGate is { Gate.Automatic: true } && session.Placement.Ready ? null : CheckStep(session, next, turn.DecisionContext);
            if (check is StepCheckResult.Denied denied)
            {
                StopAtDeniedStep(turn, next, denied);
                return;
            }

            if (pendingGate is { } gate)
            {
                if (!TryAdvanceAtGate(turn, next, gate, check)) return;
                continue;
            }

            if (next > session.Steps.Length)
            {
                turn.EmitEvent(ItemFormatter.DescribeFailuresAtEnd(session) is { } failures
                    ? CreateStopEvent(SessionState.Failed, SessionReason.StepFailed, failures)
                    : new SessionCompleted { To = SessionState.Completed, Detail = DescribeBypassedSteps(session) });
                return;
            }

            DispatchStepIfAllowed(turn, session, next, check, ignoreRetryDelay);
            return;
        }
    }

    /// <summary>Returns true if the session can continue in this turn. Otherwise it waits for a worker or for the gate's approval.</summary>
    private static bool TryAdvanceAtGate(SessionTurn turn, int next, (int At, PlannedGate Gate) gate, StepCheckResult? check)
    {
        // The worker was released while approval was pending. Acquire another one before opening the next gate.
        if (turn.Session.Placement.Kind == PlacementKind.None && next <= turn.Session.Steps.Length)
        {
            turn.Placement.QueueForWorker();
            return false;
        }

        var canBeGranted = !gate.Gate.Automatic && check is not StepCheckResult.NeedsApproval;
        var grant = canBeGranted ? GrantRules.FindGrant(turn.Session, next, turn.DecisionContext) : null;
        var onCallGate = canBeGranted ? OnCallReadRules.FindGate(turn.Session, next, turn.DecisionContext) : null;
        var isGranted = grant is not null || onCallGate is not null;
        if (TryStartInspection(turn, gate.Gate, isGranted ? next : null)) return false;
        if (!gate.Gate.Automatic && TryMoveAfterInspections(turn, gate.Gate, next)) return false;
        if (FillKnownValues(turn, gate.Gate.StepNumbers, next)) return true;
        gate.Gate = ApprovalGateEvaluator.RemoveIncompleteSteps(turn.Session, gate.Gate, next);
        if (grant is not null && GrantRules.HasPassedSearches(turn.Session, next))
            return turn.Approvals.TryPassGate((gate.At, GrantRules.CreateGate(turn.Session.Plan.Steps[next - 1], grant)), grant);
        if (onCallGate is not null && GrantRules.HasPassedSearches(turn.Session, next)) return turn.Approvals.TryPassGate((gate.At, onCallGate));
        if (!gate.Gate.Automatic && turn.Session.Plan.GrantMatch is not null) return TryPassGateUnderGrant(turn, gate, check);
        return turn.Approvals.TryPassGate(
            check is StepCheckResult.NeedsApproval approval && !gate.Gate.Automatic ? (gate.At, approval.MergeInto(gate.Gate)) : gate);
    }

    /// <summary>Handles a request for a grant, an empty undo, a deferred failure or a pause. Returns true to halt.</summary>
    private static bool TryHaltBeforeStep(SessionTurn turn, Session session, int next)
    {
        if (session.Cleanup is { } cleanup)
        {
            if (next > session.Steps.Length)
                FinishCleanup(turn, cleanup.Started);
            return next > session.Steps.Length;
        }

        if (session.Plan.RequestedGrant is not null)
        {
            AdvanceGrantRequest(turn);
            return true;
        }

        if (EmptyUndoRules.IsEmpty(session))
        {
            foreach (var step in session.Steps.Where(step => step.IsAhead)) SkipStep(turn, step.Number, "nothing to undo");
            turn.EmitEvent(new SessionCompleted { To = SessionState.Completed, Detail = EmptyUndoRules.Detail });
            return true;
        }

        if ((WaveRules.FindFailureInFinishedGroup(session, next) ?? ReadBatchRules.FindDeferredFailure(session, next)) is { } failedStep)
        {
            ApplyFailurePolicy(turn, failedStep, SessionReason.StepFailed);
            return true;
        }

        if (session.PauseRequested is { } pauseReason && !(session.PausesAfterHost && WaveRules.IsInMiddleOfRound(session, next)))
        {
            turn.EmitEvent(new SessionPaused
            {
                To = SessionState.Paused,
                Detail = pauseReason + PauseMessages.DescribeRemainingHosts(session, next),
            }, session.PauseRequestedBy);
            return true;
        }

        return false;
    }

    /// <summary>Dispatches a step that has passed its gates, unless policy denies it or it must wait for a worker, a retry or its targets.</summary>
    private static void DispatchStepIfAllowed(SessionTurn turn, Session session, int next, StepCheckResult? check, bool ignoreRetryDelay)
    {
        if (session.Plan.Steps[next - 1].Decision is { Verdict: Verdict.Deny } denial)
        {
            DenyStep(turn, next, denial);
            return;
        }

        if (!session.Placement.Ready)
        {
            if (session.Placement.Kind is PlacementKind.None or PlacementKind.Held) turn.Placement.QueueForWorker();
            return;
        }

        if (!ignoreRetryDelay && session.Steps[next - 1].RetryAt > turn.Now) return;
        if (!TryPassStepCheck(turn, next, check) || !turn.Locks.TryPassChecks(next)) return;
        if (TryAskAfterLostGrant(turn, next) || TryAskAfterLostWindowGrant(turn, next)) return;
        if (GrantRules.HasLostGrant(session, next, turn.DecisionContext))
        {
            turn.Approvals.Request(ApprovalGateEvaluator.StepCheckGateIndex, [next], session.Plan.Steps[next - 1].Quorum, [GrantRules.Ended], null);
            return;
        }

        if (!TryStartRecheck(turn, next))
            DispatchStep(turn, next);
    }

    /// <summary>Describes the failed or rolled-back steps that the session continued without, or returns null if there are none.</summary>
    private static string? DescribeBypassedSteps(Session session)
    {
        var failed = session.Steps.Where(s => s.State == StepState.Failed).ToArray();
        var rolledBack = session.Steps.Where(s => s.State == StepState.RolledBack).Select(s => s.Number).ToArray();
        var parts = failed.Select(s => $"{session.Labels.Mention(s.Number)} {(s.Reason == StepReason.Rejected ? "was rejected" : "failed")}"
            + (s.Dispatched && StepHostFold.DescribeUnstartedHosts(session.Plan.Steps[s.Number - 1], s.Hosts) is { } hosts
                ? $" and was {hosts}"
                : "")).ToList();
        if (rolledBack.Length > 0)
            parts.Add($"{session.Labels.Mention(rolledBack)} {(rolledBack.Length == 1 ? "was" : "were")} rolled back and not rerun");
        if (parts.Count == 0) return null;
        return $"{string.Join(", ", parts)}; the run continued without {(failed.Length + rolledBack.Length == 1 ? "it" : "them")}";
    }

    /// <summary>Emits the event that records the step's command. The grain sends the command after the event is committed.</summary>
    private static void DispatchStep(SessionTurn turn, int number)
    {
        if (ListNextItems(turn.Session, number) is [_, ..] items)
            turn.EmitEvent(new StepItems { Step = number, Items = items });
        var session = turn.Session;
        var step = ItemBinder.GetRunningStep(session, number);
        var attempt = session.Steps[number - 1].Attempt;
        var approvals = ApprovalGateEvaluator.GetCoveringApprovals(session, number, attempt);
        turn.EmitEvent(new PolicyDecided
        {
            Step = number,
            To = SessionState.Executing,
            Verdict = step.Decision.Verdict,
            Rules = RuleValueFormatter.FillValues(session, [number], step.Decision.Rules),
            Revision = step.Decision.Revision,
            Digest = step.Digest,
            Attempt = attempt,
            Approvals = approvals.IsEmpty ? null : approvals,
            AssignmentId = session.Placement.Assignment,
            ResultBy = turn.Now + StepTimeoutCalculator.GetMaxDuration(step, isRollback: false) + turn.Options.ResultGracePeriod,
            ScriptFormat = ScriptFormatRules.GetFormat(step),
            Targets = step.Locks.IsDefaultOrEmpty ? null : NamespaceLockRules.GetLocks(session, step),
        });
    }

    private static void DenyStep(SessionTurn turn, int number, PolicyDecision decision)
    {
        RecordDenial(turn, number, decision);
        HandleStepFailure(turn, number, SessionReason.PolicyDenied);
    }

    private static void RecordDenial(SessionTurn turn, int number, PolicyDecision decision)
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

    /// <summary>Retries the step if the runbook allows it; otherwise applies the step's <c>on_failure</c> setting.</summary>
    private static void HandleStepFailure(SessionTurn turn, int number, SessionReason reason)
    {
        var session = turn.Session;
        var step = session.Plan.Steps[number - 1];
        var progress = session.Steps[number - 1];
        if (GuardRules.HasIntervened(progress))
        {
            ApplyFailurePolicy(turn, step, reason);
            return;
        }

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
            AdvanceSession(turn);
            return;
        }

        HandleFinalFailure(turn, step, reason);
    }

    private static bool CanRetryAutomatically(Session session, PlannedStep step, StepReason? reason) =>
        session.Steps[step.Number - 1].AutomaticRetries < step.MaxRetries && IsRetryable(reason)
        && !UnattendedRunRules.ShouldSkipRetry(session, step);

    private static void HandleFinalFailure(SessionTurn turn, PlannedStep step, SessionReason reason)
    {
        var (session, progress) = (turn.Session, turn.Session.Steps[step.Number - 1]);
        // The next line of a shell can test only an exit code.
        var continues = step.OnFailure == OnFailure.Continue && (step.Terminal?.Line is null || progress.Reason == StepReason.ExitCode);
        if (continues || (reason == SessionReason.StepFailed && WaveRules.CanContinueAfterFailure(session, step)))
            AdvanceSession(turn);
        else if (ReadBatchRules.CanDeferFailure(session, step)) AdvanceSession(turn);
        else ApplyFailurePolicy(turn, step, reason);
    }

    /// <summary>Rolls back, fails or pauses the session according to the step's <c>on_failure</c> setting.</summary>
    private static void ApplyFailurePolicy(SessionTurn turn, PlannedStep step, SessionReason reason)
    {
        var (session, number) = (turn.Session, step.Number);
        if (session.Cleanup is not null)
        {
            AdvanceSession(turn);
            return;
        }

        var hasLinesToDecide = step.OnFailure == OnFailure.Pause && number < session.Steps.Length;
        if (!hasLinesToDecide && HostChangeRules.HasOnlyFailedRead(step, session.Steps[number - 1]))
        {
            var ending = session.Steps[number - 1].ExitCode is { } code ? $"exited with code {code}" : "timed out";
            var kept = $"only the read at the end of {turn.Session.Labels.Mention(number)} {ending}, so the changes stay";
            StopAfterCleanup(turn, SessionState.Failed, reason, kept);
            return;
        }

        if (TryStopAtFailedCheck(turn, step, reason)) return;
        if (PromptStateFold.NeedsNewApproval(session, step) || LeavesNothingToDecide(session, step)
            || GuardRules.IgnoresFailure(step, session.Steps[number - 1]))
            step = step with { OnFailure = OnFailure.Fail };
        var rollbackSteps = step.OnFailure == OnFailure.Rollback ? RollbackStepSelector.SelectStepsAfterFailure(session, number) : [];
        var detail = $"{session.Labels.MentionWithName(number)} failed{ItemFormatter.FormatFailedItems(session.Steps[number - 1])}"
            + RollbackSummaryFormatter.FormatSkippedRollbacks(session)
            + ReleaseRules.FormatKept(session, ReleaseRules.ListReached(session, number));
        if (!rollbackSteps.IsEmpty) StartUnaskedRollback(turn, number, rollbackSteps, AfterRollback.Fail, reason);
        else if (step.OnFailure == OnFailure.Fail || (step.OnFailure == OnFailure.Rollback && EndsWithoutRollback(session, step)))
            StopAfterCleanup(turn, SessionState.Failed, reason, detail);
        else PauseUnlessUnattended(turn, number, reason, detail);
    }

    private static void PauseUnlessUnattended(SessionTurn turn, int number, SessionReason reason, string detail, string advice = "")
    {
        if (UnattendedRunRules.CanEnd(turn.Session, number))
            StopAfterCleanup(turn, SessionState.Failed, reason, detail);
        else if (turn.Session.Cleanup is null && turn.Session.Plan.Steps[number - 1].PausesBeforeCleanup)
            turn.EmitEvent(CreateStopEvent(SessionState.Paused, reason, detail + advice));
        else
            StopAfterCleanup(turn, SessionState.Paused, reason, detail + advice);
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
    internal static bool CouldReverseOrRepeat(PlannedStep step) => step
        is { MaxRetries: > 0 } or { OnFailure: OnFailure.Rollback } or { OnFailure: not OnFailure.Fail, Rollback: not null };

    private static void PauseAtPartialChange(SessionTurn turn, int number) => PauseUnlessUnattended(
        turn, number, SessionReason.StepFailed, $"{turn.Session.Labels.Mention(number)} failed and may be partly applied",
        ", so no rollback has started. Check its effects before you retry it or roll it back");

    private static bool IsRetryable(StepReason? reason) => reason is StepReason.ExitCode or StepReason.Timeout or StepReason.ExpectationFailed
        or StepReason.CredentialError or StepReason.SandboxError or StepReason.Unreachable;
}
