using Cavra.Actors.Hosts.Changes;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Changes;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Execution.Commands;
using Cavra.Actors.WorkerAgent.Hosts.Commands;
using Cavra.Actors.WorkerAgent.Hosts.Guards;
using Cavra.Actors.WorkerAgent.Hosts.Health;
using Cavra.Actors.WorkerAgent.Hosts.Inspections;
using Cavra.Actors.WorkerAgent.Hosts.Preview;
using Cavra.Actors.WorkerAgent.Hosts.Probes;
using Cavra.Actors.WorkerAgent.Sandbox;

namespace Cavra.Actors.WorkerAgent.Hosts;

/// <summary>Runs the steps on hosts. It previews, saves and restores the files and services that they change (ADR 41).</summary>
/// <param name="label">Identifies this worker's sandboxes on the machine.</param>
internal sealed class HostChangeHandler(StepCommandRunner commands, ISandboxLauncher launcher, TimeProvider time, string label) : IChangeHandler
{
    private readonly InspectedPreviewCache _inspections = new();

    public bool CanHandle(StepExecution step) => !step.Hosts.IsEmpty && (HasPlannedChange(step) || !ChangeRunner.NeedsHandler(step));

    public async Task<StepExecutionResult?> TryAnswerAsync(CommandInvocation invocation, CancellationToken cancellationToken)
    {
        if (invocation is not { Step.ChangeScope: { } scope, Host.Name: var host })
            return null;
        if (!scope.UncheckedHosts.IsDefault && scope.UncheckedHosts.FirstOrDefault(each => each.Name == host) is { } skipped)
            return StepExecutionResult.CreateNotRun(StepReason.Unreachable, skipped.Value);
        if (scope is { Recheck: null, RecheckedHosts.IsDefault: false } && scope.RecheckedHosts.Contains(host))
            return await new HealthChecker(commands, invocation, time, cancellationToken).RecheckAsync(scope.UnfinishedHosts.Contains(host));
        if (scope.ScriptHosts.IsDefault || !scope.ScriptHosts.Contains(host) || scope.Recheck == RecheckKind.AfterStop)
            return null;
        var change = invocation.Step.PreviewedStep ?? invocation.Step.Planned!;
        return await new NamedScriptInspector(commands, invocation, change).CheckAsync(cancellationToken);
    }

    public Task<StepExecutionResult?> CheckAsync(CommandInvocation invocation, CancellationToken cancellationToken) =>
        new InstalledSourceChecker(commands).CheckAsync(invocation, cancellationToken);

    public async Task<StepExecutionResult> InspectAsync(CommandInvocation invocation, CancellationToken cancellationToken)
    {
        var inspector = new HostInspector(commands, invocation, new(launcher, invocation.Step, time, label), _inspections);
        var result = await inspector.InspectAsync(cancellationToken);
        if (invocation.Step.Planned!.Inspection!.IsEstimate)
            return result;
        return MarkIfFollowsStop(result, invocation);
    }

    public async Task<StepExecutionResult> PreviewAsync(CommandInvocation invocation, CancellationToken cancellationToken) =>
        MarkIfFollowsStop(await ShowEffectAsync(invocation, cancellationToken), invocation);

    private static StepExecutionResult MarkIfFollowsStop(StepExecutionResult result, CommandInvocation invocation) =>
        result with { FollowsStop = new PendingChanges(invocation.Step, invocation.Host!.Name).FollowsStop };

    private async Task<StepExecutionResult> ShowEffectAsync(CommandInvocation invocation, CancellationToken cancellationToken)
    {
        if (invocation.Step.Planned!.HostChange!.Probe is not null)
            return await new HostProbeRunner(commands, invocation).PreviewAsync(cancellationToken);
        var result = await CalculatePreviewAsync(invocation, cancellationToken);
        var isOptional = invocation.Step.Planned!.HostChange!.IsDiffOptional;
        if (!isOptional || result.Outcome == StepOutcome.Succeeded || cancellationToken.IsCancellationRequested)
            return result;
        var withoutDiff = result with
        {
            Outcome = StepOutcome.Succeeded,
            Reason = null,
            Detail = null,
            ExitCode = 0,
            HasPreviewGap = true,
        };
        if (result.IsUndoRefused)
        {
            await invocation.WriteOutputAsync(UndoChecker.FormatRefusal(result.Detail) + "\n");
            return await invocation.CompletePreviewAsync(withoutDiff, $"{HostPreview.NoDiffText}\n");
        }

        // The cause can contain sizes and times, so the approval does not cover it.
        var cause = invocation.Step.Redactor.MaskText($" ({result.Detail ?? "the host was not checked"})".ReplaceLineEndings(" "));
        return await invocation.CompletePreviewAsync(withoutDiff, $"{HostPreview.NoDiffText}{cause}\n", [cause]);
    }

    public StepExecutionResult? TakeCachedPreview(CommandInvocation invocation) => _inspections.Take(invocation);

    private async Task<StepExecutionResult> CalculatePreviewAsync(CommandInvocation invocation, CancellationToken cancellationToken)
    {
        var step = invocation.Step;
        var undo = step.Planned!.Undo;
        var client = new HostScriptClient(commands, invocation);
        var report = await client.SendAsync(undo is null ? "inspect" : FormatSurvey(invocation, undo), cancellationToken);
        if (report.HasFailed)
            return report.Result;
        if (undo is not null)
        {
            var result = report.Result with { Preview = new UndoPreview(report.GetValue("token") ?? "-") };
            return await new UndoPreviewer(invocation, report).ShowAsync(result, cancellationToken);
        }

        try
        {
            var contents = new PreviewContentReader(launcher, step, time, label);
            var preview = await new HostPreviewCalculator(report, step, invocation.Host!).CalculateAsync(contents, cancellationToken);
            if (preview.Obstacle is { } obstacle)
                throw obstacle;
            var doubt = DiffDoubt.Find(invocation, isBinding: true);
            var previewed = report.Result with { Preview = preview, HasPreviewGap = doubt is not null || preview.After is null };
            previewed = previewed with { HasOnlyPublicFiles = preview.HasOnlyPublicFiles };
            if (doubt is null)
                return await invocation.CompletePreviewAsync(previewed, preview.Text, FileChangeFormatter.HardLinkNotes, preview.Fingerprint);
            await invocation.WriteOutputAsync(doubt + preview.EstimatedText);
            return invocation.AddDigest(previewed, step.Redactor.MaskText(preview.Text), FileChangeFormatter.HardLinkNotes, preview.Fingerprint);
        }
        catch (PreviewException error)
        {
            var reason = cancellationToken.IsCancellationRequested ? StepReason.Cancelled : StepReason.ExpectationFailed;
            var isRefused = error.IsUndoRefusal && step.Planned.HostChange!.IsUndoOptional;
            var detail = step.Redactor.MaskText(isRefused ? error.Cause ?? error.Message : error.Message);
            return report.Result with { Outcome = StepOutcome.Failed, Reason = reason, ExitCode = null, Detail = detail, IsUndoRefused = isRefused };
        }
    }

    /// <summary>Applies the guard of a written rollback. That of an automatic one starts later, when the files are saved.</summary>
    public async Task<StepExecutionResult> ApplyAsync(CommandInvocation invocation, CancellationToken cancellationToken)
    {
        Task<StepExecutionResult> RunAsync() => RunOnHostAsync(invocation, cancellationToken);
        if (invocation.Step.Planned is not { Guard: not null, Rollback.Automatic: false })
            return await RunAsync();
        var client = new HostScriptClient(commands, invocation);
        if (invocation.Step.IsRollback)
            return await new GuardClient(client, time).PrepareRollbackAsync(cancellationToken) ?? await RunAsync();
        return await new GuardedCommand(client, time).RunAsync(RunAsync, cancellationToken);
    }

    private async Task<StepExecutionResult> RunOnHostAsync(CommandInvocation invocation, CancellationToken cancellationToken)
    {
        if (invocation.Step.Planned is { TestsHost: true })
            return await HostTester.RunAsync(commands, invocation, cancellationToken);
        if (invocation.Step is { IsRollback: false, Planned: { OnUnhealthy: not null, HostChange: null } })
            return await new HealthChecker(commands, invocation, time, cancellationToken).RunReadAsync();
        if (!HasPlannedChange(invocation.Step))
            return await ObserveAsync(invocation, cancellationToken);
        if (invocation.Step is { IsRollback: true } or { IsPreview: true })
            return await commands.RunAsync(invocation, cancellationToken);
        if (HostChangeScript.SavesNothing(invocation.Step.Planned!))
            return await ObserveAsync(invocation, cancellationToken);
        var client = new HostScriptClient(commands, invocation);
        var planned = invocation.Step.Planned!;
        var command = invocation with { KeepsConnection = true };
        async Task<StepExecutionResult> RunCommandAsync() => planned.Undo is { } undo
            ? await UndoAsync(client, undo, cancellationToken)
            : FailedReadDetector.Examine(command, await commands.RunAsync(command, cancellationToken));
        Task<StepExecutionResult> RunGuardedAsync() => planned is { Guard: not null, Rollback: null or { Automatic: true } }
            ? new GuardedCommand(client, time).RunAsync(RunCommandAsync, cancellationToken)
            : RunCommandAsync();
        if (planned.Undo is not null)
            return await RunGuardedAsync();
        var attempt = new HostChangeAttempt(client) { HealthChecker = new(commands, invocation, time, cancellationToken) };
        var result = await attempt.RunAsync(RunGuardedAsync, RunCommandAsync, cancellationToken);
        return result.IsUndoRefused ? HealthChecker.ExamineUnsaved(result, planned) : result;
    }

    private async Task<StepExecutionResult> ObserveAsync(CommandInvocation invocation, CancellationToken cancellationToken)
    {
        var result = await HostChangeObserver.RunAsync(commands, invocation, cancellationToken);
        return invocation.Step is { IsRollback: false, IsPreview: false, Planned: { } step } ? HealthChecker.ExamineUnsaved(result, step) : result;
    }

    private static async Task<StepExecutionResult> UndoAsync(HostScriptClient client, PlannedUndo undo, CancellationToken cancellationToken)
    {
        var token = (client.Invocation.Step.ApprovedPreview as UndoPreview)?.Token ?? "-";
        var report = await client.RestoreAsync(FormatSelection(undo), token, cancellationToken);
        return !report.Has("token") ? report.Result
            : new() { Outcome = StepOutcome.Failed, Reason = StepReason.DigestMismatch, Detail = "a file has changed since the preview" };
    }

    public async Task<IReadOnlyDictionary<string, StepExecutionResult>> ApplyToBatchAsync(
        CommandInvocation invocation, ImmutableArray<PlannedHost> hosts, CancellationToken cancellationToken)
    {
        if (!HasPlannedChange(invocation.Step))
            return await commands.RunOnMultipleHostsAsync(invocation, hosts, cancellationToken);

        var attempts = hosts.ToDictionary(host => host.Name, host => new HostChangeAttempt(new(commands, invocation with { Host = host })));
        var refusals = await ForEachHostAsync(hosts, host => attempts[host].SaveAsync(cancellationToken));
        // A playbook's hosts can depend on each other, so it runs on the whole batch or not at all.
        var refused = refusals.FirstOrDefault(entry => entry.Value is not null).Key;
        var results = refused is null ? await commands.RunOnMultipleHostsAsync(invocation, hosts, cancellationToken) : null;
        var skipped = StepExecutionResult.CreateNotRun(StepReason.ExpectationFailed, $"not started, because the files on {refused} were not saved");
        return await ForEachHostAsync(hosts, async host => refusals[host] ?? await attempts[host].CompleteAsync(results?[host] ?? skipped));
    }

    public Task<StepExecutionResult> RestoreAsync(CommandInvocation invocation, CancellationToken cancellationToken) =>
        new HostRollbackRunner(commands, invocation, time).RunAsync(cancellationToken);

    private static bool HasPlannedChange(StepExecution step) =>
        step is { Planned: { HostChange: not null } or { Inspection: not null, IsDryRun: true }, ChangeScope.RunKey: var key }
        && ListRunKeys(step.Planned.Undo).DefaultIfEmpty(key).All(HostChangeScript.IsValidRunKey);

    private static IEnumerable<string> ListRunKeys(PlannedUndo? undo) =>
        undo?.ListRuns().Concat(undo.Assumed.IsDefault ? [] : undo.Assumed).Select(run => run.RunKey)
            .Concat(undo.Staying.IsDefault ? [] : undo.Staying.Select(later => later.RunKey)) ?? [];

    /// <summary>A user cannot read the saved entries of another, so the host has to be told that some are restored first.</summary>
    private static string FormatSurvey(CommandInvocation invocation, PlannedUndo undo)
    {
        var pending = new PendingChanges(invocation.Step, invocation.Host!.Name);
        var followsOtherUser = pending.Earlier.Exists(step => step.Undo is not null && step.Become != pending.Change.Become);
        return $"survey {FormatSelection(undo)}{(followsOtherUser ? " yes" : "")}";
    }

    private static string FormatSelection(PlannedUndo undo)
    {
        var extent = undo.IsSelfContained ? "alone" : "all";
        return $"{extent} {HostScriptClient.FormatSteps(undo.Steps)} {HostScriptClient.FormatSteps(undo.ConfirmedSteps)} undo";
    }

    private static async Task<Dictionary<string, T>> ForEachHostAsync<T>(ImmutableArray<PlannedHost> hosts, Func<string, Task<T>> run)
    {
        var results = new List<T>();
        foreach (var batch in hosts.Chunk(RolloutRunner.MaxConcurrentHosts))
            results.AddRange(await Task.WhenAll(batch.Select(host => run(host.Name))));
        return hosts.Zip(results).ToDictionary(pair => pair.First.Name, pair => pair.Second, StringComparer.Ordinal);
    }

    /// <param name="Token">Accepts the conflicts that the preview showed.</param>
    private sealed record UndoPreview(string Token) : IChangePreview;
}
