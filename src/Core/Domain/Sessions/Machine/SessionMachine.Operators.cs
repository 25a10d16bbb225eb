using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Loops;
using Cavra.Actors.Domain.Sessions.Undo;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Handles the commands of operators.</summary>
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
        if (cancel.PauseEventId is { } pause && (turn.Session.State != SessionState.Paused || turn.Session.PausedSeq != pause))
            return SessionTurn.CreateRefusal(ApiError.NotPaused, $"run {turn.Session.Id} has continued in the meantime");
        if (FollowRules.IsFollowRunning(turn.Session))
            return CancelFollow(turn, cancel);
        if (cancel.OnlyBeforeChanges && RunControlRules.HasStartedChange(turn.Session))
            return SessionTurn.CreateRefusal(ApiError.NotAwaitingApproval, "the run has already started a change");
        if (turn.Cleanups.CancelRun(cancel) is { } continuation)
            return Accept(turn, continuation);
        if (turn.Stops.TryCancelAfterGrace(cancel))
            return turn.ToAcceptedDecision();
        turn.Approvals.VoidOpen();
        turn.Inspections.Abandon();
        if (cancel.UndoRun is { } undo)
            turn.EmitEvent(new SessionDirective { Directive = "cancel", Reason = cancel.Reason, TakenOverBy = undo });
        turn.Stops.CancelAtOnce(cancel);
        return turn.ToAcceptedDecision();
    }

    /// <summary>Ends a run that only follows a log, which is its normal end. The worker kills the command when it is released.</summary>
    private static SessionDecision CancelFollow(SessionTurn turn, CancelSession cancel)
    {
        var run = turn.Session.Run!;
        turn.Output.EnsureStepStarted();
        var running = turn.Session.Steps[run.Key.Step - 1].Hosts.Values.Where(host => host.State == StepState.Running).ToList();
        if (running.Count > 0)
            turn.Output.EmitHostProgress(run.Key, run.LastStreamSeq + 1, [.. running.Select(FollowRules.ToEndedFollow)]);
        turn.EmitEvent(new StepCompleted { Step = run.Key.Step, Attempt = run.Key.Attempt, Outcome = StepOutcome.Succeeded, Detail = cancel.Reason });
        for (var number = run.Key.Step + 1; number <= turn.Session.Steps.Length; number++)
            turn.EmitEvent(new StepSkipped { Step = number, Detail = cancel.Reason });
        if (ReadBatchRules.FindDeferredFailure(turn.Session, turn.Session.Steps.Length + 1) is { } failed)
            return Accept(turn, turn.Failures.ApplyPolicy(failed, SessionReason.StepFailed));
        turn.EmitEvent(new SessionCompleted { To = SessionState.Completed, Detail = DescribeBypassedSteps(turn.Session) });
        return turn.ToAcceptedDecision();
    }

    private static SessionDecision HandleDirective(SessionTurn turn, GiveDirective command)
    {
        var session = turn.Session;
        switch (command.Directive)
        {
            case DirectiveKind.Cancel:
                turn.EmitEvent(new SessionDirective { Directive = "cancel", Reason = command.Reason });
                return HandleCancel(turn, new(command.Reason) { Actor = command.Actor });
            case not DirectiveKind.Resume when QuestionTracker.FindOpenQuestion(session) is { IsRollback: true } rollbackQuestion:
                return QuestionTracker.RefuseWhileOpen(rollbackQuestion);
            case DirectiveKind.Rollback:
                var rollbackSteps = RollbackStepSelector.SelectAllSteps(session);
                if (rollbackSteps.IsEmpty) return RefuseWithoutRollback(session);
                turn.EmitEvent(new SessionDirective { Directive = "rollback", Reason = command.Reason });
                var passesBarrier = RollbackTracker.IsPausedAtBarrier(session);
                return Accept(turn, turn.Rollbacks.Start(rollbackSteps, AfterRollback.Fail, session.Reason, passesBarrier: passesBarrier));
            case DirectiveKind.Retry:
                return HandleRetry(turn, command);
            case DirectiveKind.Resume when QuestionTracker.FindOpenQuestion(session) is { } question:
                return QuestionTracker.RefuseWhileOpen(question);
            case DirectiveKind.Resume when command.FailIfRejected && DirectiveRules.WouldResumeSkipRejection(session):
                return SessionTurn.CreateRefusal(ApiError.StepRejected,
                    "resuming would skip a rejected step: retry the step to request approval again, or skip it explicitly");
            default:
                turn.EmitEvent(new SessionDirective { Directive = "resume", Reason = command.Reason, Owner = command.Actor.Owner });
                turn.Cleanups.ResetFinishedEarly();
                if (DirectiveRules.GetCursorAfterSkipping(session) > session.Cursor && LoopSchedule.FindLoop(session, session.Cursor) is not null)
                    turn.Loops.EndSteps(session.Cursor);
                return ResumeAtStep(turn, DirectiveRules.GetResumeCursor(session), command.Reason);
        }
    }

    private static SessionDecision HandleRetry(SessionTurn turn, GiveDirective command)
    {
        var retrySteps = DirectiveRules.GetStepsToRetry(turn.Session);
        if (retrySteps.IsEmpty)
            return SessionTurn.CreateRefusal(ApiError.NothingToRetry,
                "there is no failed, rejected or rolled-back step to retry; resume the run to continue");
        var pending = DirectiveRules.FindStepBeforeRefusal(turn.Session);
        turn.EmitEvent(new SessionDirective { Directive = "retry", Reason = command.Reason, Owner = command.Actor.Owner });
        HashSet<int> reversed = [.. CleanupRules.ListReversed(turn.Session), .. LoopRetryRules.ListRestarted(turn.Session)];
        turn.Cleanups.ResetFinishedEarly();
        foreach (var number in retrySteps.Reverse())
        {
            var progress = turn.Session.Steps[number - 1];
            var isCheck = HealthRules.NeedsDecision(turn.Session, number);
            turn.EmitEvent(new StepRetrying
            {
                Step = number,
                Attempt = progress.Attempt + 1,
                Reason = progress.Reason,
                Approval = isCheck ? RetryGate.None : DirectiveRules.GetRetryGate(turn.Session.Plan.Steps[number - 1], progress),
                Automatic = false,
                RepeatsHosts = reversed.Contains(number),
            });
        }

        return ResumeAtStep(turn, Math.Min(turn.Session.Cursor, pending ?? int.MaxValue), command.Reason);
    }

    private static SessionDecision ResumeAtStep(SessionTurn turn, int nextStep, string reason)
    {
        turn.EmitEvent(new SessionResumed
        {
            To = turn.Session.Placement.Ready ? SessionState.Executing : SessionState.Queued,
            NextStep = nextStep,
            Detail = reason,
        });

        return Accept(turn, Continuation.Resume);
    }

    private static SessionDecision HandleRollbackRequest(SessionTurn turn, RollBackSession command)
    {
        var session = turn.Session;
        if (QuestionTracker.FindOpenQuestion(session) is { IsRollback: true } rollbackQuestion)
            return QuestionTracker.RefuseWhileOpen(rollbackQuestion);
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
            StopBy = session.Run is null ? null : turn.Stops.GetDeadline(),
        });
        if (session.Run is not null) return turn.ToAcceptedDecision();
        return Accept(turn, turn.Rollbacks.StartRequested(command.StepNumber, workerLost: false, command.AcceptedConflictId));
    }

    private static SessionDecision RefuseWithoutRollback(Session session)
    {
        var hasUndo = session.Plan.Steps.Any(step => step.OfferedUndo is not null && session.Steps[step.Number - 1].State == StepState.Succeeded);
        var action = PausedRunUndoRules.CanCancel(session) ? $"run 'cavra run undo {session.Id}'" : "cancel the run, and then undo it";
        var advice = hasUndo ? $". To reverse their saved changes, {action}" : "";
        return SessionTurn.CreateRefusal(ApiError.NothingToRollBack, $"no rollback is defined for the steps that ran{advice}");
    }

    private static SessionDecision HandleAnswer(SessionTurn turn, AnswerStep command)
    {
        if (turn.Questions.RefuseAnswer(command) is { } refused) return refused;
        var open = QuestionTracker.FindOpenQuestion(turn.Session)!;
        Refusal? refusal = null;
        var outputs = command.CouldNot is null
            ? ManualStepAnswerValidator.ValidateAnswer(open.Question, command.Answer, command.Values, out refusal)
            : null;
        if (refusal is not null) return new SessionDecision.Refused(refusal);

        var detail = string.Join(
            ": ", new[] { outputs is [var answer, ..] ? answer.Value : "marked as failed", command.CouldNot ?? command.Notes }.OfType<string>());
        turn.EmitEvent(new SessionDirective { Directive = "answer", Reason = detail });
        return Accept(turn, turn.Questions.Complete(open, outputs, StepReason.Rejected, detail));
    }
}
