using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Simulation;

internal sealed partial class SimulatedWorker
{
    private int _commands;

    private void Handle(Connection from, SessionFrame frame)
    {
        run.Note(Name, $"got {frame.GetType().Name} {frame.AssignmentId} by {from.Id}");
        if (frame is AssignFrame assign) OnAssign(assign);
        else if (frame is CommandFrame command) OnCommand(command);
        else if (frame is CancelFrame cancel) OnCancel(cancel);
    }

    private void OnAssign(AssignFrame frame)
    {
        if (_held.TryGetValue(frame.AssignmentId, out var held))
        {
            Tell(WorkerFrames.Ack(frame, null));
            if (held.Preflight is { } known) Tell(known);
            else if (!held.Checking && !held.Closing && !IsOfOldProgram) _ = Check(held, _life);
            return;
        }

        if (_journal.Released.Contains(frame.AssignmentId) || run.Strikes(run.Plan.WorkerRefuses))
        {
            Tell(WorkerFrames.Ack(frame, "full"));
            return;
        }

        _journal.Taken[frame.AssignmentId] = frame;
        _held[frame.AssignmentId] = held = new HeldAssignment(frame);
        _ = Ready(held, _life);
    }

    private async Task Ready(HeldAssignment held, int life)
    {
        if (run.Strikes(run.Plan.Slow)) await run.Pause(run.Lasts(run.Plan.Slow, 3, 9));
        if (!Lives(life)) return;
        Tell(WorkerFrames.Ack(held.Frame, null));
        if (!held.Checking) await Check(held, life);
    }

    /// <summary>Runs the pre-flight checks. The result is not journaled, so it is lost if the worker is killed before reporting it.</summary>
    private async Task Check(HeldAssignment held, int life)
    {
        held.Checking = true;
        await run.Pause(_dice.Seconds(0.01, 2));
        while (Lives(life) && IsFrozen) await run.Pause(TimeSpan.FromSeconds(1));
        if (!Lives(life)) return;
        held.Preflight = WorkerFrames.Preflight(held.Frame, !run.Strikes(run.Plan.WorkerRefuses));
        Tell(held.Preflight);
        if (!held.Preflight.Ok) Close(held);
    }

    private void OnCommand(CommandFrame command)
    {
        var key = new RunKey(command.AssignmentId, command.StepNumber, command.Attempt, command.IsRollback);
        _got.Add(key);
        if (!_held.TryGetValue(command.AssignmentId, out var held) || held.Closing)
        {
            run.Reach(Situation.CommandNotHeld);
            Tell(WorkerFrames.NotHeld(command));
            return;
        }

        if (command.Hold && held.Running is { } now && (now.StepNumber, now.Attempt, now.IsRollback) == (key.Step, key.Attempt, key.IsRollback))
        {
            held.HoldAsked = true;
            held.StopAsked |= held.Waits is not null;
            return;
        }

        if (_journal.Runs.TryGetValue(key, out var known))
        {
            run.Reach(Situation.CommandRepeated);
            if (known.Result is { } result) Tell(WorkerFrames.AfterRestart(result));
            return;
        }

        if (held.Running is not null) return;
        held.Running = command;
        (held.StopAsked, held.HoldAsked) = (command.Hold, false);
        _ = Run(held, command, key, _life);
    }

    private async Task Run(HeldAssignment held, CommandFrame command, RunKey key, int life)
    {
        if (!command.IsRollback && !IsOfOldProgram) await Turn(held, life);
        if (!await HasLease(held, life)) return;
        var entry = _journal.Runs[key] = new JournalRun(command.SessionId);
        if (LooksOther(held, command, entry)) return;
        executions.Starts(Name, command, () => Lives(life));
        run.Note(Name, $"runs {key.Assignment}/{key.Step}/{key.Attempt}{(key.IsRollback ? "/rollback" : "")}");
        Tell(WorkerFrames.Started(command));
        var (least, most) = run.Happens(0.03, "StepHangs") ? (command.TimeoutS + 1.0, command.TimeoutS + 2.0) : (0.01, 8);
        var pieces = _dice.Between(0, 3);
        var length = _dice.Seconds(least, most) / (pieces + 1);
        var printed = PrintedText.Draw(_dice, run.Secrets.Values, pieces);
        using var output = run.Secrets.Open();
        var told = 0;
        if (printed.HasSecret) run.Reach(printed.IsEncoded ? Situation.SecretEncoded : Situation.SecretPrinted);
        if (printed.IsSplit) run.Reach(Situation.SecretSplit);
        var step = held.Frame.RunbookSteps[command.StepNumber - 1];
        var problem = step.Rollout is null
            ? null
            : await RollOut(held, command, step.Rollout, life, host => Tell(WorkerFrames.Hosts(command, ++told, host)));
        if (!Lives(life))
            return;
        // A step on hosts reports its output through per-host progress instead.
        for (var at = 0; at <= pieces && step.Rollout is null; at++)
        {
            await run.Pause(length);
            while (Lives(life) && IsFrozen) await run.Pause(TimeSpan.FromSeconds(1));
            if (!Lives(life)) return;
            if (held.StopAsked) break;
            Show(Encoding.UTF8.GetString(at < pieces ? output.Append(Encoding.UTF8.GetBytes(printed.Pieces[at])) : output.Complete()));
        }

        executions.Ends(command);
        held.Running = null;
        if (step.Rollout is null && !held.StopAsked && most < command.TimeoutS && run.Happens(0.12, "StepFails")) problem = StepReason.ExitCode;
        StepReason? stopped = held.StopAsked ? StepReason.Cancelled : most > command.TimeoutS && step.Rollout is null ? StepReason.Timeout : null;
        entry.Result = WorkerFrames.Result(command, stopped ?? problem, _sent.GetValueOrDefault(key));
        if (stopped is not null && !IsOfOldProgram && SimulatedServer.Serves(step) && !server.Stops(command))
            entry.Result = entry.Result with { Status = StepOutcome.Unknown };
        if (entry.Result.Status == StepOutcome.Succeeded && !step.Outputs.IsDefault)
            entry.Result = entry.Result with { Outputs = [new("effect", ChangingWorld.Effect(run.Time.GetUtcNow()))] };
        run.Note(Name, $"ended {key.Assignment}/{key.Step}/{key.Attempt}: {entry.Result.Status} {entry.Result.Reason}");
        Tell(entry.Result);
        if (held.Closing) Release(held);

        void Show(string text)
        {
            if (text.Length > 0) Tell(WorkerFrames.Output(command, ++told, text));
        }
    }

    /// <summary>
    /// Reruns the step's preview just before the step starts. If the result differs from the approved one, reports the step as not run and
    /// returns true.
    /// </summary>
    private bool LooksOther(HeldAssignment held, CommandFrame command, JournalRun entry)
    {
        var step = held.Frame.RunbookSteps[command.StepNumber - 1];
        if (command.IsRollback || step.Preview is not { Found: var found }) return false;
        if (command.Values.First(v => v.Name == found).Value == ChangingWorld.Effect(run.Time.GetUtcNow())) return false;
        run.Reach(Situation.PreviewChanged);
        Tell(WorkerFrames.Started(command));
        held.Running = null;
        entry.Result = WorkerFrames.Result(command, StepReason.DigestMismatch, 0) with { Status = StepOutcome.NotRun };
        Tell(entry.Result);
        if (held.Closing) Release(held);
        return true;
    }

    /// <summary>Waits in FIFO order until the worker is below its declared concurrency. Rollbacks skip this queue.</summary>
    private async Task Turn(HeldAssignment held, int life)
    {
        held.Waits = ++_commands;
        if (HasToWait())
        {
            run.Reach(Situation.WaitedForTurn);
            if (!IsFrozen && !IsCutOff) _ = BeatOnce(life);
        }

        while (HasToWait()) await run.Pause(TimeSpan.FromMilliseconds(100));
        held.Waits = null;

        bool HasToWait() => Lives(life) && !held.StopAsked && (StepsAtOnce >= room || _held.Values.Any(h => h.Waits < held.Waits));
    }

    /// <summary>Waits until the worker's lease is valid. Returns false if the step or the worker was stopped in the meantime (B05).</summary>
    private async Task<bool> HasLease(HeldAssignment held, int life)
    {
        if (_leaseUntil <= run.Time.GetUtcNow() - (Timing.OfflineTimeout - Timing.FailoverGrace)) run.Reach(Situation.ZombieHeldBack);
        await AwaitLease(held, life);
        if (!Lives(life)) return false;
        if (!held.StopAsked) return true;
        var command = held.Running!;
        held.Running = null;
        Tell(WorkerFrames.Result(command, StepReason.Cancelled, 0));
        if (held.Closing) Release(held);
        return false;
    }

    private async Task AwaitLease(HeldAssignment held, int life)
    {
        while (Lives(life) && !held.StopAsked && (IsFrozen || run.Time.GetUtcNow() >= _leaseUntil))
        {
            if (!IsFrozen && !IsCutOff) await BeatOnce(life);
            await run.Pause(TimeSpan.FromMilliseconds(500));
        }
    }

    private void OnCancel(CancelFrame cancel)
    {
        if (!_held.TryGetValue(cancel.AssignmentId, out var held)) return;
        if (cancel.StepNumber is null || held.Running?.StepNumber == cancel.StepNumber) held.StopAsked = true;
        if (cancel.StepNumber is null) Close(held);
    }

    private void Revoke(AssignmentId assignment)
    {
        if (!_held.TryGetValue(assignment, out var held) || held.Closing) return;
        run.Note(Name, $"revoked {assignment}");
        run.Reach(Situation.Revoked);
        held.StopAsked = true;
        Close(held);
    }

    private void Close(HeldAssignment held)
    {
        held.Closing = true;
        if (held.Running is null) Release(held);
    }

    private void Release(HeldAssignment held)
    {
        _journal.Released.Add(held.Frame.AssignmentId);
        _held.Remove(held.Frame.AssignmentId);
    }

    /// <summary>Restores the assignments and unreported results that the previous process left in the journal.</summary>
    private void Recover()
    {
        foreach (var (id, frame) in _journal.Taken)
            if (!_journal.Released.Contains(id)) _held[id] = new HeldAssignment(frame);
        foreach (var (key, entry) in _journal.Runs)
        {
            if (entry.Reported) continue;
            run.Reach(entry.Result is null ? Situation.UnknownAfterRestart : Situation.ResultFromJournal);
            entry.Result = entry.Result is { } known
                ? WorkerFrames.AfterRestart(known)
                : WorkerFrames.Unknown(entry.Session, key) with { ProcessesStopped = true };
            Tell(entry.Result);
        }
    }
}
