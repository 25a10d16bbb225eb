using Cavra.Actors.Hosts.Probes;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Execution.Commands;
using Cavra.Actors.WorkerAgent.Hosts.Commands;
using Cavra.Actors.WorkerAgent.Hosts.Inspections;

namespace Cavra.Actors.WorkerAgent.Changes;

/// <summary>
/// Takes one step through the stages of a change: repeats its preview, compares that with the approval, and then applies the change. For
/// <c>rollback: auto</c>, it restores what the step saved.
/// </summary>
/// <param name="handler">The handler for the step's kind of change, or null if its commands run as they are.</param>
internal sealed class ChangeRunner(
    StepCommandRunner commands, IChangeHandler? handler, StepExecution step, IStepObserver observer, StepOutputPump pump, TimeProvider time)
{
    private readonly PreviewDriftChecker _driftChecker = new(step, pump, time);

    /// <summary>Without a handler, a preview would make its changes, and a step would save nothing.</summary>
    internal static bool NeedsHandler(StepExecution step) =>
        step.Planned is { IsDryRun: true } or { Preview.IsAuto: true } or { Rollback.Automatic: true };

    /// <summary>Runs the step or its rollback wherever it has to run.</summary>
    internal Task<StepExecutionResult> RunStepAsync(CancellationToken cancellationToken)
    {
        if (handler is null && NeedsHandler(step))
            return Task.FromResult(StepExecutionResult.CreateNotRun(
                StepReason.SandboxError, "this worker cannot preview or roll back this kind of step automatically. Upgrade the worker"));
        if (step is { IsRollback: true, SavedObjects: not null })
            return DispatchAsync(CreateInvocation(observer.OnStartingAsync), cancellationToken);
        return step.Hosts.IsEmpty
            ? RunAsync(null, observer.OnStartingAsync, cancellationToken)
            : new RolloutRunner(step, observer.OnStartingAsync, pump, RunAsync, RunOnMultipleHostsAsync).RunAsync(cancellationToken);
    }

    /// <summary>Runs the command on one host or on the worker, unless its preview has changed there.</summary>
    private async Task<StepExecutionResult> RunAsync(PlannedHost? host, Func<Task> recordStart, CancellationToken cancellationToken)
    {
        var invocation = CreateInvocation(recordStart) with { Host = host };
        if (handler is not null && await handler.TryAnswerAsync(invocation, cancellationToken) is { } answer)
            return answer;
        if (step.ChangeScope?.Recheck is { } recheck)
            return await RecheckAsync(invocation, recheck, cancellationToken);
        if (!_driftChecker.IsBound(host?.Name) || _driftChecker.CreatePreviewExecution() is not { } previewStep)
            return await CheckAndDispatchAsync(invocation, cancellationToken);
        var approved = handler?.TakeCachedPreview(invocation) is { } cached && _driftChecker.IsApproved(host?.Name, cached) ? cached.Preview : null;
        if (approved is { IsCached: true })
        {
            var result = await DispatchAsync(invocation with { Step = step with { ApprovedPreview = approved } }, cancellationToken);
            if (!WasOvertaken(result))
                return result;
        }

        // On shared storage, another of the step's hosts can make the same change first, even between the preview and the start.
        var shared = InspectedPreviewCache.MayShareStorage(step.Planned!) ? approved : null;
        for (var canRepeat = shared is not null; ; canRepeat = false)
        {
            var current = await RepeatPreviewAsync(invocation with { Step = previewStep }, cancellationToken);
            var isApplied = shared is not null && current.Outcome == StepOutcome.Succeeded && current.Preview?.IsResultOf(shared) == true;
            if (!isApplied && await _driftChecker.FindDriftAsync(host?.Name, current) is { } drift)
                return drift;
            if (current.Preview?.LateText is { } lateText)
                await pump.WriteStatusAsync(lateText);
            var result = await CheckAndDispatchAsync(invocation with { Step = step with { ApprovedPreview = current.Preview } }, cancellationToken);
            if (!canRepeat || !WasOvertaken(result))
                return result;
        }
    }

    /// <summary>Repeats the checks of an approved step ahead of its turn. After a stop, it reports the new digest instead of comparing it.</summary>
    private async Task<StepExecutionResult> RecheckAsync(CommandInvocation invocation, RecheckKind kind, CancellationToken cancellationToken)
    {
        var host = invocation.Host!.Name;
        var change = step.PreviewedStep!;
        var checker = new PreviewDriftChecker(step with { Planned = change }, pump, time);
        if ((kind == RecheckKind.BeforeChange && !ProbeScript.IsCheckedBeforeRun(change)) || !checker.IsBound(host))
            return new() { Outcome = StepOutcome.Succeeded, ExitCode = 0 };
        var current = await RepeatPreviewAsync(invocation with { Step = checker.CreatePreviewExecution()! }, cancellationToken);
        if (current.Outcome != StepOutcome.Succeeded)
            return current;
        if (kind != RecheckKind.AfterStop)
        {
            var typed = invocation with { Step = step with { Command = change.Command } };
            return await checker.FindDriftAsync(host, current) ?? await handler!.CheckAsync(typed, cancellationToken) ?? current;
        }

        if (!checker.IsApproved(host, current))
            await invocation.WriteOutputAsync($"After the stop, the diff is:\n{current.StdoutTail}");
        return current;
    }

    private static bool WasOvertaken(StepExecutionResult result) => result is { Outcome: StepOutcome.NotRun, Reason: StepReason.DigestMismatch };

    private async Task<StepExecutionResult> RepeatPreviewAsync(CommandInvocation preview, CancellationToken cancellationToken)
    {
        await using var silentPump = _driftChecker.CreateSilentPump(1, cancellationToken);
        return await DispatchAsync(preview with { Pump = silentPump }, cancellationToken);
    }

    private async Task<StepExecutionResult> CheckAndDispatchAsync(CommandInvocation invocation, CancellationToken cancellationToken)
    {
        if (handler is not null && await handler.CheckAsync(invocation, cancellationToken) is { } refusal)
            return refusal;
        return await DispatchAsync(invocation, cancellationToken);
    }

    /// <summary>Runs the command for hosts that share one process, unless its preview has changed on any of them.</summary>
    private async Task<IReadOnlyDictionary<string, StepExecutionResult>> RunOnMultipleHostsAsync(
        ImmutableArray<PlannedHost> hosts, Func<Task> recordStart, CancellationToken cancellationToken)
    {
        var invocation = CreateInvocation(recordStart);
        if (_driftChecker.CreatePreviewExecution() is { } previewStep)
        {
            await using var silentPump = _driftChecker.CreateSilentPump(hosts.Length, cancellationToken);
            var current = await commands.RunOnMultipleHostsAsync(invocation with { Step = previewStep, Pump = silentPump }, hosts, cancellationToken);
            if (await _driftChecker.FindDriftAsync(hosts, current) is { } drift)
                return drift;
        }

        return await (handler?.ApplyToBatchAsync(invocation, hosts, cancellationToken)
            ?? commands.RunOnMultipleHostsAsync(invocation, hosts, cancellationToken));
    }

    private CommandInvocation CreateInvocation(Func<Task> recordStart) => new(step, pump, recordStart, observer.WaitForLeaseAsync);

    private async Task<StepExecutionResult> DispatchAsync(CommandInvocation invocation, CancellationToken cancellationToken)
    {
        if (handler is null)
            return await commands.RunAsync(invocation, cancellationToken);
        try
        {
            return await (invocation.Step switch
            {
                { IsRollback: true, SavedObjects: not null } => handler.RestoreAsync(invocation, cancellationToken),
                { Planned: { IsDryRun: true, Inspection: not null } } => handler.InspectAsync(invocation, cancellationToken),
                { Planned.IsDryRun: true } => handler.PreviewAsync(invocation, cancellationToken),
                _ => handler.ApplyAsync(invocation, cancellationToken),
            });
        }
        catch (StepStartException error)
        {
            return StepExecutionResult.CreateNotRun(error.Reason, step.Redactor.MaskText(error.Message));
        }
    }
}
