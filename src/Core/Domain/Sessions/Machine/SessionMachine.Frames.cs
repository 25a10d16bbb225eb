using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Handles the reports of workers.</summary>
internal static partial class SessionMachine
{
    private static SessionDecision HandleAssignmentAck(SessionTurn turn, AssignmentAckFrame ack)
    {
        if (ack.Accepted) return turn.ToAcceptedDecision();

        // The worker's journal has a past that the database lacks, even if no server noticed the loss.
        if (ack.Reason == ApiError.StaleAssignment && LostCommitRules.CanRepeatChange(turn))
            return ReconcileLostCommits(turn.Session, restoreId: null, turn.DecisionContext);
        return turn.Placement.FailAssignment(AssignmentFailure.Refused, ack.Reason ?? "the worker declined the assignment", null);
    }

    private static SessionDecision HandlePreflightResult(SessionTurn turn, PreflightFrame preflight)
    {
        if (!preflight.Ok)
        {
            var failed = preflight.Checks.FirstOrDefault(c => !c.Ok);
            return turn.Placement.FailAssignment(
                AssignmentFailure.AssignmentError,
                failed is null ? "pre-flight checks failed" : $"pre-flight check {failed.Name}: {failed.Detail}",
                preflight
            );
        }

        if (WindowRules.IsMissed(turn.Session, turn.DecisionContext)) return Accept(turn, turn.Window.FailAsMissed());
        if (turn.Session.Placement.IsOutdated) return turn.Placement.LeaveOutdatedWorker();
        turn.MarkWorkerReady();
        if (turn.Session.State == SessionState.Rollback) turn.Rollbacks.ResumeOnWorker();
        else Continue(turn, Continuation.AdvanceWithoutDelay);
        return turn.ToAcceptedDecision();
    }

    private static SessionDecision HandleResultFrame(SessionTurn turn, StepResultFrame frame)
    {
        var execution = turn.Session.Run!;
        if (frame.LastStreamSeq > execution.LastStreamSeq)
            return SessionTurn.CreateRefusal(ApiError.OutOfOrder, $"output chunk {execution.LastStreamSeq + 1} is missing", execution.LastStreamSeq);
        if (execution.IsInspection)
            return Accept(turn, HandleInspectionFrame(turn, frame), frame.LastStreamSeq);
        if (StepHostFold.FindUnknownHost(turn.Session.Plan.Steps[frame.StepNumber - 1], frame.Hosts) is { } unknownHost)
            return SessionTurn.CreateRefusal(
                ApiError.ValidationFailed, $"step {frame.StepNumber} does not run on host {unknownHost}", execution.LastStreamSeq);
        turn.Output.EnsureStepStarted();
        if (!frame.Hosts.IsDefaultOrEmpty)
            turn.Output.EmitHostProgress(execution.Key, execution.LastStreamSeq + 1, frame.Hosts);
        if (execution.LastStreamSeq == 0)
        {
            turn.Output.EmitUnstreamed("stdout", frame.Stdout);
            turn.Output.EmitUnstreamed("stderr", frame.Stderr);
        }

        if (FollowRules.IsFollowRunning(turn.Session) && FollowRules.EndsFollow(frame.Reason))
            frame = frame with { Status = StepOutcome.Succeeded, Reason = null, ExitCode = null, Detail = "stopped following the log" };
        var step = turn.Session.Plan.Steps[frame.StepNumber - 1];
        var verdict = StepExecutionVerdict.FromResultFrame(frame, step, execution.Key.IsRollback, turn.Session.Steps[frame.StepNumber - 1]);
        var evidence = frame.ProcessesStopped ? WorkerLossEvidence.ProcessesStopped : WorkerLossEvidence.Gone;
        if (verdict is { Outcome: StepOutcome.Unknown, Reason: StepReason.WorkerLost })
            Continue(turn, turn.Losses.HandleLostExecution("restarted", StepReason.WorkerLost, SessionReason.WorkerLost, evidence));
        else if (execution.Key.IsRollback)
            Continue(turn, turn.Rollbacks.HandleResult(frame, verdict));
        else
            Continue(turn, HandleStepResult(turn, frame, verdict, execution.Stop));
        return turn.ToAcceptedDecision(turn.Session.Run?.LastStreamSeq ?? frame.LastStreamSeq);
    }

    private static Continuation HandleInspectionFrame(SessionTurn turn, StepResultFrame frame)
    {
        // A worker that has restarted sends its hosts with the result, and has lost the report.
        var hasRestarted = frame.Reason == StepReason.WorkerLost || !frame.Hosts.IsDefaultOrEmpty;
        return hasRestarted
            ? turn.Losses.HandleLostExecution("restarted", StepReason.WorkerLost, SessionReason.WorkerLost, WorkerLossEvidence.Gone)
            : turn.Inspections.HandleResult(frame);
    }

    private static Continuation HandleStepResult(SessionTurn turn, StepResultFrame frame, StepExecutionVerdict verdict, StopRequest? stop)
    {
        var number = frame.StepNumber;
        var step = turn.Session.Plan.Steps[number - 1];
        var execution = turn.Session.Run!;
        if (turn.Loops.FinishItems(ref frame, verdict, stop) is { } afterItems) return afterItems;
        if (turn.Moves.EndStepOrMove(frame, ref verdict, stop) is { } afterMove) return afterMove;
        if (turn.Stops.TryFinishCancellation(execution)) return Continuation.Wait;
        // A step interrupted for a pause is not handled as unknown: the operator was told that it will run again, and the pause message
        // says where it may still be running.
        if (verdict.Outcome == StepOutcome.Unknown && !(stop is { Pauses: true } && verdict.Reason == StepReason.Cancelled))
        {
            turn.Losses.HandleUnknownOutcome(number, isStopRequested: stop is not null);
            return Continuation.Wait;
        }

        if (frame.IsPartial && verdict.Outcome == StepOutcome.Failed && (stop is not null || FailureHandler.CouldReverseOrRepeat(step)))
            return turn.Failures.PauseAtPartialChange(number);
        if (stop is { Pauses: false })
            return turn.Rollbacks.StartRequested(stop.RollbackStep, workerLost: false);
        if (verdict.Reason is not { } reason)
            return Continuation.Advance;
        if (turn.Stops.TryPauseAfterFailure(number, reason, frame.Detail))
            return Continuation.Wait;
        var cause = reason == StepReason.PolicyDenied ? SessionReason.PolicyDenied : SessionReason.StepFailed;
        return turn.Drift.HandleMismatch(number) ?? turn.Failures.HandleStepFailure(number, cause);
    }

    /// <summary>
    /// Handles a frame that does not belong to the running attempt. A result that was already accepted is reported as a duplicate, even
    /// after the session ends. A result for an attempt with an unknown outcome records the outcome and can start a withheld rollback. All
    /// other frames, and that result too, are refused as stale.
    /// </summary>
    private static SessionDecision HandleStaleFrame(SessionTurn turn, SessionInput.FrameReceived report)
    {
        var session = turn.Session;
        var key = report.Frame switch
        {
            StepStartedFrame f => new RunKey(f.AssignmentId, f.StepNumber, f.Attempt, f.IsRollback),
            StepOutputFrame f => new RunKey(f.AssignmentId, f.StepNumber, f.Attempt, f.IsRollback),
            StepResultFrame f => new RunKey(f.AssignmentId, f.StepNumber, f.Attempt, f.IsRollback),
            _ => default,
        };
        var step = key.Step >= 1 && key.Step <= session.Steps.Length ? session.Steps[key.Step - 1] : null;
        var isKnownWorker = session.Former?.Placement.Worker == report.Worker || session.Placement.Worker == report.Worker;
        if (step is not null && isKnownWorker && (step.Settled.Contains(key) || UnnumberedPreview.IsAttempt(key.Attempt)))
            return SessionTurn.CreateNoOp("duplicate", report.Frame is StepOutputFrame output ? output.StreamSeq : 0);
        if (step is not null && isKnownWorker && !session.Ended && step.Unsettled == key && report.Frame is StepResultFrame result)
        {
            var hasStopped = result is { Status: StepOutcome.Unknown, ProcessesStopped: true }
                && WorkerLossHandler.IsAwaitingStopConfirmation(session, key);
            if (hasStopped || result.Status != StepOutcome.Unknown) return RecordLateResult(turn, report.Worker, key, result, hasStopped);
        }

        return SessionTurn.CreateRefusal(ApiError.StaleAssignment, $"assignment {report.Frame.AssignmentId} is no longer valid");
    }

    private static SessionDecision.LateResultRecorded RecordLateResult(
        SessionTurn turn, WorkerId worker, RunKey key, StepResultFrame result, bool hasStopped)
    {
        var session = turn.Session;
        var verdict = StepExecutionVerdict.FromResultFrame(result, session.Plan.Steps[key.Step - 1], key.IsRollback, session.Steps[key.Step - 1]);
        var hosts = StepHostFold.FilterUnchangedReports(result.Hosts);
        turn.EmitEvent(new WorkerRecovered
        {
            Step = key.Step,
            WorkerId = worker,
            AssignmentId = key.Assignment,
            // A worker that was frozen also lost its host connections, so the outcome remains unknown.
            Outcome = verdict.Reason == StepReason.ConnectionLost ? StepOutcome.Unknown : verdict.Outcome,
            ExitCode = result.ExitCode,
            Attempt = key.Attempt,
            IsRollback = key.IsRollback,
            // Do not update hosts once the session has moved on: dispatched commands chose their hosts from the earlier state.
            Hosts = session.Run is null && session.Cursor == key.Step && !key.IsRollback ? hosts : default,
            ProcessesStopped = hasStopped,
        });
        if (hasStopped && turn.Now <= session.RollbackIfStoppedBy)
        {
            var withheld = RollbackStepSelector.SelectStepsAfterFailure(turn.Session, key.Step);
            Continue(turn, turn.Rollbacks.StartUnrequested(key.Step, withheld, AfterRollback.Pause, session.Reason));
        }

        return new(turn.Session, turn.Events);
    }

    private static SessionDecision HandleWorkerDisconnected(SessionTurn turn, SessionInput.WorkerDisconnected disconnect)
    {
        var session = turn.Session;
        if (session.Placement.Kind == PlacementKind.Offered)
            return turn.Placement.FailAssignment(AssignmentFailure.WorkerLost, "the worker was lost before it was ready", null);
        if (session.Run is not null)
        {
            var evidence = disconnect.IsSilent ? WorkerLossEvidence.Silent : WorkerLossEvidence.Gone;
            return Accept(turn, turn.Losses.HandleLostExecution("lost", StepReason.WorkerLost, SessionReason.WorkerLost, evidence));
        }

        if (session.Placement.Lost) return SessionTurn.CreateNoOp("duplicate");
        turn.Losses.RecordIdleLoss(disconnect);
        return turn.ToAcceptedDecision();
    }

    /// <summary>Describes what would happen if the worker of the running command were declared lost. Nothing is stored.</summary>
    public static string DescribeWorkerLossEffect(Session session, DecisionContext context, WorkerLossEvidence evidence)
    {
        var turn = new SessionTurn(session, context);
        Continue(turn, turn.Losses.HandleLostExecution("lost", StepReason.WorkerLost, SessionReason.WorkerLost, evidence));
        return turn.Session.Rollback is { Remaining: { IsEmpty: false } steps }
            ? $"{session.Labels.Mention(steps)} will be rolled back"
            : "the run will pause";
    }
}
