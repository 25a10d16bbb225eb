using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Hosts.Commands;
using Cavra.Actors.WorkerAgent.Sandbox;

namespace Cavra.Actors.WorkerAgent.Execution;

/// <summary>A command that has been released from its start barrier, together with its step and connector.</summary>
internal sealed record RunningCommand(
    StepExecution Step, ICommandProcess Process, ConnectorLaunch Launch, PlannedHost? Host, StepConnector? Connector, ConnectorCall? Call)
{
    /// <summary>The timestamp at which connecting to the host started, or null for a local command.</summary>
    internal long? ConnectStartedAt { get; init; }

    /// <summary>The reader of per-host events, or null if the process is not a multi-host process.</summary>
    internal MultiHostOutputReader? HostOutputReader { get; init; }
}

/// <summary>Determines a command's result from its exit status, its output and whether it may still be running remotely.</summary>
internal static class CommandResultEvaluator
{
    private const int CommandNotFoundExitCode = 127;
    private const string ExecFailedPrefix = "bwrap: execvp ";

    /// <summary>The reason why the worker stopped the command, if it did, and whether the process then exited without being killed.</summary>
    internal sealed record CommandStopInfo(StepStopCause Cause, bool WasGraceful);

    /// <summary>The captured standard output and standard error of a command.</summary>
    internal sealed record CapturedCommandOutput(RedactingOutputDecoder Output, RedactingOutputDecoder Error, UnredactedTailBuffer? UnredactedTail);

    internal static StepExecutionResult Evaluate(
        RunningCommand running, SandboxExitStatus exit, RemoteOutputStream? remoteStderr, CommandStopInfo stopInfo, CapturedCommandOutput captured)
    {
        var (exitCode, changes) = running.Connector?.DecodeExitCode(exit.ExitCode) ?? (exit.ExitCode, RemainingChanges.NotReported);
        var result = EvaluateExit(running, exit with { ExitCode = exitCode }, remoteStderr, stopInfo, captured);
        if (exit.ExhaustedContainer is { } container && result.Outcome != StepOutcome.Succeeded && stopInfo.Cause == StepStopCause.None)
            return AddExhaustedMemory(result, container, running.Step.Planned is { MaxRetries: > 0 });
        if (result.Outcome != StepOutcome.Failed || changes == RemainingChanges.NotReported)
            return result;
        return result with { IsUnchanged = changes == RemainingChanges.None, IsPartial = changes == RemainingChanges.Some };
    }

    /// <summary>A client that the kernel has killed may have sent its command, and a retry would exhaust the memory again.</summary>
    private static StepExecutionResult AddExhaustedMemory(StepExecutionResult result, ContainerLimits container, bool hasRetries)
    {
        var cause = $"the kernel killed a process because the worker's container reached its limit ({container.Description})";
        result = result with { Detail = $"{result.Detail}: {cause}".TrimStart(':', ' ') };
        var couldRepeat = result.Outcome == StepOutcome.NotRun || hasRetries;
        return couldRepeat ? result with { Outcome = StepOutcome.Unknown, Reason = StepReason.ConnectionLost } : result;
    }

    private static StepExecutionResult EvaluateExit(
        RunningCommand running, SandboxExitStatus exit, RemoteOutputStream? remoteStderr, CommandStopInfo stopInfo, CapturedCommandOutput captured)
    {
        if (!exit.AllProcessesExited)
            return new()
            {
                Outcome = StepOutcome.Unknown,
                Reason = StepReason.SandboxError,
                Detail = "one of the step's processes could not be killed",
                AllProcessesExited = false,
            };
        var exitCode = remoteStderr is null ? exit.ExitCode : remoteStderr.ExitCode;
        // If the command exited on its own just as it was killed, use its exit code.
        var wasKilled = exitCode is null && stopInfo.Cause != StepStopCause.None;
        var connectorResult = BuildConnectorResult(running, exit, remoteStderr,
            captured) with
        { StopCause = stopInfo.Cause, StoppedGracefully = stopInfo.WasGraceful, UnfinishedWork = exit.OngoingOperation };
        if (running.Connector?.ClassifyFailure(running.Call!, connectorResult) is { } failure)
            return new()
            {
                Outcome = failure.Outcome,
                Reason = failure.Reason,
                Detail = stopInfo.Cause == StepStopCause.None ? failure.Detail : $"{FormatStopReason(running, stopInfo)}; {failure.Detail}",
            };
        if (stopInfo is { WasGraceful: true, Cause: not StepStopCause.None } && StepGrace.GetSeconds(running.Step.Planned) > 0)
            return CreateStoppedResult(running, stopInfo) with
            {
                ExitCode = exitCode,
                Detail = $"{FormatStopReason(running, stopInfo)}; the command was interrupted, and ended within its grace period",
            };
        return wasKilled ? CreateStoppedResult(running, stopInfo) : EvaluateExitCode(running, exit, exitCode, captured);
    }

    private static StepExecutionResult EvaluateExitCode(RunningCommand running, SandboxExitStatus exit, int? exitCode, CapturedCommandOutput captured)
    {
        var step = running.Step;
        if (exitCode is null
            && captured.Error.GetTail(SandboxStepExecutor.ResultTailCharacters).StartsWith(ExecFailedPrefix, StringComparison.Ordinal))
            exitCode = CommandNotFoundExitCode;
        if (exitCode is null)
            return new()
            {
                Outcome = StepOutcome.NotRun,
                Reason = StepReason.SandboxError,
                Detail = $"sandbox.{SandboxControlNames.Namespaces}: {captured.Error.GetTail(512).Trim()}",
            };
        if (StepExpectationEvaluator.FindFailure(step.Expect, exitCode.Value, captured.UnredactedTail) is { } failure)
            return new()
            {
                Outcome = StepOutcome.Failed,
                Reason = failure.Reason,
                ExitCode = exitCode,
                Detail = exit.IsOutOfMemory ? $"{failure.Detail}: {FormatOutOfMemoryMessage(step)}" : failure.Detail,
            };
        var outputs = StepOutputExtractor.ExtractOutputs(
            step, () => captured.Output.GetTail(StepExpectationEvaluator.MaxSearchedChars), out var outputError);
        return outputError is null
            ? new() { Outcome = StepOutcome.Succeeded, ExitCode = exitCode, Outputs = outputs }
            : new() { Outcome = StepOutcome.Failed, Reason = StepReason.ExpectationFailed, ExitCode = exitCode, Detail = outputError };
    }

    private static ConnectorExitResult BuildConnectorResult(
        RunningCommand running, SandboxExitStatus exit, RemoteOutputStream? remoteStderr, CapturedCommandOutput captured)
    {
        if (remoteStderr is null)
            return new ConnectorExitResult(
                exit.ExitCode, CommandStarted: true, CommandExitCode: null, captured.Error.GetTail(SandboxStepExecutor.ResultTailCharacters))
            {
                ConnectError = running.Process.FailureReason,
                HasHostStatus = running.HostOutputReader?.HasHostEvents ?? true,
            };
        var message = running.Step.Redactor.MaskText(GetClientErrorText(running, remoteStderr));
        var process = running.Process;
        return new ConnectorExitResult(exit.ExitCode, remoteStderr.HasStarted, remoteStderr.ExitCode, message)
        {
            WasSent = process.IsWaitingForRelease,
            FailedJumpHost = process.FailedHost,
            ScriptStatus = remoteStderr.ScriptStatus,
            ScriptReport = running.Step.Redactor.MaskText(remoteStderr.Trailer),
            CommandErrorTail = captured.Error.GetTail(SandboxStepExecutor.ResultTailCharacters),
        };
    }

    private static string FormatOutOfMemoryMessage(StepExecution step) =>
        $"the kernel killed a process because the step exceeded its memory limit of {step.Profile.Limits.MemoryBytes / (1024 * 1024)} MiB";

    /// <summary>Returns the client's message or, if the command never started, the underlying connection error when one is known.</summary>
    private static string GetClientErrorText(RunningCommand running, RemoteOutputStream remoteStderr) =>
        !remoteStderr.HasStarted && running.Process.FailureReason is { } problem ? problem : remoteStderr.Preamble;

    private static string FormatStopReason(RunningCommand running, CommandStopInfo stopInfo) =>
        stopInfo.Cause == StepStopCause.Request ? "stopped" : $"timed out after {running.Step.Timeout.TotalSeconds:0} s";

    private static StepExecutionResult CreateStoppedResult(RunningCommand running, CommandStopInfo stopInfo) => new()
    {
        Outcome = StepOutcome.Failed,
        Reason = stopInfo.Cause == StepStopCause.Request ? StepReason.Cancelled : StepReason.Timeout,
        Detail = $"{FormatStopReason(running, stopInfo)}; "
            + $"{(running.Host is { } host ? $"its processes on {host.Name} were terminated" : "its process tree was killed")}",
    };
}
