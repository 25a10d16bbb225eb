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
            if (!_held.TryGetValue(command.AssignmentId, out var held) || held.Frame.SessionId != command.SessionId || held.IsClosing)
            {
                Refuse(command, ApiError.StaleAssignment);
                // Send a result even if this worker held the assignment earlier, so that the session does not wait for one forever.
                outbox.Add(StepReports.NotHeld(command));
                return;
            }

            if (held.Current is { IsReported: false } current && current.Key == key)
            {
                if (command.Hold)
                    current.Hold();
                return;
            }

            if (Repeats(key))
                return;
            if (!held.Admit(key))
            {
                Refuse(command, "stale_attempt");
                return;
            }

            // A session runs one command at a time. A new command is valid only if the previous one was cancelled or reported and is
            // finishing.
            if (held.Current is { IsReported: false } && !held.Current.Stop.IsCancellationRequested)
            {
                Refuse(command, "step_running");
                return;
            }

            var run = new ActiveRun(key) { Later = held.After(command.StepNumber) };
            if (command.Hold)
                run.Stop.Cancel();
            held.Current = run;
            held.Tail = Run(held, run, command, held.Tail);
        }
    }

    /// <summary>
    /// Returns true if this or the previous worker process already executed the command. The known result is resent, and the command is
    /// never run again.
    /// </summary>
    private bool Repeats(StepKey key)
    {
        if (journal.Find(key) is not { Progress: not StepProgress.Intended } known)
            return false;
        LogRepeated(log, known.Session.Value, key.Step, key.Attempt);
        if (known.Result is { } result)
            outbox.Add(StepReports.AfterRestart(known, result));
        else if (known.Progress == StepProgress.Started)
            outbox.Add(StepReports.Unknown(known));
        return true;
    }

    private async Task Run(Assignment held, ActiveRun run, CommandFrame command, Task before)
    {
        // Yield to free the receive loop, which must keep running to receive a cancellation.
        await Task.Yield();
        await before;
        try
        {
            await runner.Run(held.Frame, held.Step(command.StepNumber), command, run);
        }
        catch (Exception error)
        {
            // The runner handles all step and machine failures, so this is a bug in the runner. The session still needs a result.
            LogFault(log, command.SessionId.Value, command.StepNumber, error);
            Tell(StepReports.Faulted(command, mayHaveRun: journal.Find(run.Key) is { Progress: not StepProgress.Intended }), run);
        }
        finally
        {
            lock (_lock)
            {
                if (ReferenceEquals(held.Current, run))
                    held.Current = null;
            }

            run.Dispose();
        }
    }

    private void Tell(StepResultFrame result, ActiveRun run)
    {
        if (run.IsReported)
            return;
        Note(new EndedRecord(run.Key, result));
        run.IsReported = true;
        outbox.Add(result);
    }

    private void OnCancel(CancelFrame cancel)
    {
        lock (_lock)
        {
            if (!_held.TryGetValue(cancel.AssignmentId, out var held))
            {
                Refuse(cancel, ApiError.StaleAssignment);
                return;
            }

            LogCancelled(log, cancel.SessionId.Value, cancel.AssignmentId.Value, cancel.Reason);
            outbox.Add(new AckFrame { MessageId = cancel.MessageId, IdempotencyKey = cancel.IdempotencyKey });
            // With a step number, only that step is stopped and the session may continue here with a rollback. Without one, the assignment
            // ends.
            if (cancel.StepNumber is not { } step || held.Current?.Key.Step == step)
                Stop(held);
            if (cancel.StepNumber is null)
            {
                held.KeepsFiles = cancel.KeepFiles;
                Close(held);
            }
        }
    }

    private void OnAck(AckFrame ack)
    {
        if (ack.MessageId is null || outbox.Find(ack.MessageId) is not { } sent)
            return;
        if (ack.Code is not null && AckCodes.AsksAgain(ack.Code))
        {
            // The server could not accept a valid frame yet. Resend all unacknowledged frames in order.
            _ = RewindSoon();
            return;
        }

        if (ack.Code == ApiError.MalformedFrame)
            LogMalformed(log, sent.GetType().Name, ack.Path ?? "?", ack.Expected ?? "?");
        _rewindPause.Reset();
        outbox.Acknowledge(ack.MessageId);
        if (sent is StepResultFrame result)
        {
            var key = new StepKey(result.AssignmentId, result.StepNumber, result.Attempt, result.IsRollback);
            outbox.Forget(key);
            Note(new ReportedRecord(key));
        }

        if (ack.Code == ApiError.StaleAssignment && sent is SessionFrame frame)
            Revoke([frame.AssignmentId]);
    }

    private async Task RewindSoon()
    {
        if (Interlocked.Exchange(ref _rewinding, 1) != 0)
            return;
        await Task.Delay(RewindPause + _rewindPause.Next(), time);
        Volatile.Write(ref _rewinding, 0);
        outbox.Rewind();
    }

    private void Refuse(SessionFrame frame, string code)
    {
        LogRefused(log, frame.SessionId.Value, frame.AssignmentId.Value, code);
        outbox.Add(new AckFrame { MessageId = frame.MessageId, IdempotencyKey = frame.IdempotencyKey, Code = code });
    }

    private static void Stop(Assignment held)
    {
        if (held.Current is { } run)
            run.Stop.Cancel();
    }

    /// <summary>Marks the assignment as closing, and releases it after its last process exits.</summary>
    private void Close(Assignment held)
    {
        if (held.IsClosing)
            return;
        held.IsClosing = true;
        held.Tail = Release(held, held.Tail);
    }

    private async Task Release(Assignment held, Task before)
    {
        await Task.Yield();
        await before;
        var id = held.Frame.AssignmentId;
        await runner.End(id);
        LeaveFolder(held);
        outbox.Forget(id);
        Note(new ReleasedRecord(id));
        lock (_lock)
        {
            _held.Remove(id);
            if (_held.Count == 0)
                _empty.TrySetResult();
        }
    }
}
