using Cavra.Actors.Hosts;
using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Hosts.Commands;
using Cavra.Actors.WorkerAgent.Sandbox;

namespace Cavra.Actors.WorkerAgent.Execution.Commands;

/// <summary>One request to run a step's command: on the worker, on one host, or for several hosts in one process.</summary>
/// <param name="RecordStart">Called when the command is ready. It runs only after this callback succeeds.</param>
/// <param name="EnsureLease">Called immediately before the command runs, because connecting to a host may have taken a long time.</param>
internal sealed record CommandInvocation(StepExecution Step, StepOutputPump Pump, Func<Task> RecordStart, Func<Task> EnsureLease)
{
    /// <summary>The target host, or null if the process runs on the worker or handles several hosts.</summary>
    internal PlannedHost? Host { get; init; }

    /// <summary>The reader of per-host events, or null if the process is not a multi-host process.</summary>
    internal MultiHostOutputReader? HostOutputReader { get; init; }

    /// <summary>Adjusts the sandbox before it starts.</summary>
    internal Func<SandboxRequest, SandboxRequest> ConfigureSandbox { get; init; } = static request => request;

    /// <summary>
    /// Returns the text to show in place of standard output, given the exit code and the end of standard error. An automatic preview sets
    /// it, because the command's own output claims that the changes were made.
    /// </summary>
    internal Func<int?, string, string>? ReplaceOutput { get; init; }

    /// <summary>Reads standard output to its end, which then appears nowhere else.</summary>
    internal Func<Stream, Task>? CaptureOutput { get; init; }

    /// <summary>Whether standard error is not streamed, so that <see cref="ReplaceOutput"/> can decide whether to show it.</summary>
    internal bool HoldsErrorOutput { get; init; }

    /// <summary>Whether standard output and standard error appear nowhere.</summary>
    internal bool HidesOutput { get; init; }

    /// <summary>Receives the process of a remote command that reads further input, and the source that enforces its timeout.</summary>
    internal Action<ICommandProcess, CancellationTokenSource>? Interact { get; init; }

    /// <summary>The script that a login certificate must allow, if it is neither the step's command nor its preview.</summary>
    internal CertifiedCall? Purpose { get; init; }

    /// <summary>Whether another command of the same step may follow on the host.</summary>
    internal bool KeepsConnection { get; init; }

    internal HostNeeds Needs { get; init; }

    /// <summary>Whether this is the step's own command, and repeating it is harmless.</summary>
    internal bool IsRepeatableRead =>
        this is { Step: { IsRollback: false, IsPreview: false, Planned.IsProvenReadOnly: true }, Purpose: null, CaptureOutput: null, Interact: null };
}
