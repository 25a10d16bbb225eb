using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Loops;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

internal static partial class SessionMachine
{
    private static SessionDecision HandleWorkerDisconnected(SessionTurn turn, SessionInput.WorkerDisconnected disconnect)
    {
        var session = turn.Session;
        if (session.Placement.Kind == PlacementKind.Offered)
            return turn.Placement.FailAssignment(AssignmentFailure.WorkerLost, "the worker was lost before it was ready", null);
        if (session.Run is not null)
        {
            HandleLostStepExecution(turn, "lost", StepReason.WorkerLost, SessionReason.WorkerLost, disconnect.IsSilent
                ? WorkerLossEvidence.Silent
                : WorkerLossEvidence.Gone);
            return turn.ToAcceptedDecision();
        }

        if (session.Placement.Lost) return SessionTurn.CreateNoOp("duplicate");
        var isBetweenSteps = session.State == SessionState.Executing;
        turn.EmitEvent(
            new WorkerLost
            {
                WorkerId = disconnect.Worker,
                AssignmentId = disconnect.Assignment,
                Reason = "lost",
                Fenced = isBetweenSteps,
            }
        );
        if (isBetweenSteps)
            turn.EmitEvent(
                new SessionPaused
                {
                    To = SessionState.Paused,
                    Reason = SessionReason.WorkerLost,
                    Detail = "the worker was lost between steps",
                }
            );
        return turn.ToAcceptedDecision();
    }

    /// <summary>
    /// Handles a running command whose outcome is unknown. The assignment is fenced, and the step is never retried automatically. If the
    /// interrupted work has stopped, its rollback runs under a new assignment. The session then pauses in every case.
    /// </summary>
    private static void HandleLostStepExecution(
        SessionTurn turn, string lossReason, StepReason stepReason, SessionReason reason, WorkerLossEvidence evidence)
    {
        var session = turn.Session;
        var (execution, worker) = (session.Run!, session.Placement.Worker!.Value);
        var number = execution.Key.Step;
        turn.EmitEvent(new WorkerLost
        {
            Step = number,
            WorkerId = worker,
            AssignmentId = execution.Key.Assignment,
            Reason = lossReason,
            Fenced = true,
            Silent = evidence == WorkerLossEvidence.Silent,
            ProcessesStopped = evidence == WorkerLossEvidence.ProcessesStopped,
        });
        if (execution.IsInspection) HandleLostInspection(turn, reason);
        else if (execution.Key.IsRollback) PauseForUnknownRollbackOutcome(turn, execution, stepReason);
        else HandleLostCommand(turn, worker, stepReason, reason, evidence);
    }

    private static void HandleLostCommand(SessionTurn turn, WorkerId worker, StepReason stepReason, SessionReason reason, WorkerLossEvidence evidence)
    {
        var session = turn.Session;
        var execution = session.Run!;
        var number = execution.Key.Step;

        var step = ItemBinder.GetRunningStep(session, number);
        var unstartedSuffix = StepHostFold.DescribeUnstartedHosts(
            step, StepHostFold.MarkHostsUnknown(session.Steps[number - 1].Hosts, step, stepReason)) is { } hosts ? "; " + hosts : "";
        if (ItemFold.ListRunning(session.Steps[number - 1]) is [_, ..] items)
            unstartedSuffix = $"; it was at {ItemFormatter.MentionAll(items)}{unstartedSuffix}";
        turn.EmitEvent(new StepFailed
        {
            Step = number,
            Attempt = execution.Key.Attempt,
            Outcome = StepOutcome.Unknown,
            Reason = stepReason,
            Detail = WorkerLossMessages.StepOutcomeUnknown + unstartedSuffix + GuardRules.DescribePendingRevert(step),
        });
        if (TryFinishCancellation(turn, execution)) return;

        var pause = new SessionPaused
        {
            To = SessionState.Paused,
            Reason = reason,
            Detail = WorkerLossMessages.FormatUnknownStepOutcome(turn.Session.Labels.Mention(number))
                + unstartedSuffix + GuardRules.DescribePendingRevert(step),
        };
        var rollbackSteps = GetRollbackStepsAfterLoss(turn.Session, execution);
        if (!rollbackSteps.IsEmpty && !InterruptedStepAnalyzer.HasStopped(step, evidence)) WithholdRollback(turn, execution, worker, pause);
        else if (execution.Stop is { Pauses: false } stop) StartRequestedRollback(turn, stop.RollbackStep, workerLost: true);
        else if (!rollbackSteps.IsEmpty) StartUnaskedRollback(turn, number, rollbackSteps, AfterRollback.Pause, reason);
        else turn.EmitEvent(pause);
    }

    private static void PauseForUnknownRollbackOutcome(SessionTurn turn, Run execution, StepReason stepReason)
    {
        var number = execution.Key.Step;
        turn.EmitEvent(
            new RollbackCompleted { Step = number, Attempt = execution.Key.Attempt, Outcome = StepOutcome.Unknown, Reason = stepReason });
        if (TryFinishCancellation(turn, execution)) return;
        turn.EmitEvent(new SessionPaused
        {
            To = SessionState.Paused,
            Reason = SessionReason.RollbackFailed,
            Detail = WorkerLossMessages.FormatUnknownRollbackOutcome(turn.Session.Labels.Mention(number)),
        });
    }

    /// <summary>Returns the steps to roll back after a lost execution has stopped. Returns none if an operator had requested a pause.</summary>
    private static ImmutableArray<int> GetRollbackStepsAfterLoss(Session session, Run execution) => execution.Stop switch
    {
        { Pauses: true } => [],
        { RollbackStep: { } stepNumber } => RollbackStepSelector.CanRollBack(session, stepNumber) ? [stepNumber] : [],
        not null => RollbackStepSelector.SelectAllSteps(session),
        null => RollbackStepSelector.SelectStepsAfterLoss(session, execution.Key.Step),
    };

    /// <summary>Pauses instead of rolling back, with a message that tells the operator what to check and how to continue.</summary>
    private static void WithholdRollback(SessionTurn turn, Run execution, WorkerId worker, SessionPaused pause)
    {
        var session = turn.Session;
        var step = session.Plan.Steps[execution.Key.Step - 1];
        var window = turn.Options.CrashConfirmationWindow;
        var canBeConfirmed = execution.Stop is null && InterruptedStepAnalyzer.RunsOnlyOnWorker(step);
        var check = InterruptedStepAnalyzer.DescribeRollbackPrecheck(step, session.Steps[step.Number - 1], worker.Value);
        var stepOption = execution.Stop?.RollbackStep is { } number ? $" --step {number}" : "";
        var automatic = canBeConfirmed
            ? $". If the worker restarts within {window.TotalMinutes:0} minutes and confirms that the step has stopped, the rollback starts automatically"
            : "";
        var risk = RunChangeAnalyzer.CanMakeChanges(turn, step.Number) ? "take effect" : "be running";
        turn.EmitEvent(pause with
        {
            Detail = $"{pause.Detail}; the step may still {risk}, so the rollback has not started. Check that {check}, "
                + $"then run 'cavra run rollback {session.Id}{stepOption} --reason TEXT'{automatic}",
            RollbackIfStoppedBy = canBeConfirmed ? turn.Now + window : null,
        });
    }

    /// <summary>
    /// Returns whether the session is still in the pause that withheld this execution's rollback. Returns false once an operator has acted.
    /// </summary>
    private static bool IsAwaitingStopConfirmation(Session session, RunKey lost) =>
        session is { State: SessionState.Paused, RollbackIfStoppedBy: not null } && session.Cursor == lost.Step && !lost.IsRollback;

    /// <summary>Describes what would happen if the worker of the running command were declared lost. Nothing is stored.</summary>
    public static string DescribeWorkerLossEffect(Session session, DecisionContext context, WorkerLossEvidence evidence)
    {
        var turn = new SessionTurn(session, context);
        HandleLostStepExecution(turn, "lost", StepReason.WorkerLost, SessionReason.WorkerLost, evidence);
        return turn.Session.Rollback is { Remaining: { IsEmpty: false } steps }
            ? $"{session.Labels.Mention(steps)} will be rolled back"
            : "the run will pause";
    }

    /// <summary>
    /// Pauses for an operator when the worker's processes exited but the outcome of their remote work is unknown. That work may still be
    /// running, so a rollback or retry could race with it. A scheduled check has nothing to race with, and fails so that the next one runs.
    /// </summary>
    private static void HandleUnknownOutcome(SessionTurn turn, int number, bool isStopRequested)
    {
        var detail = WorkerLossMessages.FormatUnknownStepOutcome(turn.Session.Labels.Mention(number))
            + GuardRules.DescribePendingRevert(turn.Session.Plan.Steps[number - 1]);
        if (!isStopRequested && RunChangeAnalyzer.IsScheduledCheck(turn, number))
        {
            turn.EmitEvent(new SessionFailed { To = SessionState.Failed, Reason = SessionReason.StepFailed, Detail = detail + "; it only reads" });
            return;
        }

        detail += RunChangeAnalyzer.CanMakeChanges(turn, number) ? "; check its effects before you retry it" : "; it only reads, so you can retry it";
        turn.EmitEvent(new SessionPaused
        {
            To = SessionState.Paused,
            Reason = SessionReason.StepFailed,
            Detail = detail + (RollbackStepSelector.CanRollBack(turn.Session, number) ? ", roll it back or resume the run" : " or resume the run"),
        });
    }
}
