using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Simulation;

internal sealed partial class SimulatedWorker
{
    private int _commandCount;

    private void HandleFrame(SimulatedWorkerChannel channel, SessionFrame frame)
    {
        run.AddTimelineEntry(Name, $"got {frame.GetType().Name} {frame.AssignmentId} by {channel.Id}");
        if (frame is AssignFrame assign) OnAssign(assign);
        else if (frame is CommandFrame command) OnCommand(command);
        else if (frame is CancelFrame cancel) OnCancel(cancel);
    }

    private void OnAssign(AssignFrame frame)
    {
        if (_held.TryGetValue(frame.AssignmentId, out var held))
        {
            EnqueueFrame(SimulatedFrameFactory.CreateAck(frame, null));
            if (held.Preflight is { } preflight) EnqueueFrame(preflight);
            else if (!held.HasStartedPreflight && !held.IsClosing && !IsCustom) _ = RunPreflightAsync(held, _generation);
            return;
        }

        if (_journal.Released.Contains(frame.AssignmentId) || run.ShouldInjectFault(run.Plan.WorkerRefuses))
        {
            // The reference model knows only plain refusals.
            var isStale = run.GroundTruth.CommitsLostAt is not null && _journal.Released.Contains(frame.AssignmentId);
            EnqueueFrame(SimulatedFrameFactory.CreateAck(frame, isStale ? "stale_assignment" : "full"));
            return;
        }

        _journal.Accepted[frame.AssignmentId] = frame;
        _held[frame.AssignmentId] = held = new SimulatedAssignmentState(frame);
        _ = AcknowledgeAndRunPreflightAsync(held, _generation);
    }

    private async Task AcknowledgeAndRunPreflightAsync(SimulatedAssignmentState held, int generation)
    {
        if (run.ShouldInjectFault(run.Plan.Slow)) await run.DelayAsync(run.NextFaultDuration(run.Plan.Slow, 3, 9));
        if (!IsGenerationAlive(generation)) return;
        EnqueueFrame(SimulatedFrameFactory.CreateAck(held.Frame, null));
        if (!held.HasStartedPreflight) await RunPreflightAsync(held, generation);
    }

    /// <summary>Runs the pre-flight checks. The result is not journaled, so it is lost if the worker is killed before reporting it.</summary>
    private async Task RunPreflightAsync(SimulatedAssignmentState held, int generation)
    {
        held.HasStartedPreflight = true;
        await run.DelayAsync(_random.NextSeconds(0.01, 2));
        while (IsGenerationAlive(generation) && IsFrozen) await run.DelayAsync(TimeSpan.FromSeconds(1));
        if (!IsGenerationAlive(generation)) return;
        held.Preflight = SimulatedFrameFactory.CreatePreflight(held.Frame, !run.ShouldInjectFault(run.Plan.WorkerRefuses));
        EnqueueFrame(held.Preflight);
        if (!held.Preflight.Ok) CloseAssignment(held);
    }

    private void OnCommand(CommandFrame command)
    {
        var key = new RunKey(command.AssignmentId, command.StepNumber, command.Attempt, command.IsRollback);
        _receivedCommands.Add(key);
        if (!_held.TryGetValue(command.AssignmentId, out var held) || held.IsClosing)
        {
            run.RecordSituation(CoverageSituation.CommandNotHeld);
            EnqueueFrame(SimulatedFrameFactory.CreateUnassignedResult(command));
            return;
        }

        if (command.Hold && held.Running is { } running
            && (running.StepNumber, running.Attempt, running.IsRollback) == (key.Step, key.Attempt, key.IsRollback))
        {
            held.IsHoldRequested = true;
            // Without a journal entry, the command is still waiting for a slot or for the lease.
            held.IsStopRequested |= !_journal.Attempts.ContainsKey(key);
            return;
        }

        if (_journal.Attempts.TryGetValue(key, out var entry))
        {
            run.RecordSituation(CoverageSituation.CommandRepeated);
            if (entry.Result is { } result) EnqueueFrame(SimulatedFrameFactory.ToResultAfterRestart(result));
            return;
        }

        if (held.Running is not null) return;
        held.Running = command;
        (held.IsStopRequested, held.IsHoldRequested) = (command.Hold, false);
        _ = ExecuteCommandAsync(held, command, key, _generation);
    }

    private async Task ExecuteCommandAsync(SimulatedAssignmentState held, CommandFrame command, RunKey key, int generation)
    {
        if (!command.IsRollback && !IsCustom) await WaitForFreeSlotAsync(held, generation);
        if (!await TryAcquireLeaseAsync(held, generation)) return;
        var entry = _journal.Attempts[key] = new SimulatedJournalEntry(command.SessionId);
        if (RejectIfPreviewChanged(held, command, entry)) return;
        executionChecker.OnStepStarted(Name, command, () => IsGenerationAlive(generation));
        run.AddTimelineEntry(Name, $"runs {key.Assignment}/{key.Step}/{key.Attempt}{(key.IsRollback ? "/rollback" : "")}");
        EnqueueFrame(SimulatedFrameFactory.CreateStepStarted(command));
        var (minSeconds, maxSeconds) = run.ShouldInjectEvent(0.03, "StepHangs") ? (command.TimeoutS + 1.0, command.TimeoutS + 2.0) : (0.01, 8);
        var chunkCount = _random.NextInt(0, 3);
        var chunkDelay = _random.NextSeconds(minSeconds, maxSeconds) / (chunkCount + 1);
        var printed = SimulatedProcessOutput.Generate(_random, run.Secrets.Values, chunkCount);
        using var output = run.Secrets.OpenRedactionStream();
        var streamSeq = 0;
        if (printed.HasSecret) run.RecordSituation(printed.IsEncoded ? CoverageSituation.SecretEncoded : CoverageSituation.SecretPrinted);
        if (printed.IsSplit) run.RecordSituation(CoverageSituation.SecretSplit);
        var step = held.Frame.RunbookSteps[command.StepNumber - 1];
        var failureReason = step.Rollout is null
            ? null
            : await RunOnHostsAsync(
                held, command, step.Rollout, generation, host => EnqueueFrame(SimulatedFrameFactory.CreateHostProgress(command, ++streamSeq, host)));
        if (!IsGenerationAlive(generation))
            return;
        // A step on hosts reports its output through per-host progress instead.
        for (var i = 0; i <= chunkCount && step.Rollout is null; i++)
        {
            await run.DelayAsync(chunkDelay);
            while (IsGenerationAlive(generation) && IsFrozen) await run.DelayAsync(TimeSpan.FromSeconds(1));
            if (!IsGenerationAlive(generation)) return;
            if (held.IsStopRequested) break;
            EmitOutput(Encoding.UTF8.GetString(i < chunkCount ? output.Append(Encoding.UTF8.GetBytes(printed.Chunks[i])) : output.Complete()));
        }

        executionChecker.OnStepEnded(command);
        held.Running = null;
        if (step.Rollout is null && !held.IsStopRequested && maxSeconds < command.TimeoutS && run.ShouldInjectEvent(0.12, "StepFails"))
            failureReason = StepReason.ExitCode;
        StepReason? stopReason = held.IsStopRequested
            ? StepReason.Cancelled
            : maxSeconds > command.TimeoutS && step.Rollout is null ? StepReason.Timeout : null;
        entry.Result = SimulatedFrameFactory.CreateResult(command, stopReason ?? failureReason, _lastStreamSeq.GetValueOrDefault(key));
        if (entry.Result.Reason == StepReason.ExitCode && step.Connector is null && run.ShouldInjectEvent(0.3, "StepChangesNothing"))
            entry.Result = entry.Result with { IsUnchanged = true };
        if (stopReason is not null && !IsCustom && SimulatedSqlServer.HandlesStep(step) && !sqlServer.TryStopCommand(command))
            entry.Result = entry.Result with { Status = StepOutcome.Unknown };
        if (entry.Result.Status == StepOutcome.Succeeded && !step.Outputs.IsDefault)
            entry.Result = entry.Result with { Outputs = [CreateOutput(step.Outputs[0])] };
        run.AddTimelineEntry(Name, $"ended {key.Assignment}/{key.Step}/{key.Attempt}: {entry.Result.Status} {entry.Result.Reason}");
        EnqueueFrame(entry.Result);
        if (held.IsClosing) ReleaseAssignment(held);

        void EmitOutput(string text)
        {
            if (text.Length > 0) EnqueueFrame(SimulatedFrameFactory.CreateOutput(command, ++streamSeq, text));
        }
    }

    /// <summary>
    /// Reruns the step's preview just before the step starts. If the result differs from the approved one, reports the step as not run and
    /// returns true.
    /// </summary>
    private bool RejectIfPreviewChanged(SimulatedAssignmentState held, CommandFrame command, SimulatedJournalEntry entry)
    {
        var step = held.Frame.RunbookSteps[command.StepNumber - 1];
        if (command.IsRollback || step.Preview is not { Found: var previewOutput }) return false;
        if (command.Values.First(v => v.Name == previewOutput).Value == SimulatedPreviewSource.GetPreviewResult(run.Time.GetUtcNow())) return false;
        run.RecordSituation(CoverageSituation.PreviewChanged);
        EnqueueFrame(SimulatedFrameFactory.CreateStepStarted(command));
        held.Running = null;
        entry.Result = SimulatedFrameFactory.CreateResult(command, StepReason.DigestMismatch, 0) with { Status = StepOutcome.NotRun };
        EnqueueFrame(entry.Result);
        if (held.IsClosing) ReleaseAssignment(held);
        return true;
    }

    /// <summary>Waits in FIFO order until the worker is below its declared concurrency. Rollbacks skip this queue.</summary>
    private async Task WaitForFreeSlotAsync(SimulatedAssignmentState held, int generation)
    {
        held.QueueNumber = ++_commandCount;
        if (HasToWait())
        {
            run.RecordSituation(CoverageSituation.WaitedForTurn);
            if (!IsFrozen && !IsCutOff) _ = SendHeartbeatAsync(generation);
        }

        while (HasToWait()) await run.DelayAsync(TimeSpan.FromMilliseconds(100));
        held.QueueNumber = null;

        bool HasToWait() =>
            IsGenerationAlive(generation) && !held.IsStopRequested
                && (RunningStepCount >= maxConcurrency || _held.Values.Any(h => h.QueueNumber < held.QueueNumber));
    }

    /// <summary>Waits until the worker's lease is valid. Returns false if the step or the worker was stopped in the meantime (B05).</summary>
    private async Task<bool> TryAcquireLeaseAsync(SimulatedAssignmentState held, int generation)
    {
        if (_leaseUntil <= run.Time.GetUtcNow() - (Timing.OfflineTimeout - Timing.FailoverGrace))
            run.RecordSituation(CoverageSituation.ZombieHeldBack);
        await WaitForLeaseAsync(held, generation);
        if (!IsGenerationAlive(generation)) return false;
        if (!held.IsStopRequested) return true;
        var command = held.Running!;
        held.Running = null;
        EnqueueFrame(SimulatedFrameFactory.CreateResult(command, StepReason.Cancelled, 0));
        if (held.IsClosing) ReleaseAssignment(held);
        return false;
    }

    private async Task WaitForLeaseAsync(SimulatedAssignmentState held, int generation)
    {
        while (IsGenerationAlive(generation) && !held.IsStopRequested && (IsFrozen || run.Time.GetUtcNow() >= _leaseUntil))
        {
            if (!IsFrozen && !IsCutOff) await SendHeartbeatAsync(generation);
            await run.DelayAsync(TimeSpan.FromMilliseconds(500));
        }
    }

    private void OnCancel(CancelFrame cancel)
    {
        if (!_held.TryGetValue(cancel.AssignmentId, out var held)) return;
        if (cancel.StepNumber is null || held.Running?.StepNumber == cancel.StepNumber) held.IsStopRequested = true;
        if (cancel.StepNumber is null) CloseAssignment(held);
    }

    private void RevokeAssignment(AssignmentId assignment)
    {
        if (!_held.TryGetValue(assignment, out var held) || held.IsClosing) return;
        run.AddTimelineEntry(Name, $"revoked {assignment}");
        run.RecordSituation(CoverageSituation.Revoked);
        held.IsStopRequested = true;
        CloseAssignment(held);
    }

    private void CloseAssignment(SimulatedAssignmentState held)
    {
        held.IsClosing = true;
        if (held.Running is null) ReleaseAssignment(held);
    }

    private void ReleaseAssignment(SimulatedAssignmentState held)
    {
        _journal.Released.Add(held.Frame.AssignmentId);
        _held.Remove(held.Frame.AssignmentId);
    }

    /// <summary>Restores the assignments and unreported results that the previous process left in the journal.</summary>
    private void RecoverFromJournal()
    {
        foreach (var (id, frame) in _journal.Accepted)
            if (!_journal.Released.Contains(id)) _held[id] = new SimulatedAssignmentState(frame);
        foreach (var (key, entry) in _journal.Attempts)
        {
            if (entry.Reported) continue;
            run.RecordSituation(entry.Result is null ? CoverageSituation.UnknownAfterRestart : CoverageSituation.ResultFromJournal);
            entry.Result = entry.Result is { } result
                ? SimulatedFrameFactory.ToResultAfterRestart(result)
                : SimulatedFrameFactory.CreateUnknownResult(entry.Session, key) with { ProcessesStopped = true };
            EnqueueFrame(entry.Result);
        }
    }

    private NamedValue CreateOutput(StepOutputRule rule) => rule.IsList
        ? new(rule.Name, StepOutputReader.ExtractValue(rule, string.Join('\n', FlowPlanExtender.ListItems(run.Time.GetUtcNow())), out _)!)
        : new(rule.Name, SimulatedPreviewSource.GetPreviewResult(run.Time.GetUtcNow()));
}
