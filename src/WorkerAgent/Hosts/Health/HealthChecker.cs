using Cavra.Actors.Hosts;
using Cavra.Actors.Hosts.Health;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Execution.Commands;

namespace Cavra.Actors.WorkerAgent.Hosts.Health;

/// <summary>Finds the <see cref="HostHealth"/> of a step on one host. The run decides what follows from it.</summary>
internal sealed class HealthChecker(StepCommandRunner commands, CommandInvocation invocation, TimeProvider time, CancellationToken cancellationToken)
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan CheckTimeout = TimeSpan.FromSeconds(30);

    private readonly PlannedStep _step = invocation.Step.Planned!;
    private readonly PlannedStep? _check = HealthScript.CreateCheckStep(invocation.Step.Planned!);

    /// <summary>Runs a health request that is a step of its own.</summary>
    internal async Task<StepExecutionResult> RunReadAsync() => await ExamineAsync(await commands.RunAsync(invocation, cancellationToken));

    /// <summary>Adds the health to the result of the step's command. A failed command keeps its exit code, even if its services recover.</summary>
    internal async Task<StepExecutionResult> ExamineAsync(StepExecutionResult result)
    {
        if (_step.OnUnhealthy is null || result.Outcome is StepOutcome.NotRun or StepOutcome.Unknown)
            return result;
        var failure = ReadFailure(result);
        var examined = await JudgeAsync(result, failure);
        if (_step.OnUnhealthy == OnUnhealthy.Ask || _check is null || !failure.HasFailedRequest || !WouldRollBackRunningService(examined))
            return examined;

        var seconds = HealthScript.GetGraceSeconds(_step);
        await invocation.Pump.WriteStatusAsync($"{invocation.Host!.Name}: the health check failed; repeating it for up to {seconds} s\n");
        var start = time.GetTimestamp();
        while (WouldRollBackRunningService(examined) && time.GetElapsedTime(start).TotalSeconds < seconds
            && !cancellationToken.IsCancellationRequested)
        {
            await Task.Delay(CheckInterval, time, CancellationToken.None);
            if (await RunCheckAsync(isHidden: true) is { Outcome: StepOutcome.Succeeded })
                return examined with { Health = examined.Health! with { KeepReason = KeepReason.Recovered } };
            examined = await JudgeAsync(result, failure);
        }

        return examined;
    }

    /// <summary>Checks a host again on which an earlier attempt has run the command.</summary>
    internal async Task<StepExecutionResult> RecheckAsync(bool hasSkippedChanges)
    {
        StepExecutionResult result = _check is null ? new() { Outcome = StepOutcome.Succeeded, ExitCode = 0 } : await RunCheckAsync(isHidden: false);
        var hasPassed = result.Outcome == StepOutcome.Succeeded;
        var failure = new CommandFailure { HasFailedRequest = !hasPassed, HasFailedDeployment = true, HasSkippedChanges = hasSkippedChanges };
        result = await JudgeAsync(hasPassed ? result : result with { Outcome = StepOutcome.Failed }, failure);
        // A requested rollback has no exceptions for an unhealthy release.
        if (_step.OnUnhealthy is null && result.Health?.KeepReason != KeepReason.Starting)
            return result with { Health = new() };
        if (result.Outcome != StepOutcome.Succeeded || !hasSkippedChanges)
            return result;
        var recovered = new HostHealth { HasFailedCheck = true, HasSkippedChanges = true, KeepReason = KeepReason.Recovered };
        return Fail(result, "the rest of the command did not run") with { Health = recovered };
    }

    /// <summary>Fails a step whose containers are still starting, so that the run pauses.</summary>
    /// <param name="canRecheck">Whether the host has saved the step, so that a retry can repeat only the check.</param>
    internal static StepExecutionResult FailAsStarting(StepExecutionResult result, string detail, bool canRecheck) =>
        Fail(result, detail) with { Health = new() { HasFailedCheck = canRecheck, KeepReason = KeepReason.Starting } };

    /// <summary>Without a saved entry, only the wait inside <c>up</c> knows about the containers.</summary>
    internal static StepExecutionResult ExamineUnsaved(StepExecutionResult result, PlannedStep step)
    {
        const string Prefix = "cavra: ";
        if (result is not { Outcome: StepOutcome.Succeeded, Health: null } || step.HostChange?.Probe is not { ListsContainers: true })
            return result;
        var line = $"{result.StdoutTail}\n{result.StderrTail}".Split('\n').LastOrDefault(
            line => line.StartsWith(Prefix, StringComparison.Ordinal) && line.Contains(" is still starting", StringComparison.Ordinal));
        return line is null ? result : FailAsStarting(result, line[Prefix.Length..], canRecheck: false);
    }

    private static bool WouldRollBackRunningService(StepExecutionResult result) => result.Health is { HasFailedCheck: true, KeepReason: null };

    private static StepExecutionResult Fail(StepExecutionResult result, string detail) => result with
    {
        Outcome = StepOutcome.Failed,
        Reason = result.Reason ?? StepReason.ExpectationFailed,
        Detail = detail,
        Outputs = default,
        HasOnlyFailedRead = false,
    };

    private static StepExecutionResult Judge(StepExecutionResult result, CommandFailure failure, HealthReport report, HostHealth failedCheck)
    {
        var problems = report.DescribeProblems();
        var risk = report.FindRisk();
        if (problems is not null)
            result = Fail(result, problems);
        else if (!failure.HasOtherFailure && report.DescribeStarting() is { } starting)
            return Fail(result, starting) with { Health = failedCheck with { KeepReason = KeepReason.Starting } };
        var isAboutHealth = problems is not null || (report.IsAnyRunning && (failure.HasFailedRequest || failure.HasFailedDeployment));
        if (result.Outcome == StepOutcome.Succeeded || !isAboutHealth || failure.HasOtherFailure || (report.IsDown && risk is null))
            return result with { Health = new() { KeepReason = risk } };
        if (report.IsUnhealthy || failure.HasFailedRequest)
            return result with { Health = failedCheck with { KeepReason = risk } };
        if (problems is null)
            return result with { Health = failedCheck with { KeepReason = KeepReason.Recovered } };
        return result with { Health = failedCheck with { KeepReason = risk ?? KeepReason.NoRegression } };
    }

    private CommandFailure ReadFailure(StepExecutionResult result)
    {
        if (result.Outcome == StepOutcome.Succeeded)
            return new();
        if (result is not { Reason: StepReason.ExitCode or StepReason.Timeout, ProgressMarks: { } marks })
            return new() { HasOtherFailure = true };
        var failure = CommandFailure.FromMarks(ConnectorCallFactory.CreateCall(invocation.Step, invocation.Host, null).Command, marks);
        // A request that cannot be repeated must not count as passed later.
        return failure.HasFailedRequest && _check is null ? failure with { HasOtherFailure = true } : failure;
    }

    private async Task<StepExecutionResult> JudgeAsync(StepExecutionResult result, CommandFailure failure)
    {
        var failedCheck = new HostHealth { HasFailedCheck = !failure.HasOtherFailure, HasSkippedChanges = failure.HasSkippedChanges };
        if (_step.HostChange is { } change)
        {
            var report = await new HostScriptClient(commands, invocation).SendAsync("health", cancellationToken);
            if (!report.HasFailed)
                return Judge(result, failure, new(report, failure), failedCheck);
            if (change.HasContainers)
            {
                var unknown = failedCheck with { KeepReason = KeepReason.Unknown };
                return Fail(result, $"the containers were not checked: {report.Result.Detail}") with { Health = unknown };
            }
        }

        return failure.HasFailedRequest ? result with { Health = failedCheck } : result;
    }

    private Task<StepExecutionResult> RunCheckAsync(bool isHidden)
    {
        var execution = invocation.Step with { Planned = _check, Command = _check!.Command, Timeout = CheckTimeout };
        var call = invocation with { Step = execution, Purpose = CertifiedCall.Check, KeepsConnection = true, HidesOutput = isHidden };
        return commands.RunAsync(call, cancellationToken);
    }
}
