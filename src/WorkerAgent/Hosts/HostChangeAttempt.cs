using Cavra.Actors.Hosts.Changes;
using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Execution.Commands;
using Cavra.Actors.WorkerAgent.Hosts.Health;
using Cavra.Actors.WorkerAgent.Hosts.Preview;

namespace Cavra.Actors.WorkerAgent.Hosts;

/// <summary>Saves a host's state before one attempt of a step, and records and verifies it afterward.</summary>
internal sealed class HostChangeAttempt
{
    private readonly HostScriptClient _client;
    private readonly StepExecution _step;
    private readonly HostCommandEffects _effects;
    private readonly HostUseHints _hints;
    private readonly HostPreview? _preview;
    private HostSaveCall? _saveCall;
    private HostReport? _saved;

    internal HostChangeAttempt(HostScriptClient client)
    {
        _client = client;
        _step = client.Invocation.Step;
        _preview = _step.ApprovedPreview as HostPreview;
        var call = ConnectorCallFactory.CreateCall(_step, client.Invocation.Host, null);
        _effects = HostCommandAnalyzer.AnalyzeSaved(call.Step, call.Command);
        if (ServiceStopAnalyzer.ChangesFilesAfterStop(_effects.Operations))
            _preview = _preview?.AllowAnyContent();
        _hints = new(_step.Planned!.HostChange!, _effects);
    }

    internal HealthChecker? HealthChecker { get; init; }

    /// <summary>Why the host refuses an undo that the step can do without, or null.</summary>
    private string? UndoObstacle => _step.Planned!.HostChange!.IsUndoOptional && _saved is not null && IsRefusal(_saved)
        ? UndoChecker.DescribeObstacle(_saved, _client.Invocation)
        : null;

    /// <summary>Whether saving only offers an undo. It then adds no check, and so no failure or rollback.</summary>
    private bool IsOnlyOffered => _step.Planned is { OfferedUndo: not null } planned && !HostChangeItems.HasRequiredDiff(planned);

    /// <summary>No rollback restores a path in another user's directory, so it is not saved if the inspection has promised one.</summary>
    private bool SavesShared =>
        HostChangeScript.CanSaveShared(_step.Planned!) && (_step.ChangeScope!.CanRunUnsaved || !_step.Planned!.Inspection!.ChecksUndo);

    private string SaveHints => SavesShared ? $"shared,{_hints.Text}" : _hints.Text;

    /// <summary>Saves, runs the command and records, with as few calls as the host allows.</summary>
    /// <param name="runUnsaved">Runs the command without the lockout guard, which needs saved copies.</param>
    internal async Task<StepExecutionResult> RunAsync(
        Func<Task<StepExecutionResult>> runCommand, Func<Task<StepExecutionResult>> runUnsaved, CancellationToken cancellationToken)
    {
        if (IsOnlyOffered && FindUnplannedTarget() is not null)
        {
            var held = StepExecutionResult.CreateNotRun(StepReason.ExpectationFailed, "not started");
            return await HandleObstacleAsync("the values of earlier steps have changed its paths", held, runUnsaved);
        }

        await using var saveCall = _hints.ShouldQuiesce || _step.Planned!.Guard is not null ? null : _client.CreateSaveCall(SaveHints);
        _saveCall = saveCall;
        if (await SaveAsync(cancellationToken) is { } refusal)
            return UndoObstacle is { } obstacle ? await HandleObstacleAsync(obstacle, refusal, runUnsaved) : refusal;
        if (!_hints.ShouldQuiesce)
            return await CompleteAsync(await runCommand());
        var result = await QuiesceAsync(cancellationToken) ?? await CompleteAsync(await runCommand());
        if (result.Outcome != StepOutcome.NotRun)
            return result;
        return await RestoreAsync(result, result.Reason ?? StepReason.ExpectationFailed, $"only the services were stopped: {result.Detail}");
    }

    /// <summary>Returns null if the command may run, or else the result for the host.</summary>
    internal async Task<StepExecutionResult?> SaveAsync(CancellationToken cancellationToken)
    {
        if (FindUnplannedTarget() is { } target)
            return StepExecutionResult.CreateNotRun(StepReason.PolicyDenied, _step.Redactor.MaskText(
                $"with the values of earlier steps, the command changes {target}, which its automatic rollback does not cover"));
        _saved = await (_saveCall?.SaveAsync(cancellationToken) ?? _client.SendAsync($"save {SaveHints}", cancellationToken));
        if (_saved.HasFailed)
            return _saved.Result with { Outcome = StepOutcome.NotRun, Detail = DescribeSaveFailure(_saved.Result) };
        return _preview?.FindMismatchBefore(_saved.GetFiles("before")) is { } path
            ? await CompleteAsync(StepExecutionResult.CreateNotRun(StepReason.DigestMismatch, $"{path} has changed since the preview"))
            : null;
    }

    /// <summary>Records the state that the command left, even if the step was stopped, and restores it if it is not the approved one.</summary>
    internal async Task<StepExecutionResult> CompleteAsync(StepExecutionResult result)
    {
        // The command may still be running. Without a record, a rollback asks an operator first.
        if (result.Outcome == StepOutcome.Unknown || result.IsRecorded)
            return result;
        var outcome = DescribeOutcome(result);
        var recorded = _saveCall is null ? null : await _saveCall.TryRecordAsync(outcome);
        recorded ??= await _client.SendAsync($"record {_saved!.GetValue("entry")} {outcome}", CancellationToken.None);
        await _client.ReportChangesAsync(_saved!, recorded);
        var isUnchanged = !recorded.HasFailed && recorded.Has("unchanged") && !_step.Planned!.HostChange!.IsPartial;
        foreach (var service in recorded.GetLines("stopped"))
            await _client.WriteAsync($"Warning: {service[0]} did not stay up after it was started.\n");
        if (IsOnlyOffered && !_saved!.Has("offered"))
        {
            var isUnrecorded = recorded.HasFailed && result.Outcome != StepOutcome.NotRun;
            return result with { IsUnchanged = isUnchanged && HostChangeObserver.HasFailedByItself(result), IsUndoRefused = isUnrecorded };
        }

        if (result.Outcome == StepOutcome.Succeeded && recorded.GetValue("unmerged") is { } tree)
            result = Fail(result, StepReason.ExpectationFailed, $"git left conflict markers in some files of {tree}");
        result = await ReportOutageAsync(result, recorded);
        if (_saved!.Has("offered") && result.Outcome != StepOutcome.NotRun)
            return CompleteOffered(result with { IsUnchanged = isUnchanged && HostChangeObserver.HasFailedByItself(result) }, recorded);
        if (recorded.GetValue("unhealthy") is { } unhealthy)
            return Fail(result with { HasOnlyFailedRead = false }, result.Reason ?? StepReason.ExpectationFailed, unhealthy);
        result = result with { IsUnchanged = isUnchanged && HostChangeObserver.HasFailedByItself(result) };
        if (result.Outcome == StepOutcome.Succeeded && recorded.GetValue("starting") is { } starting)
            return HealthChecker.FailAsStarting(result, starting, canRecheck: _step.Planned!.Guard is null);
        if (HealthChecker is not null && !isUnchanged)
            result = await HealthChecker.ExamineAsync(result);
        if (result.Outcome != StepOutcome.Succeeded && !result.HasOnlyFailedRead)
            return result;
        if (recorded.HasFailed)
            return Fail(result, StepReason.ConnectionLost, $"the command succeeded, but its changes were not recorded: {recorded.Result.Detail}");
        if (_preview?.FindMismatchAfter(_saved!.GetFiles("before"), recorded.GetFiles("after")) is not { } mismatch)
            return result;
        if (result.Health is { KeepReason: KeepReason.NewImage })
            return Fail(result, StepReason.DigestMismatch, mismatch);
        return await RestoreAsync(result, StepReason.DigestMismatch, mismatch);
    }

    /// <summary>If a service is down, the failure is the change's own, and not that of a read after it.</summary>
    private async Task<StepExecutionResult> ReportOutageAsync(StepExecutionResult result, HostReport recorded)
    {
        if (FailedReadDetector.DescribeOutage(result, recorded) is not { } outage)
            return result;
        await _client.Invocation.Pump.WriteStatusAsync($"{_client.Invocation.Host!.Name}: {outage}\n");
        return result with { HasOnlyFailedRead = false, Detail = $"{result.Detail}, and {outage}" };
    }

    /// <summary>An undo that is only offered adds no check, and so no failure or rollback.</summary>
    private static StepExecutionResult CompleteOffered(StepExecutionResult result, HostReport recorded) =>
        result with { IsUndoRefused = true, IsUndoOffered = !recorded.HasFailed };

    private static string? DescribeSaveFailure(StepExecutionResult failure) => failure.Reason switch
    {
        StepReason.Unreachable or StepReason.HostKeyChanged or StepReason.Cancelled => failure.Detail,
        StepReason.ConnectionLost => "the connection was lost before the command started, so nothing was changed. Retry the step",
        _ => $"nothing was changed, because no automatic rollback is possible: {failure.Detail}. To run it anyway, give it a rollback command or mark it as irreversible (--no-rollback)",
    };

    /// <summary>Runs the command unsaved if its approvers knew of that. Otherwise the run asks them again.</summary>
    private async Task<StepExecutionResult> HandleObstacleAsync(string obstacle, StepExecutionResult refusal, Func<Task<StepExecutionResult>> run)
    {
        var isInspected = _step.Planned!.Inspection is not null;
        if (!_step.ChangeScope!.CanRunUnsaved)
        {
            var detail = $"not started: it has {UndoChecker.FormatRefusal(obstacle)}";
            return isInspected ? refusal with { UndoObstacle = obstacle, Detail = detail } : refusal;
        }

        if (HostChangeItems.IsUndoUnchecked(_step.Planned) || !isInspected || _step.ChangeScope.IsUndoOffered)
            await _client.Invocation.Pump.WriteStatusAsync($"{_client.Invocation.Host!.Name}: {UndoChecker.FormatRefusal(obstacle)}\n");
        var result = await run();
        if (result.Outcome == StepOutcome.NotRun)
            return result;
        return result with { IsUndoRefused = true, UndoObstacle = isInspected ? obstacle : null };
    }

    /// <summary>A host on which the script itself fails, as with a restricted shell, can still run a step that needs no copies.</summary>
    private bool IsRefusal(HostReport saved) =>
        UndoChecker.IsRefusal(saved) || (IsOnlyOffered && saved is { HasFailed: true, Result.Reason: StepReason.ExitCode });

    private string DescribeOutcome(StepExecutionResult result)
    {
        if (result.ExitCode != 0 && !result.HasOnlyFailedRead)
            return "failed";
        return _effects.CanSkipOperations ? "unknown" : "complete";
    }

    /// <summary>Performs the stops with which the command begins, and saves the files again. Returns null if the command may run.</summary>
    private async Task<StepExecutionResult?> QuiesceAsync(CancellationToken cancellationToken)
    {
        var stopped = await _client.SendAsync($"quiesce {_saved!.GetValue("entry")}", cancellationToken);
        if (stopped.HasFailed)
            return stopped.Result;
        _saved = await _client.SendAsync($"save {SaveHints}", cancellationToken);
        if (_saved.HasFailed)
            return _saved.Result with { Outcome = StepOutcome.NotRun };
        return null;
    }

    private async Task<StepExecutionResult> RestoreAsync(StepExecutionResult result, StepReason reason, string cause)
    {
        var number = _step.Planned!.Number;
        var restored = await _client.RestoreAsync($"{number} {number} {number} part", "-", CancellationToken.None);
        var outcome = restored.HasFailed || restored.Has("token")
            ? $"It was not restored: {restored.Result.Detail ?? "it has changed again"}"
            : "The step's changes were restored";
        return Fail(result, reason, $"{cause}. {outcome}");
    }

    private static StepExecutionResult Fail(StepExecutionResult result, StepReason reason, string detail) =>
        result with { Outcome = StepOutcome.Failed, Reason = reason, Detail = detail, Outputs = default };

    /// <summary>The plan was made with predicted shell variables and placeholders for outputs, so the final command is analyzed again.</summary>
    private string? FindUnplannedTarget()
    {
        var planned = _step.Planned!;
        if (planned is { HasOutsideState: false, Template: null or { Command: null } } || planned.HostChange!.IsPartial)
            return null;
        var items = _effects.Operations.SelectMany(HostChangeItems.ListSaved).ToList();
        var expected = planned.HostChange.Items.Where(item => item.IsChangedPath && item.Action != HostChangeItem.Listed);
        // Each host saves the paths of all hosts' values, and its own command has only some of them.
        if (planned.Template is { FillsHostChange: true } && _effects.Problem is null)
            expected = [];
        return items.Where(item => item.Action != "cd").Except(planned.HostChange.Items).FirstOrDefault()?.Target
            ?? (expected.Except(items).Any() ? "an unknown path" : null);
    }
}
