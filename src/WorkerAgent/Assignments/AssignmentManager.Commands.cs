using Cavra.Actors.Wire;
using Cavra.Actors.WorkerAgent.Journal;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.WorkerAgent.Assignments;

internal sealed partial class AssignmentManager
{
    private void OnCommand(CommandFrame command)
    {
        var key = new StepKey(command.AssignmentId, command.StepNumber, command.Attempt, command.IsRollback);
        lock (_lock)
        {
            if (!_assignments.TryGetValue(command.AssignmentId, out var assignment) || assignment.Frame.SessionId != command.SessionId
                || assignment.IsClosing)
            {
                RejectFrame(command, ApiError.StaleAssignment);
                // Send a result even if this worker held the assignment earlier, so that the session does not wait for one forever.
                outbox.Enqueue(StepFrameFactory.CreateNotAssignedResult(command));
                return;
            }

            if (assignment.Current is { IsReported: false } current && current.Key == key)
            {
                if (command.Hold)
                    current.RequestPause();
                return;
            }

            if (TryHandleDuplicateCommand(key))
                return;
            if (!assignment.TryAdmitAttempt(key))
            {
                RejectFrame(command, "stale_attempt");
                return;
            }

            // A session runs one command at a time. A new command is valid only if the previous one was cancelled or reported and is
            // finishing.
            if (assignment.Current is { IsReported: false } && !assignment.Current.StopSource.IsCancellationRequested)
            {
                RejectFrame(command, "step_running");
                return;
            }

            var execution = new ActiveStepExecution(key)
            {
                EarlierSteps = assignment.GetStepsBefore(command.StepNumber),
                LaterSteps = assignment.GetStepsAfter(command.StepNumber),
                ConnectionDemand = assignment.ConnectionDemand,
            };
            if (command.Hold)
                execution.StopSource.Cancel();
            assignment.Current = execution;
            assignment.PendingWork = ExecuteCommandAsync(assignment, execution, command, assignment.PendingWork);
        }
    }

    /// <summary>
    /// Returns true if this or the previous worker process already executed the command. The known result is resent, and the command is
    /// never run again.
    /// </summary>
    private bool TryHandleDuplicateCommand(StepKey key)
    {
        if (journal.FindStep(key) is not { Progress: not StepProgress.Intended } journalStep)
            return false;
        LogDuplicateCommand(logger, journalStep.Session.Value, key.Step, key.Attempt);
        if (journalStep.Result is { } result)
            outbox.Enqueue(StepFrameFactory.CreateRecoveredResult(journalStep, result));
        else if (journalStep.Progress == StepProgress.Started)
            outbox.Enqueue(StepFrameFactory.CreateUnknownResult(journalStep));
        return true;
    }

    private async Task ExecuteCommandAsync(HeldAssignment assignment, ActiveStepExecution execution, CommandFrame command, Task previousWork)
    {
        // Yield to free the receive loop, which must keep running to receive a cancellation.
        await Task.Yield();
        await previousWork;
        try
        {
            await runner.RunAndReportAsync(assignment.Frame, assignment.FindStep(command.StepNumber), command, execution);
        }
        catch (Exception error)
        {
            // The runner handles all step and machine failures, so this is a bug in the runner. The session still needs a result.
            LogStepRunnerFailed(logger, command.SessionId.Value, command.StepNumber, error);
            ReportResult(StepFrameFactory.CreateWorkerFaultResult(
                command, mayHaveRun: journal.FindStep(execution.Key) is { Progress: not StepProgress.Intended }), execution);
        }
        finally
        {
            lock (_lock)
            {
                if (ReferenceEquals(assignment.Current, execution))
                    assignment.Current = null;
            }

            execution.Dispose();
        }
    }

    private void ReportResult(StepResultFrame result, ActiveStepExecution execution)
    {
        if (execution.IsReported)
            return;
        AppendInBackground(new EndedRecord(execution.Key, result));
        execution.IsReported = true;
        outbox.Enqueue(result);
    }

    private void OnCancel(CancelFrame cancel)
    {
        lock (_lock)
        {
            if (!_assignments.TryGetValue(cancel.AssignmentId, out var assignment))
            {
                RejectFrame(cancel, ApiError.StaleAssignment);
                return;
            }

            LogSessionCancelled(logger, cancel.SessionId.Value, cancel.AssignmentId.Value, cancel.Reason);
            outbox.Enqueue(new AckFrame { MessageId = cancel.MessageId, IdempotencyKey = cancel.IdempotencyKey });
            // With a step number, only that step is stopped and the session may continue here with a rollback. Without one, the assignment
            // ends.
            if (assignment.Current is { } execution && (cancel.StepNumber ?? execution.Key.Step) == execution.Key.Step)
            {
                execution.StopSource.Cancel();
                // A run that ends while it waits for its step to stop was cancelled a second time.
                if (cancel.StepNumber is null && execution.IsStopRequested)
                    execution.KillSource.Cancel();
                execution.IsStopRequested |= cancel.StepNumber is not null;
            }

            if (cancel.StepNumber is null)
            {
                assignment.ShouldRetainFiles = cancel.KeepFiles;
                CloseAssignment(assignment);
            }
        }
    }

    private void OnAck(AckFrame ack)
    {
        if (ack.MessageId is null || outbox.FindByMessageId(ack.MessageId) is not { } sent)
            return;
        if (ack.Code is not null && AckCodes.IsRetryable(ack.Code))
        {
            // The server could not accept a valid frame yet. Resend all unacknowledged frames in order.
            _ = ResendAfterDelayAsync();
            return;
        }

        if (ack.Code == ApiError.MalformedFrame)
            LogMalformedFrame(logger, sent.GetType().Name, ack.Path ?? "?", ack.Expected ?? "?");
        _resendBackoff.Reset();
        outbox.AcknowledgeControlFrame(ack.MessageId);
        if (sent is StepResultFrame result)
        {
            var key = new StepKey(result.AssignmentId, result.StepNumber, result.Attempt, result.IsRollback);
            outbox.DiscardStepOutput(key);
            AppendInBackground(new ReportedRecord(key));
        }

        if (ack.Code == ApiError.StaleAssignment && sent is SessionFrame frame)
            RevokeAssignments([frame.AssignmentId]);
    }

    private async Task ResendAfterDelayAsync()
    {
        if (Interlocked.Exchange(ref _isResendScheduled, 1) != 0)
            return;
        await Task.Delay(MinResendDelay + _resendBackoff.GetNextDelay(), time);
        Volatile.Write(ref _isResendScheduled, 0);
        outbox.RequeueUnacknowledged();
    }

    private void RejectFrame(SessionFrame frame, string code)
    {
        LogFrameRejected(logger, frame.SessionId.Value, frame.AssignmentId.Value, code);
        outbox.Enqueue(new AckFrame { MessageId = frame.MessageId, IdempotencyKey = frame.IdempotencyKey, Code = code });
    }

    private static void CancelCurrentCommand(HeldAssignment assignment)
    {
        if (assignment.Current is { } execution)
            execution.StopSource.Cancel();
    }

    /// <summary>Marks the assignment as closing, and releases it after its last process exits.</summary>
    private void CloseAssignment(HeldAssignment assignment)
    {
        if (assignment.IsClosing)
            return;
        assignment.IsClosing = true;
        assignment.PendingWork = ReleaseAssignmentAsync(assignment, assignment.PendingWork);
    }

    private async Task ReleaseAssignmentAsync(HeldAssignment assignment, Task previousWork)
    {
        await Task.Yield();
        await previousWork;
        var id = assignment.Frame.AssignmentId;
        await runner.ReleaseSessionResourcesAsync(id);
        RetainOrDeleteFolder(assignment);
        outbox.DiscardAssignmentFrames(id);
        AppendInBackground(new ReleasedRecord(id));
        lock (_lock)
        {
            _assignments.Remove(id);
            if (_assignments.Count == 0)
                _empty.TrySetResult();
        }
    }
}
