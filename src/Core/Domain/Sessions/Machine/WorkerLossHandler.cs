using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Loops;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Handles a lost worker, and a command whose outcome is unknown.</summary>
internal sealed class WorkerLossHandler(SessionTurn turn)
{
    /// <summary>Records the loss of a worker that was running no command.</summary>
    public void RecordIdleLoss(SessionInput.WorkerDisconnected disconnect)
    {
        var isBetweenSteps = turn.Session.State == SessionState.Executing;
        turn.EmitEvent(
            new WorkerLost { WorkerId = disconnect.Worker, AssignmentId = disconnect.Assignment, Reason = "lost", Fenced = isBetweenSteps });
        if (isBetweenSteps)
            turn.EmitStop(SessionState.Paused, SessionReason.WorkerLost, "the worker was lost between steps");
    }

    /// <summary>
    /// Handles a running command whose outcome is unknown. The assignment is fenced, and the step is never retried automatically. If the
    /// interrupted work has stopped, its rollback runs under a new assignment. The session then pauses in every case.
    /// </summary>
    public Continuation HandleLostExecution(
        string lossReason, StepReason stepReason, SessionReason reason, WorkerLossEvidence evidence)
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
        if (execution.IsInspection) return turn.Inspections.HandleLoss(reason);
        if (!execution.Key.IsRollback) return HandleLostCommand(worker, stepReason, reason, evidence);
        PauseForUnknownRollbackOutcome(execution, stepReason);
        return Continuation.Wait;
    }

    private Continuation HandleLostCommand(WorkerId worker, StepReason stepReason, SessionReason reason, WorkerLossEvidence evidence)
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
        if (turn.Stops.TryFinishCancellation(execution)) return Continuation.Wait;

        var pause = new SessionPaused
        {
            To = SessionState.Paused,
            Reason = reason,
            Detail = WorkerLossMessages.FormatUnknownStepOutcome(turn.Session.Labels.Mention(number))
                + unstartedSuffix + GuardRules.DescribePendingRevert(step),
        };
        var rollbackSteps = GetRollbackStepsAfterLoss(turn.Session, execution);
        if (!rollbackSteps.IsEmpty && !InterruptedStepAnalyzer.HasStopped(step, evidence)) WithholdRollback(execution, worker, pause);
        else if (execution.Stop is { Pauses: false } stop) return turn.Rollbacks.StartRequested(stop.RollbackStep, workerLost: true);
        else if (!rollbackSteps.IsEmpty) return turn.Rollbacks.StartUnrequested(number, rollbackSteps, AfterRollback.Pause, reason);
        else turn.EmitEvent(pause);
        return Continuation.Wait;
    }

    private void PauseForUnknownRollbackOutcome(Run execution, StepReason stepReason)
    {
        var number = execution.Key.Step;
        turn.EmitEvent(
            new RollbackCompleted { Step = number, Attempt = execution.Key.Attempt, Outcome = StepOutcome.Unknown, Reason = stepReason });
        if (turn.Stops.TryFinishCancellation(execution)) return;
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
    private void WithholdRollback(Run execution, WorkerId worker, SessionPaused pause)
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
    public static bool IsAwaitingStopConfirmation(Session session, RunKey lost) =>
        session is { State: SessionState.Paused, RollbackIfStoppedBy: not null } && session.Cursor == lost.Step && !lost.IsRollback;

    /// <summary>
    /// Pauses for an operator when the worker's processes exited but the outcome of their remote work is unknown. That work may still be
    /// running, so a rollback or retry could race with it. A scheduled check has nothing to race with, and fails so that the next one runs.
    /// </summary>
    public void HandleUnknownOutcome(int number, bool isStopRequested)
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
