using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Loops;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Domain.Sessions.Machine;

internal static partial class SessionMachine
{
    /// <summary>
    /// Ends the session, at once unless a cleanup or a grace period comes first. The worker then kills the running command, whose outcome
    /// stays unknown because no event may follow a terminal event.
    /// </summary>
    private static SessionDecision HandleCancel(SessionTurn turn, CancelSession cancel)
    {
        if (cancel.OnlyWhileWaiting && !WithdrawalRules.IsWaiting(turn.Session))
            return SessionTurn.CreateRefusal(ApiError.NotAwaitingApproval, "the run is not waiting for a worker or an approval");
        if (FollowRules.IsFollowRunning(turn.Session))
            return CancelFollow(turn, cancel);
        if (cancel.OnlyBeforeChanges && RunControlRules.HasStartedChange(turn.Session))
            return SessionTurn.CreateRefusal(ApiError.NotAwaitingApproval, "the run has already started a change");
        if (TryCancelAfterCleanup(turn, cancel) || TryCancelAfterGrace(turn, cancel))
            return turn.ToAcceptedDecision();
        turn.Approvals.VoidOpen();
        AbandonInspection(turn);
        if (turn.Session.Run is { } execution)
        {
            if (execution.Key.IsRollback)
                turn.EmitEvent(
                    new RollbackCompleted
                    {
                        Step = execution.Key.Step,
                        Attempt = execution.Key.Attempt,
                        Outcome = StepOutcome.Unknown,
                        Reason = StepReason.Cancelled,
                    }
                );
            else
                turn.EmitEvent(
                    new StepFailed
                    {
                        Step = execution.Key.Step,
                        Attempt = execution.Key.Attempt,
                        Outcome = StepOutcome.Unknown,
                        Reason = StepReason.Cancelled,
                    }
                );
        }

        turn.EmitEvent(new SessionCancelled
        {
            To = SessionState.Cancelled,
            Reason = cancel.Backout ? SessionReason.Backout : SessionReason.CancelledByOperator,
            Detail = CleanupRules.ListDue(turn.Session).IsEmpty ? cancel.Reason : $"{cancel.Reason}; the cleanup did not run",
        });
        return turn.ToAcceptedDecision();
    }

    /// <summary>Ends the run of a removed requester that no withdrawal has reached, as after a crash. Returns true if it did.</summary>
    private static bool TryWithdraw(SessionTurn turn, int next)
    {
        if (next > turn.Session.Steps.Length || WithdrawalRules.FindReason(turn.Session, turn.DecisionContext) is not { } reason)
            return false;
        turn.Approvals.VoidOpen();
        StopAfterCleanup(turn, SessionState.Cancelled, SessionReason.CancelledByOperator, reason);
        return true;
    }

    private static SessionDecision HandleDirective(SessionTurn turn, GiveDirective command)
    {
        var session = turn.Session;
        switch (command.Directive)
        {
            case DirectiveKind.Cancel:
                turn.EmitEvent(new SessionDirective { Directive = "cancel", Reason = command.Reason });
                return HandleCancel(turn, new(command.Reason) { Actor = command.Actor });
            case not DirectiveKind.Resume when FindOpenQuestion(session) is { IsRollback: true } rollbackQuestion:
                return RefuseWhileQuestionOpen(rollbackQuestion);
            case DirectiveKind.Rollback:
                var rollbackSteps = RollbackStepSelector.SelectAllSteps(session);
                if (rollbackSteps.IsEmpty) return RefuseWithoutRollback(session);
                turn.EmitEvent(new SessionDirective { Directive = "rollback", Reason = command.Reason });
                StartRollback(turn, rollbackSteps, AfterRollback.Fail, session.Reason, passesBarrier: IsPausedAtBarrier(session));
                return turn.ToAcceptedDecision();
            case DirectiveKind.Retry:
                return HandleRetry(turn, command);
            case DirectiveKind.Resume when FindOpenQuestion(session) is { } question:
                return RefuseWhileQuestionOpen(question);
            case DirectiveKind.Resume when command.FailIfRejected && WouldResumeSkipRejection(session):
                return SessionTurn.CreateRefusal(ApiError.StepRejected,
                    "resuming would skip a rejected step: retry the step to request approval again, or skip it explicitly");
            default:
                turn.EmitEvent(new SessionDirective { Directive = "resume", Reason = command.Reason, Owner = command.Actor.Owner });
                ResetEarlyCleanups(turn);
                if (GetResumeCursor(session) > session.Cursor && LoopSchedule.FindLoop(session, session.Cursor) is not null)
                    EndLoopSteps(turn, session.Cursor);
                ResumeAtStep(turn, GetResumeCursor(session), command.Reason);
                return turn.ToAcceptedDecision();
        }
    }

    private static SessionDecision RefuseWhileQuestionOpen(OpenQuestion open) => SessionTurn.CreateRefusal(
        ApiError.QuestionOpen,
        $"{(open.IsRollback ? "the rollback of " : "")}step {open.Step.Number} is waiting for an answer: answer it or mark it as failed");

    private static StepProgress? GetCurrentStep(Session session) => session.Cursor <= session.Steps.Length ? session.Steps[session.Cursor - 1] : null;

    private static SessionDecision HandleRetry(SessionTurn turn, GiveDirective command)
    {
        var retrySteps = GetStepsToRetry(turn.Session);
        if (retrySteps.IsEmpty)
            return SessionTurn.CreateRefusal(ApiError.NothingToRetry,
                "there is no failed, rejected or rolled-back step to retry; resume the run to continue");
        turn.EmitEvent(new SessionDirective { Directive = "retry", Reason = command.Reason, Owner = command.Actor.Owner });
        HashSet<int> reversed = [.. CleanupRules.ListReversed(turn.Session), .. LoopRetryRules.ListRestarted(turn.Session)];
        ResetEarlyCleanups(turn);
        foreach (var number in retrySteps.Reverse())
        {
            var progress = turn.Session.Steps[number - 1];
            var isCheck = HealthRules.NeedsDecision(turn.Session, number);
            turn.EmitEvent(new StepRetrying
            {
                Step = number,
                Attempt = progress.Attempt + 1,
                Reason = progress.Reason,
                Approval = isCheck ? RetryGate.None : GetRetryGate(turn.Session.Plan.Steps[number - 1], progress),
                Automatic = false,
                RepeatsHosts = reversed.Contains(number),
            });
        }

        ResumeAtStep(turn, turn.Session.Cursor, command.Reason);
        return turn.ToAcceptedDecision();
    }

    /// <summary>
    /// Returns the approval that a retry requires. A risky step that has already run needs manual approval. A step that was only rejected
    /// uses the planned gates.
    /// </summary>
    private static RetryGate GetRetryGate(PlannedStep step, StepProgress progress) =>
        ApprovalGateEvaluator.RequiresApprovalOnRetry(step) && (progress.Dispatched || progress.Gate == RetryGate.Human)
            ? RetryGate.Human
            : RetryGate.AsPlanned;

    /// <summary>
    /// Returns whether the gate after the last step was rejected. A retry then runs the last step again before requesting approval.
    /// </summary>
    private static bool WasFinalGateRejected(Session session) => session.Reason == SessionReason.Rejected && session.Cursor > session.Steps.Length;

    private static void ResumeAtStep(SessionTurn turn, int nextStep, string reason)
    {
        turn.EmitEvent(new SessionResumed
        {
            To = turn.Session.Placement.Ready ? SessionState.Executing : SessionState.Queued,
            NextStep = nextStep,
            Detail = reason,
        });

        AdvanceOrQueueForWorker(turn);
    }

    private static SessionDecision HandleRollbackRequest(SessionTurn turn, RollBackSession command)
    {
        var session = turn.Session;
        if (FindOpenQuestion(session) is { IsRollback: true } rollbackQuestion)
            return RefuseWhileQuestionOpen(rollbackQuestion);
        if (session.HasFinishedChanges)
            return SessionTurn.CreateRefusal(ApiError.NothingToRollBack, "the run only follows a log now; cancel it, and then undo it");
        if (command.StepNumber is { } number)
        {
            var refusal = SessionTurn.RefuseIfStepNotFound(session, number);
            if (refusal is not null) return refusal;
            var running = session.RunningStep == number && session.Plan.Steps[number - 1].Rollback is not null;
            if (!running && !RollbackStepSelector.CanRollBack(session, number))
                return SessionTurn.CreateRefusal(ApiError.NothingToRollBack,
                    $"step {number} has not run, has no rollback, or has already been rolled back");
        }
        else if (session.RunningStep is null && RollbackStepSelector.SelectAllSteps(session).IsEmpty)
        {
            return RefuseWithoutRollback(session);
        }

        if (RollbackConflictRules.FindProblem(session, command) is { } problem) return SessionTurn.CreateRefusal(ApiError.NoSuchConflict, problem);
        if (session.Run is { Stop: { Pauses: false, Cancels: false } }) return SessionTurn.CreateNoOp("already_stopping");
        turn.EmitEvent(new SessionDirective
        {
            Directive = "rollback",
            Reason = command.Reason,
            RollbackStep = command.StepNumber,
            StopBy = session.Run is null ? null : GetStopDeadline(turn),
        });
        if (session.Run is null) StartRequestedRollback(turn, command.StepNumber, workerLost: false, command.AcceptedConflictId);
        return turn.ToAcceptedDecision();
    }

    /// <summary>Starts the rollback that an operator requested, now that no command is running.</summary>
    private static void StartRequestedRollback(SessionTurn turn, int? onlyStep, bool workerLost, string? acceptedConflictId = null)
    {
        var session = turn.Session;
        if (session.Cleanup is not null)
        {
            ContinueCleanupAfterStop(turn, workerLost);
            return;
        }

        var rollbackSteps = onlyStep is { } number
            ? RollbackStepSelector.CanRollBack(session, number) ? [number] : []
            : RollbackStepSelector.SelectAllSteps(session);
        var then = workerLost || onlyStep is not null ? AfterRollback.Pause : AfterRollback.Fail;
        var cause = workerLost ? SessionReason.WorkerLost : SessionReason.RolledBack;
        if (!rollbackSteps.IsEmpty)
            StartRollback(turn, rollbackSteps, then, cause, acceptedConflictId, passesBarrier: onlyStep is not null || IsPausedAtBarrier(session));
        else
            turn.EmitEvent(
                new SessionPaused
                {
                    To = SessionState.Paused,
                    Reason = workerLost ? SessionReason.WorkerLost : null,
                    Detail = workerLost
                        ? "the worker was lost; no rollback is defined for the steps that may have run"
                        : "stopped; no rollback is defined for the steps that ran",
                }
            );
    }

    private static SessionDecision RefuseWithoutRollback(Session session)
    {
        var hasUndo = session.Plan.Steps.Any(step => step.OfferedUndo is not null && session.Steps[step.Number - 1].State == StepState.Succeeded);
        var advice = hasUndo ? ". To reverse their saved changes, cancel the run, and then undo it" : "";
        return SessionTurn.CreateRefusal(ApiError.NothingToRollBack, $"no rollback is defined for the steps that ran{advice}");
    }
}
