using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Domain.Sessions.Machine;

internal static partial class SessionMachine
{
    private static SessionDecision HandleResultFrame(SessionTurn turn, StepResultFrame frame)
    {
        var execution = turn.Session.Run!;
        if (frame.LastStreamSeq > execution.LastStreamSeq)
            return SessionTurn.CreateRefusal(ApiError.OutOfOrder, $"output chunk {execution.LastStreamSeq + 1} is missing", execution.LastStreamSeq);
        if (execution.IsInspection)
            return HandleInspectionResult(turn, frame);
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
            HandleLostStepExecution(turn, "restarted", StepReason.WorkerLost, SessionReason.WorkerLost, evidence);
        else if (execution.Key.IsRollback)
            HandleRollbackResult(turn, frame, verdict);
        else
            HandleStepResult(turn, frame, verdict, execution.Stop);
        return turn.ToAcceptedDecision(turn.Session.Run?.LastStreamSeq ?? frame.LastStreamSeq);
    }

    private static void HandleStepResult(SessionTurn turn, StepResultFrame frame, StepExecutionVerdict verdict, StopRequest? stop)
    {
        var number = frame.StepNumber;
        var step = turn.Session.Plan.Steps[number - 1];
        var execution = turn.Session.Run!;
        if (TryFinishItems(turn, ref frame, verdict, stop) || EndStepOrMove(turn, frame, ref verdict, stop) || TryFinishCancellation(turn, execution))
            return;
        // A step interrupted for a pause is not handled as unknown: the operator was told that it will run again, and the pause message
        // says where it may still be running.
        if (verdict.Outcome == StepOutcome.Unknown && !(stop is { Pauses: true } && verdict.Reason == StepReason.Cancelled))
            HandleUnknownOutcome(turn, number, isStopRequested: stop is not null);
        else if (frame.IsPartial && verdict.Outcome == StepOutcome.Failed && (stop is not null || CouldReverseOrRepeat(step)))
            PauseAtPartialChange(turn, number);
        else if (stop is { Pauses: false })
            StartRequestedRollback(turn, stop.RollbackStep, workerLost: false);
        else if (verdict.Reason is null)
            AdvanceSession(turn);
        else if (turn.Session.PauseRequested is not null && verdict.Reason == StepReason.Cancelled)
            PauseDuringStep(turn, number);
        else if (turn.Session.PauseRequested is { } pauseReason && WasRolloutHeldByPause(turn.Session, number))
            turn.EmitEvent(new SessionPaused
            {
                To = SessionState.Paused,
                Reason = SessionReason.StepFailed,
                Detail = $"{pauseReason}; {turn.Session.Labels.Mention(number)} {frame.Detail}",
            });
        else if (!TryAskWithoutUndo(turn, number) && !TryRepeatPreview(turn, number) && !TryPauseAtPreviewMismatch(turn, number))
            HandleStepFailure(turn, number, verdict.Reason == StepReason.PolicyDenied ? SessionReason.PolicyDenied : SessionReason.StepFailed);
    }

    private static void EmitStepEnded(SessionTurn turn, StepResultFrame frame, StepExecutionVerdict verdict)
    {
        var number = frame.StepNumber;
        var credentialIds = CredentialTracker.GetUsedCredentialIds(turn.Session, number, frame.CredentialIds);
        var shellChanges = ShellStateFold.FilterReportedChanges(turn.Session.Plan.Steps[number - 1], frame.ShellChanges);
        turn.EmitEvent(
            verdict.Reason is { } reason
                ? new StepFailed
                {
                    KeptFiles = frame.KeptFiles.IsDefaultOrEmpty ? default : frame.KeptFiles,
                    Step = number,
                    ExitCode = frame.ExitCode,
                    ExecutionMs = frame.ExecutionMs,
                    Attempt = frame.Attempt,
                    Outcome = verdict.Outcome,
                    CredentialIds = credentialIds,
                    Truncated = frame.Truncated,
                    Redactions = frame.Redactions,
                    Detail = frame.Detail,
                    Reason = reason,
                    IsUnchanged = verdict.IsUnchanged,
                    ShellChanges = shellChanges,
                    Unsaved = frame.Unsaved,
                    Findings = frame.Findings,
                }
                : new StepCompleted
                {
                    Outputs = frame.Outputs.IsDefaultOrEmpty ? default : frame.Outputs,
                    IsPreviewComplete = frame.IsPreviewComplete,
                    Unsaved = frame.Unsaved,
                    Findings = frame.Findings,
                    ShellChanges = shellChanges,
                    KeptFiles = frame.KeptFiles.IsDefaultOrEmpty ? default : frame.KeptFiles,
                    Step = number,
                    ExitCode = frame.ExitCode,
                    ExecutionMs = frame.ExecutionMs,
                    Attempt = frame.Attempt,
                    Outcome = verdict.Outcome,
                    CredentialIds = credentialIds,
                    Truncated = frame.Truncated,
                    Redactions = frame.Redactions,
                    Detail = frame.Detail,
                }
        );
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
        if (step is not null && isKnownWorker && (step.Settled.Contains(key) || PlannedInspection.IsAttempt(key.Attempt)))
            return SessionTurn.CreateNoOp("duplicate", report.Frame is StepOutputFrame output ? output.StreamSeq : 0);
        if (step is not null && isKnownWorker && !session.Ended && step.Unsettled == key && report.Frame is StepResultFrame result)
        {
            var hasStopped = result is { Status: StepOutcome.Unknown, ProcessesStopped: true } && IsAwaitingStopConfirmation(session, key);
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
            StartUnaskedRollback(
                turn, key.Step, RollbackStepSelector.SelectStepsAfterFailure(turn.Session, key.Step), AfterRollback.Pause, session.Reason);
        return new(turn.Session, turn.Events);
    }
}
