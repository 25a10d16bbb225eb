using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Hosts.Inspections;
using Cavra.Actors.Hosts.Terminals;
using Cavra.Actors.Policy.SensitiveReads;
using Cavra.Actors.Runbooks.Previews;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Changes;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Execution.Commands;
using Cavra.Actors.WorkerAgent.Hosts.Compose;
using Cavra.Actors.WorkerAgent.Hosts.Copying;
using Cavra.Actors.WorkerAgent.Hosts.Preview;
using Cavra.Actors.WorkerAgent.Hosts.Probes;

namespace Cavra.Actors.WorkerAgent.Hosts.Inspections;

/// <summary>
/// Inspects one host before a change is approved: its diff, its matches, its undo and its sudo rules (ADR 47). Just before the command,
/// it repeats only the diff or the list.
/// </summary>
internal sealed class HostInspector(
    StepCommandRunner commands, CommandInvocation invocation, PreviewContentReader contents, InspectedPreviewCache cache)
{
    private readonly StepExecution _step = invocation.Step;
    private readonly PlannedHost _host = invocation.Host!;
    private readonly PlannedStep _change =
        invocation.Step.PreviewedStep ?? PreviewStepFactory.FindInspected(invocation.Step.Planned!, invocation.Step.LaterSteps)!;

    /// <summary>Before a stop, a project has queued edits, and earlier commands may have taken away its undo.</summary>
    private bool RechecksProject => _step.ChangeScope?.Recheck is not null && _change.HostChange?.Probe is { ListsContainers: true };

    internal async Task<StepExecutionResult> InspectAsync(CancellationToken cancellationToken)
    {
        var readsOwnEdits = _change.HostChange?.Probe is { ListsContainers: true } && !DiffOperations.List(_change).IsEmpty;
        if (_step.IsPreview && _change.HostChange?.Probe is not null && !readsOwnEdits && !RechecksProject)
            return await new HostProbeRunner(commands, invocation).PreviewAsync(cancellationToken);
        var report = await AskHostAsync(cancellationToken);
        if (_change.Copy is { RefusedPaths: not null } download)
            return AgentDownloadVerdict.Create(download, hasCredentials: report.GetValue("credential") is not null);
        if (!_change.Inspection!.Searches.IsDefault)
            return JudgeSearches(report);
        if (RechecksProject && FindNewUndoObstacle(report) is { } lost)
            return StepExecutionResult.CreateNotRun(StepReason.DigestMismatch, _step.Redactor.MaskText($"it has {UndoChecker.FormatRefusal(lost)}"));
        var diff = _change.Inspection!.Items.IsEmpty ? null : await InspectedDiff.CalculateAsync(report, invocation, contents, cancellationToken);
        try
        {
            cancellationToken.ThrowIfCancellationRequested();
            var (obstacle, isOffered) = _step.IsPreview ? default : await JudgeAsync(report, diff);
            var result = await ShowEffectAsync(report, diff, obstacle, cancellationToken);
            result = result with { UndoObstacle = obstacle, IsUndoRefused = obstacle is not null || isOffered, IsUndoOffered = isOffered };
            if (!_step.IsPreview && result.Reason is null && report.Result.Reason is StepReason.Unreachable or StepReason.HostKeyChanged)
                result = result with { Reason = report.Result.Reason };
            result = result with { HasOnlyPublicFiles = diff is { IsPrivate: false, Preview.HasOnlyPublicFiles: true } };
            if (!_step.IsPreview && !_change.Inspection.Scripts.IsDefault && await ShowScriptsAsync(cancellationToken))
                result = result with { HasPrivateDiff = true };
            if (!_step.IsPreview && await new MirrorReporter(invocation, _change).ShowAsync(report, cancellationToken))
                result = result with { HasPrivateDiff = true };
            if (!_step.IsPreview && !_change.Inspection.IsEstimate)
                cache.Replace(invocation, _change, result);
            return result;
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            return StepExecutionResult.CreateNotRun(StepReason.Cancelled, "the step was stopped");
        }
    }

    private Task<bool> ShowScriptsAsync(CancellationToken cancellationToken) =>
        new NamedScriptInspector(commands, invocation, _change).ShowAsync(cancellationToken);

    private string? FindNewUndoObstacle(HostReport report) => _step.ChangeScope!.CanRunUnsaved
        ? null
        : new InspectionVerdict(report, _change, _host, new PendingChanges(_step, _host.Name).Earlier).FindUndoObstacle(expected: null);

    private Task<HostReport> AskHostAsync(CancellationToken cancellationToken)
    {
        var command = StepShellState.GetCommandWithState(_change, isRollback: false);
        var hints = new HostUseHints(_change.HostChange ?? new(), HostCommandAnalyzer.AnalyzeSaved(_change, command));
        var request = _step.IsPreview && !RechecksProject ? "diff" : hints.Text;
        return new HostScriptClient(commands, invocation).InspectAsync(_change, request, cancellationToken);
    }

    /// <summary>Succeeds only if every account has completed its searches without finding credentials.</summary>
    private StepExecutionResult JudgeSearches(HostReport report)
    {
        // The read will skip this host, and report that it is down. Nobody needs to approve that.
        if (report.Result.Reason == StepReason.Unreachable && _change.Inspection!.Searches.All(search => search.IsNamedFile))
            return new() { Outcome = StepOutcome.Succeeded, ExitCode = 0, Reason = StepReason.Unreachable, Detail = report.Result.Detail };
        var isSearched = !report.HasFailed && report.GetLines("searched").Count() >= Math.Max(1, _change.Inspection!.Accounts.Length);
        string problem;
        if (report.GetValue("credential") is { } path)
            problem = $"it would print {path}, which can contain credentials";
        else if (!isSearched)
            problem = $"its files could not be checked: {report.GetValue("unavailable") ?? report.Result.Detail}";
        else
            return new() { Outcome = StepOutcome.Succeeded, ExitCode = 0, ReusedLogin = report.Result.ReusedLogin };
        return StepExecutionResult.CreateNotRun(StepReason.ExitCode, UndoChecker.Shorten(_step.Redactor.MaskText(problem)));
    }

    /// <summary>Reports the host's objections, and returns why the change has no undo, or whether that is only offered.</summary>
    /// <exception cref="StepStartException">Nobody should be asked about the change.</exception>
    private async Task<(string? Obstacle, bool IsOffered)> JudgeAsync(HostReport report, InspectedDiff? diff)
    {
        if (report.HasFailed)
        {
            await invocation.WriteOutputAsync($"Warning: not checked on the host: {report.Result.Detail}".ReplaceLineEndings(" ") + "\n");
            return default;
        }

        var earlier = _step.LaterSteps.Where(step => step.Number < _change.Number && step is { IsProvenReadOnly: false, Hosts.IsDefault: false })
            .Where(step => step.Hosts.Any(host => host.Name == _host.Name));
        var verdict = new InspectionVerdict(report, _change, _host, [.. earlier]);
        if (verdict.FindSudoDenial() is { } denial)
        {
            if (_change.Inspection is { RequiresSudo: true, IsEstimate: false, OnlyWarns: false })
                throw new StepStartException(StepReason.BecomeRefused, denial);
            await invocation.WriteOutputAsync($"Warning: {denial}\n");
        }

        foreach (var warning in FileMountWarning.Format(report, diff?.Preview))
            await invocation.WriteOutputAsync(warning);
        if (diff is null && FindEditedCredentials() is { } credentials)
            await invocation.WriteOutputAsync($"No diff is shown for {credentials}, because it can contain credentials.\n");
        var expected = diff?.Preview?.Obstacle ?? diff?.Problem;
        var obstacle = verdict.FindUndoObstacle(expected);
        var onlyWarns = _change.Inspection is { IsEstimate: true } or { OnlyWarns: true };
        if (onlyWarns && verdict.FindObjection() is { } objection)
            await invocation.WriteOutputAsync($"Warning: {objection}\n");
        else if (!onlyWarns && verdict.FindRefusal(obstacle) is { } refusal)
            throw new StepStartException(StepReason.ExpectationFailed, refusal);
        if (obstacle is null)
            return (null, verdict.IsUndoOffered(expected));
        obstacle = UndoChecker.Shorten(_step.Redactor.MaskText(obstacle));
        await invocation.WriteOutputAsync(UndoChecker.FormatRefusal(obstacle) + "\n");
        return (obstacle, false);
    }

    private string? FindEditedCredentials()
    {
        var detector = new CredentialFileDetector(_change.Inspection!.CredentialFiles);
        var edited = DiffOperations.List(_change).Where(DiffOperations.WritesText).Select(operation => operation.Target);
        return edited.FirstOrDefault(path => detector.IsCredentialFile(path));
    }

    private async Task<StepExecutionResult> ShowEffectAsync(HostReport report, InspectedDiff? diff, string? obstacle, CancellationToken token)
    {
        var result = new StepExecutionResult { Outcome = StepOutcome.Succeeded, ExitCode = 0, ReusedLogin = report.Result.ReusedLogin };
        if (!_step.IsPreview && obstacle is null && !report.HasFailed && SavedSpaceNote.AppliesToDiff(_change))
            await invocation.WriteOutputAsync(SavedSpaceNote.Format(_change));
        if (_change.HostChange?.Probe is not { } probe)
            return diff is null ? result : await new DiffReporter(invocation, _change).ReportAsync(result, diff, token);
        var edits = probe.ListsContainers ? QueuedEdits.Find(report, diff, probe.IsPrivileged) : null;
        if (!_change.Inspection!.ShowsDiff)
            diff = null;
        if (diff is not null && (!probe.EstimatedCalls.IsEmpty || HostCommandAnalyzer.ReadMatches(probe).Calls.Any(call => call.IsDisturbed)))
            diff = diff with { IsEstimate = true };
        var runner = new HostProbeRunner(commands, invocation)
        {
            Failure = report.Result.Reason is StepReason.Timeout or StepReason.Unreachable ? report.Result : null,
            IsUnsaved = obstacle is not null,
            Edits = edits,
            Diff = diff is null || (diff.IsPrivate && !probe.IsPrivileged) ? "" : _step.Redactor.MaskText(diff.Text),
        };
        result = await runner.PreviewAsync(token);
        if (diff is { IsPrivate: false, Preview: not null })
            await invocation.WriteOutputAsync(diff.Text);
        return result;
    }
}
