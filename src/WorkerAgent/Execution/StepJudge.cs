using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Sandbox;

namespace Cavra.Actors.WorkerAgent.Execution;

/// <summary>A command that has been released from its start barrier, together with its step and connector.</summary>
internal sealed record RunningCommand(
    StepRun Step, ICommandProcess Process, ConnectorLaunch Launch, PlannedHost? Host, StepConnector? Connector, ConnectorCall? Call)
{
    /// <summary>The timestamp at which connecting to the host started, or null for a local command.</summary>
    internal long? Since { get; init; }

    /// <summary>The reader of per-host events, or null if the process is not a multi-host process.</summary>
    internal HostLines? Lines { get; init; }
}

/// <summary>Determines a command's result from its exit status, its output and whether it may still be running remotely.</summary>
internal static class StepJudge
{
    private const int CommandNotFound = 127;
    private const string ExecFailed = "bwrap: execvp ";

    /// <summary>The reason why the worker stopped the command, if it did, and whether the process then exited without being killed.</summary>
    internal sealed record Stopped(StepStop By, bool WasPolite);

    /// <summary>The captured standard output and standard error of a command.</summary>
    internal sealed record Printed(OutputStream Output, OutputStream Error, PlainTail? Plain);

    internal static StepEnd Judge(RunningCommand running, SandboxExit exit, MarkedStream? marked, Stopped stopped, Printed said)
    {
        if (!exit.TreeEmpty)
            return new()
            {
                Outcome = StepOutcome.Unknown,
                Reason = StepReason.SandboxError,
                Detail = "one of the step's processes could not be killed",
                TreeGone = false,
            };
        var exitCode = marked is null ? exit.ExitCode : marked.ExitCode;
        // If the command exited on its own just as it was killed, use its exit code.
        var wasEnded = exitCode is null && stopped.By != StepStop.None;
        var end = EndOf(running, exit, marked, said) with { EndedBy = stopped.By, WasPolite = stopped.WasPolite, GoesOn = exit.GoesOn };
        if (running.Connector?.Failure(running.Call!, end) is { } failure)
            return new()
            {
                Outcome = failure.Outcome,
                Reason = failure.Reason,
                Detail = stopped.By == StepStop.None ? failure.Detail : $"{Why(running, stopped)}; {failure.Detail}",
            };
        return wasEnded ? Ended(running, stopped) : OfExitCode(running, exit, exitCode, said);
    }

    private static StepEnd OfExitCode(RunningCommand running, SandboxExit exit, int? exitCode, Printed said)
    {
        var step = running.Step;
        if (exitCode is null && said.Error.Tail(SandboxStepExecutor.ResultTailCharacters).StartsWith(ExecFailed, StringComparison.Ordinal))
            exitCode = CommandNotFound;
        if (exitCode is null)
            return new()
            {
                Outcome = StepOutcome.NotRun,
                Reason = StepReason.SandboxError,
                Detail = $"sandbox.{SandboxControls.Namespaces}: {said.Error.Tail(512).Trim()}",
            };
        if (Expectation.Failure(step.Expect, exitCode.Value, said.Plain) is { } unexpected)
            return new()
            {
                Outcome = StepOutcome.Failed,
                Reason = unexpected.Reason,
                ExitCode = exitCode,
                Detail = exit.IsOutOfMemory ? $"{unexpected.Detail}: {MemoryLimit(step)}" : unexpected.Detail,
            };
        var found = FoundOutputs.Of(step, () => said.Output.Tail(Expectation.TailCharacters), out var missing);
        return missing is null
            ? new() { Outcome = StepOutcome.Succeeded, ExitCode = exitCode, Outputs = found }
            : new() { Outcome = StepOutcome.Failed, Reason = StepReason.ExpectationFailed, ExitCode = exitCode, Detail = missing };
    }

    private static ConnectorEnd EndOf(RunningCommand running, SandboxExit exit, MarkedStream? marked, Printed said)
    {
        if (marked is null)
            return new ConnectorEnd(exit.ExitCode, Began: true, Ended: null, said.Error.Tail(SandboxStepExecutor.ResultTailCharacters))
            {
                Unreached = running.Process.Problem,
                Told = running.Lines?.Told ?? true,
            };
        var words = running.Step.Redactor.Text(Said(running, marked));
        var process = running.Process;
        return new ConnectorEnd(exit.ExitCode, marked.Began, marked.ExitCode, words)
        {
            WasSent = process.IsHeld,
            At = process.FailedAt,
            Note = marked.Note,
            Report = running.Step.Redactor.Text(marked.Report),
            Printed = said.Error.Tail(SandboxStepExecutor.ResultTailCharacters),
        };
    }

    private static string MemoryLimit(StepRun step) =>
        $"the kernel killed a process because the step exceeded its memory limit of {step.Profile.Limits.MemoryBytes / (1024 * 1024)} MiB";

    /// <summary>Returns the client's message or, if the command never started, the underlying connection error when one is known.</summary>
    private static string Said(RunningCommand running, MarkedStream marked) =>
        !marked.Began && running.Process.Problem is { } problem ? problem : marked.Said;

    private static string Why(RunningCommand running, Stopped stopped) =>
        stopped.By == StepStop.Request ? "stopped" : $"timed out after {running.Step.Timeout.TotalSeconds:0} s";

    private static StepEnd Ended(RunningCommand running, Stopped stopped) => new()
    {
        Outcome = StepOutcome.Failed,
        Reason = stopped.By == StepStop.Request ? StepReason.Cancelled : StepReason.Timeout,
        Detail = $"{Why(running, stopped)}; "
            + $"{(running.Host is { } host ? $"its processes on {host.Name} were terminated" : "its process tree was killed")}",
    };
}
