using System.Collections.Concurrent;
using Cavra.Actors.Hosts;
using Cavra.Actors.Hosts.Prompts;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Changes;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Execution.Commands;
using Cavra.Actors.WorkerAgent.Hosts.Commands;
using Cavra.Actors.WorkerAgent.Hosts.Guards;
using Cavra.Actors.WorkerAgent.Undo;

namespace Cavra.Actors.WorkerAgent.Hosts;

/// <summary>Runs a step's <c>rollback: auto</c> on its hosts, reports their conflicts under one ID, and repeats the failed check.</summary>
internal sealed class HostRollbackRunner(StepCommandRunner commands, CommandInvocation invocation, TimeProvider time)
{
    // A service that was just reloaded or restarted may need a moment before it answers.
    private const int MaxCheckAttempts = 3;
    private static readonly TimeSpan CheckRetryDelay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxCheckTimeout = TimeSpan.FromMinutes(1);

    private readonly StepExecution _step = invocation.Step;
    private readonly HostChangeScope _scope = invocation.Step.ChangeScope!;
    private readonly Lazy<Task> _recordStart = new(invocation.RecordStart);
    private readonly ConcurrentDictionary<string, string> _conflictTokens = new(StringComparer.Ordinal);
    private readonly ConcurrentBag<string> _restoredHosts = [];
    private readonly ConcurrentBag<bool> _checkResults = [];

    private PlannedStep? Check => _step.LaterSteps.FirstOrDefault(step => step.Number == _scope.CheckStep && step.IsRepeatableCheck);

    /// <summary>Tells a host whether its own entries are all that was rolled back. If they restore no file, it can then omit a restart.</summary>
    private string Extent => _step.EarlierSteps.Concat(_step.LaterSteps).All(IsKnownToHost) ? "run" : "part";

    internal async Task<StepExecutionResult> RunAsync(CancellationToken cancellationToken)
    {
        var result = await RestoreRemainingHostsAsync(cancellationToken);
        if (_step.AcceptedConflictId is { } accepted && accepted == RestoreConflicts.ComputeId(_conflictTokens))
            result = await RestoreRemainingHostsAsync(cancellationToken);
        if (RestoreConflicts.ComputeId(_conflictTokens) is { } conflict)
        {
            await invocation.WriteOutputAsync(RestoreConflicts.FormatAdvice(conflict, _step.AcceptedConflictId));
            return result with { Outputs = [new(SavedObject.ConflictOutputName, conflict)] };
        }

        if (result.Outcome != StepOutcome.Succeeded)
            return result;
        if (Check is { Hosts.IsDefaultOrEmpty: true } check)
        {
            var onWorker = _step with { Hosts = [], Credentials = [], Certificates = null };
            await RepeatCheckAsync(invocation with { Step = onWorker, RecordStart = () => _recordStart.Value }, check, cancellationToken);
        }

        if (_checkResults.IsEmpty)
            return result;
        var hasPassed = !_checkResults.Contains(false);
        return result with { HasCheckPassed = hasPassed, Detail = DescribeCheck(hasPassed) };
    }

    private bool IsKnownToHost(PlannedStep other) => other.Rollback is null
        || (other is { Rollback.Automatic: true, HostChange: { } change } && change.Account == _step.Planned!.HostChange!.Account);

    private Task<StepExecutionResult> RestoreRemainingHostsAsync(CancellationToken cancellationToken)
    {
        var remaining = _step with { Hosts = [.. _step.Hosts.ExceptBy(_restoredHosts, host => host.Name, StringComparer.Ordinal)] };
        return new RolloutRunner(remaining, () => _recordStart.Value, invocation.Pump, RestoreHostAsync).RunAsync(cancellationToken);
    }

    private async Task<StepExecutionResult> RestoreHostAsync(PlannedHost host, Func<Task> recordStart, CancellationToken cancellationToken)
    {
        var client = new HostScriptClient(commands, invocation with { Host = host, RecordStart = recordStart });
        if (await new GuardClient(client, time).PrepareRollbackAsync(cancellationToken) is { } lockedOut)
            return lockedOut;
        var number = _step.Planned!.Number;
        var required = HostScriptClient.FormatSteps(_scope.UnconfirmedHosts.Contains(host.Name) ? [] : [number]);
        var kept = _scope.Kept.IsDefault ? [] : _scope.Kept.Where(changes => changes.Host == host.Name).SelectMany(changes => changes.Steps);
        var selection = $"{number} {HostScriptClient.FormatSteps(_scope.Steps.Append(number).Except(kept))} {required} {Extent}";
        var report = await client.RestoreAsync(selection, _conflictTokens.TryRemove(host.Name, out var accepted) ? accepted : "-", cancellationToken);
        if (report.HasFailed)
            return report.Result;
        if (report.GetValue("token") is { } token)
        {
            _conflictTokens[host.Name] = token;
            await client.WriteAsync(RestoreReportFormatter.FormatConflicts(report, _step));
            var detail = RestoreReportFormatter.ListConflicts(report).FirstOrDefault();
            return new() { Outcome = StepOutcome.Failed, Reason = StepReason.ExitCode, ExitCode = 1, Detail = detail };
        }

        _restoredHosts.Add(host.Name);
        if (!report.Has("after") && !report.Has("note"))
            await client.WriteAsync("nothing is left to restore\n");
        if (report.Has("last") && Check is { Hosts.IsDefault: false } check && check.Hosts.Any(other => other.Name == host.Name))
            await RepeatCheckAsync(client.Invocation, check, cancellationToken);
        return report.Result;
    }

    private async Task RepeatCheckAsync(CommandInvocation place, PlannedStep check, CancellationToken cancellationToken)
    {
        var execution = HostScriptClient.ReplaceStep(place.Step, check with { Terminal = null, Outputs = default }) with
        {
            Command = ReadOnlyStepEnforcer.RestrictCommand(check, check.Command),
            Timeout = TimeSpan.FromSeconds(Math.Min(check.TimeoutSeconds, MaxCheckTimeout.TotalSeconds)),
        };
        var call = place with { Step = execution, Purpose = CertifiedCall.Check, KeepsConnection = true };
        // A script would take this output for that of its own line, which failed.
        if (check.Terminal?.Line is not null || PromptScript.IsPromptLine(check.Command))
            call = call with { HidesOutput = true };
        var hasPassed = false;
        for (var attempt = 0; attempt < MaxCheckAttempts && !hasPassed && !cancellationToken.IsCancellationRequested; attempt++)
        {
            await Task.Delay(CheckRetryDelay * attempt, time, CancellationToken.None);
            hasPassed = (await commands.RunAsync(call, cancellationToken)).Outcome == StepOutcome.Succeeded;
        }

        _checkResults.Add(hasPassed);
        // The check's own output may not end with a line break.
        await place.WriteOutputAsync($"\n{DescribeCheck(hasPassed)}\n");
    }

    private static string DescribeCheck(bool hasPassed) => $"the check {(hasPassed ? "passes" : "still fails")} after the rollback";
}
