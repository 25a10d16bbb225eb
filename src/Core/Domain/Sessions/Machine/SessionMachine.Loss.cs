using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

internal static partial class SessionMachine
{
    private static Decision LoseWorker(SessionTurn turn, SessionInput.WorkerGone gone)
    {
        var session = turn.Session;
        if (session.Placement.Kind == PlacementKind.Offered)
            return FailAssignment(turn, AssignmentFailure.WorkerLost, "the worker was lost before it was ready", null);
        if (session.Run is not null)
        {
            LoseRun(turn, "lost", StepReason.WorkerLost, SessionReason.WorkerLost, gone.IsSilent ? LossEvidence.Silent : LossEvidence.Gone);
            return turn.Done();
        }

        if (session.Placement.Lost) return SessionTurn.NoOp("duplicate");
        var between = session.State == SessionState.Executing;
        turn.Emit(
            new WorkerLost
            {
                WorkerId = gone.Worker,
                AssignmentId = gone.Assignment,
                Reason = "lost",
                Fenced = between,
            }
        );
        if (between)
            turn.Emit(
                new SessionPaused
                {
                    To = SessionState.Paused,
                    Reason = SessionReason.WorkerLost,
                    Detail = "the worker was lost between steps",
                }
            );
        return turn.Done();
    }

    private static Decision HandleWorkerReconnected(SessionTurn turn, SessionInput.WorkerBack back)
    {
        if (!turn.Session.Placement.Lost) return turn.Done();
        turn.Emit(new WorkerRecovered { WorkerId = back.Worker, AssignmentId = back.Assignment });
        return turn.Done();
    }

    /// <summary>
    /// Releases the worker of a session that is waiting for a person. A worker that is shutting down keeps the assignment for when it
    /// returns. A slot that another session needs is released permanently.
    /// </summary>
    private static Decision LetWorkerGo(SessionTurn turn, SessionInput.WorkerWanted wanted)
    {
        if (wanted.IsStopping && turn.Session.Placement.Lost) return SessionTurn.NoOp("duplicate");
        turn.Emit(
            new WorkerLost
            {
                WorkerId = wanted.Worker,
                AssignmentId = wanted.Assignment,
                Reason = wanted.IsStopping ? WorkerLost.Stopped : WorkerLost.Released,
                Fenced = !wanted.IsStopping,
            }
        );
        return turn.Done();
    }

    /// <summary>
    /// Handles a running command whose outcome is unknown. The assignment is fenced, and the step is never retried automatically. If the
    /// interrupted work has stopped, its rollback runs under a new assignment. The session then pauses in every case.
    /// </summary>
    private static void LoseRun(SessionTurn turn, string how, StepReason stepReason, SessionReason reason, LossEvidence evidence)
    {
        var session = turn.Session;
        var (run, worker) = (session.Run!, session.Placement.Worker!.Value);
        var number = run.Key.Step;
        turn.Emit(new WorkerLost
        {
            Step = number,
            WorkerId = worker,
            AssignmentId = run.Key.Assignment,
            Reason = how,
            Fenced = true,
            Silent = evidence == LossEvidence.Silent,
            ProcessesStopped = evidence == LossEvidence.ProcessesStopped,
        });
        if (run.Key.IsRollback)
        {
            turn.Emit(new RollbackCompleted { Step = number, Attempt = run.Key.Attempt, Outcome = StepOutcome.Unknown, Reason = stepReason });
            turn.Emit(new SessionPaused { To = SessionState.Paused, Reason = SessionReason.RollbackFailed, Detail = LossWords.OfRollback(number) });
            return;
        }

        var step = session.Plan.Steps[number - 1];
        var left = StepHostFold.NotBegun(step, StepHostFold.Lost(session.Steps[number - 1].Hosts, step, stepReason)) is { } hosts ? "; " + hosts : "";
        turn.Emit(new StepFailed
        {
            Step = number,
            Attempt = run.Key.Attempt,
            Outcome = StepOutcome.Unknown,
            Reason = stepReason,
            Detail = LossWords.Step + left,
        });

        var pause = new SessionPaused { To = SessionState.Paused, Reason = reason, Detail = LossWords.OfStep(number) + left };
        var targets = FindRollbackAfterLoss(turn.Session, run);
        if (!targets.IsEmpty && !InterruptedWork.HasStopped(step, evidence)) WithholdRollback(turn, run, worker, pause);
        else if (run.Stop is { Pauses: false } stop) AfterStop(turn, stop.RollbackStep, lost: true);
        else if (!targets.IsEmpty) StartRollback(turn, targets, AfterRollback.Pause, reason);
        else turn.Emit(pause);
    }

    /// <summary>Returns the steps to roll back after a lost execution has stopped. Returns none if an operator had requested a pause.</summary>
    private static ImmutableArray<int> FindRollbackAfterLoss(Session session, Run run) => run.Stop switch
    {
        { Pauses: true } => [],
        { RollbackStep: { } only } => Rollbacks.Can(session, only) ? [only] : [],
        not null => Rollbacks.OfAll(session),
        null => session.Plan.Steps[run.Key.Step - 1] is { Rollback: not null } or { OnFailure: OnFailure.Rollback }
            ? Rollbacks.OfFailure(session, run.Key.Step)
            : [],
    };

    /// <summary>Pauses instead of rolling back, with a message that tells the operator what to check and how to continue.</summary>
    private static void WithholdRollback(SessionTurn turn, Run run, WorkerId worker, SessionPaused pause)
    {
        var session = turn.Session;
        var step = session.Plan.Steps[run.Key.Step - 1];
        var window = turn.Options.CrashConfirmationWindow;
        var canBeConfirmed = run.Stop is null && InterruptedWork.IsLocal(step);
        var check = InterruptedWork.DescribeCheck(step, session.Steps[step.Number - 1], worker.Value);
        var only = run.Stop?.RollbackStep is { } number ? $" --step {number}" : "";
        var automatic = canBeConfirmed
            ? $". If the worker restarts within {window.TotalMinutes:0} minutes and confirms that the step has stopped, the rollback starts automatically"
            : "";
        turn.Emit(pause with
        {
            Detail = $"{pause.Detail}; it may still take effect, so the rollback has not started. Check that {check}, "
                + $"then run 'cavra run rollback {session.Id}{only} --reason TEXT'{automatic}",
            RollbackIfStoppedBy = canBeConfirmed ? turn.Now + window : null,
        });
    }

    /// <summary>
    /// Returns whether the session is still in the pause that withheld this execution's rollback. Returns false once an operator has acted.
    /// </summary>
    private static bool AwaitsStopConfirmation(Session session, RunKey lost) =>
        session is { State: SessionState.Paused, RollbackIfStoppedBy: not null } && session.Cursor == lost.Step && !lost.IsRollback;

    /// <summary>Describes what would happen if the worker of the running command were declared lost. Nothing is stored.</summary>
    public static string AfterLoss(Session session, DecisionContext context, LossEvidence evidence)
    {
        var turn = new SessionTurn(session, context);
        LoseRun(turn, "lost", StepReason.WorkerLost, SessionReason.WorkerLost, evidence);
        return turn.Session.Rollback is { Remaining: { IsEmpty: false } steps } ? $"{StepWords.Of(steps)} will be rolled back" : "the run will pause";
    }

    /// <summary>
    /// Pauses for an operator when the worker's processes exited but the outcome of their remote work is unknown. That work may still be
    /// running, so a rollback or retry could race with it.
    /// </summary>
    private static void AfterUnknown(SessionTurn turn, int number) => turn.Emit(new SessionPaused
    {
        To = SessionState.Paused,
        Reason = SessionReason.StepFailed,
        Detail = LossWords.OfStep(number) + "; check its effects before you retry it"
            + (Rollbacks.Can(turn.Session, number) ? ", roll it back or resume the run" : " or resume the run"),
    });
}
