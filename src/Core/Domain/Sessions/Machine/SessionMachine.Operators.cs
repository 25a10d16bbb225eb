using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Domain.Sessions.Machine;

internal static partial class SessionMachine
{
    /// <summary>
    /// Ends the session immediately. The worker kills the running command, whose outcome stays unknown because no event may follow a
    /// terminal event.
    /// </summary>
    private static Decision Cancel(SessionTurn turn, CancelSession cancel)
    {
        if (
            cancel.OnlyWhileWaiting
            && turn.Session.State is not (SessionState.Queued or SessionState.AssigningWorker or SessionState.WaitingForApproval)
        )
            return SessionTurn.Refuse(ApiError.NotAwaitingApproval, "the run is not waiting for a worker or an approval");
        VoidGate(turn);
        if (turn.Session.Run is { } run)
        {
            if (run.Key.IsRollback)
                turn.Emit(
                    new RollbackCompleted
                    {
                        Step = run.Key.Step,
                        Attempt = run.Key.Attempt,
                        Outcome = StepOutcome.Unknown,
                        Reason = StepReason.Cancelled,
                    }
                );
            else
                turn.Emit(
                    new StepFailed
                    {
                        Step = run.Key.Step,
                        Attempt = run.Key.Attempt,
                        Outcome = StepOutcome.Unknown,
                        Reason = StepReason.Cancelled,
                    }
                );
        }

        turn.Emit(new SessionCancelled
        {
            To = SessionState.Cancelled,
            Reason = cancel.Backout ? SessionReason.Backout : SessionReason.CancelledByOperator,
            Detail = cancel.Reason,
        });
        return turn.Done();
    }

    private static Decision Direct(SessionTurn turn, GiveDirective given)
    {
        var session = turn.Session;
        switch (given.Directive)
        {
            case DirectiveKind.Cancel:
                turn.Emit(new SessionDirective { Directive = "cancel", Reason = given.Reason });
                return Cancel(turn, new(given.Reason) { Actor = given.Actor });
            case not DirectiveKind.Resume when OpenQuestion(session) is { IsRollback: true } undoing:
                return AnswerFirst(undoing);
            case DirectiveKind.Rollback:
                var targets = Rollbacks.OfAll(session);
                if (targets.IsEmpty) return SessionTurn.Refuse(ApiError.NothingToRollBack, "none of the steps that ran has a rollback");
                turn.Emit(new SessionDirective { Directive = "rollback", Reason = given.Reason });
                StartRollback(turn, targets, AfterRollback.Fail, session.Reason);
                return turn.Done();
            case DirectiveKind.Retry:
                return Retry(turn, given);
            case DirectiveKind.Resume when OpenQuestion(session) is { } asking:
                return AnswerFirst(asking);
            default:
                turn.Emit(new SessionDirective { Directive = "resume", Reason = given.Reason });
                Resume(turn, ResumesAt(session), given.Reason);
                return turn.Done();
        }
    }

    private static Decision AnswerFirst(OpenQuestion open) => SessionTurn.Refuse(
        ApiError.QuestionOpen,
        $"{(open.IsRollback ? "the rollback of " : "")}step {open.Step.Number} is waiting for an answer: answer it or mark it as failed");

    private static StepProgress? Current(Session session) => session.Cursor <= session.Steps.Length ? session.Steps[session.Cursor - 1] : null;

    private static Decision Retry(SessionTurn turn, GiveDirective given)
    {
        var again = Repeated(turn.Session);
        if (again.IsEmpty)
            return SessionTurn.Refuse(ApiError.NothingToRetry,
                "there is no failed, rejected or rolled-back step to retry; resume the run to continue");
        turn.Emit(new SessionDirective { Directive = "retry", Reason = given.Reason });
        foreach (var number in again.Reverse())
        {
            var progress = turn.Session.Steps[number - 1];
            turn.Emit(new StepRetrying
            {
                Step = number,
                Attempt = progress.Attempt + 1,
                Reason = progress.Reason,
                Approval = ApprovalOfRetry(turn.Session.Plan.Steps[number - 1], progress),
                Automatic = false,
            });
        }

        Resume(turn, turn.Session.Cursor, given.Reason);
        return turn.Done();
    }

    /// <summary>
    /// Returns the approval that a retry requires. A risky step that has already run needs manual approval. A step that was only rejected
    /// uses the planned gates.
    /// </summary>
    private static RetryGate ApprovalOfRetry(PlannedStep step, StepProgress progress) =>
        Gates.NeedsHuman(step) && (progress.Dispatched || progress.Gate == RetryGate.Human) ? RetryGate.Human : RetryGate.AsPlanned;

    /// <summary>
    /// Returns whether the gate after the last step was rejected. A retry then runs the last step again before requesting approval.
    /// </summary>
    private static bool RejectedAtEnd(Session session) => session.Reason == SessionReason.Rejected && session.Cursor > session.Steps.Length;

    private static void Resume(SessionTurn turn, int next, string words)
    {
        turn.Emit(new SessionResumed
        {
            To = turn.Session.Placement.Ready ? SessionState.Executing : SessionState.Queued,
            NextStep = next,
            Detail = words,
        });

        GoOnAfterPeople(turn);
    }

    private static Decision RollBackByHand(SessionTurn turn, RollBackSession asked)
    {
        var session = turn.Session;
        if (OpenQuestion(session) is { IsRollback: true } undoing) return AnswerFirst(undoing);
        if (asked.StepNumber is { } number)
        {
            if (NoSuchStep(session, number) is { } none) return none;
            var running = session.Run?.Key.Step == number && session.Plan.Steps[number - 1].Rollback is not null;
            if (!running && !Rollbacks.Can(session, number))
                return SessionTurn.Refuse(ApiError.NothingToRollBack,
                    $"step {number} has not run, has no rollback, or has already been rolled back");
        }
        else if (session.Run is null && Rollbacks.OfAll(session).IsEmpty)
        {
            return SessionTurn.Refuse(ApiError.NothingToRollBack, "none of the steps that ran has a rollback");
        }

        if (session.Run is { Stop.Pauses: false }) return SessionTurn.NoOp("already_stopping");
        turn.Emit(new SessionDirective
        {
            Directive = "rollback",
            Reason = asked.Reason,
            RollbackStep = asked.StepNumber,
            StopBy = session.Run is null ? null : turn.Now + turn.Options.StopTimeout,
        });
        if (session.Run is null) AfterStop(turn, asked.StepNumber, lost: false);
        return turn.Done();
    }

    /// <summary>Starts the rollback that an operator requested, now that no command is running.</summary>
    private static void AfterStop(SessionTurn turn, int? only, bool lost)
    {
        var session = turn.Session;
        var targets = only is { } number ? Rollbacks.Can(session, number) ? [number] : [] : Rollbacks.OfAll(session);
        var then = lost || only is not null ? AfterRollback.Pause : AfterRollback.Fail;
        if (!targets.IsEmpty)
            StartRollback(turn, targets, then, lost ? SessionReason.WorkerLost : SessionReason.RolledBack);
        else
            turn.Emit(
                new SessionPaused
                {
                    To = SessionState.Paused,
                    Reason = lost ? SessionReason.WorkerLost : null,
                    Detail = lost
                        ? "the worker was lost; none of the steps that may have run has a rollback"
                        : "stopped; none of the steps that ran has a rollback",
                }
            );
    }
}
