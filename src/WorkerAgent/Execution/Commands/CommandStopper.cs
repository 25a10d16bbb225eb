using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.WorkerAgent.Hosts.Commands;
using Cavra.Actors.WorkerAgent.Sandbox;

namespace Cavra.Actors.WorkerAgent.Execution.Commands;

/// <summary>Ends a command's process, and gives remote work time to stop first.</summary>
internal sealed class CommandStopper(TimeProvider time)
{
    /// <summary>How long to wait for a remote command to stop on its host before the connection is closed.</summary>
    private static readonly TimeSpan RemoteStopTimeout = TimeSpan.FromSeconds(8);

    /// <summary>How long to wait for a multi-host command to finish on its hosts, because it cannot be killed from the worker.</summary>
    private static readonly TimeSpan MultiHostStopTimeout = TimeSpan.FromSeconds(30);

    /// <summary>
    /// How long the client process may outlive its remote command. Background processes started by the command can hold the connection
    /// open.
    /// </summary>
    private static readonly TimeSpan LingerTimeout = TimeSpan.FromSeconds(2);

    internal static async Task KillAndCloseAsync(ICommandProcess process)
    {
        process.Kill();
        await process.Completion;
        await CloseStreamsAsync(process);
    }

    internal static async Task CloseStreamsAsync(ICommandProcess process)
    {
        if (process.Input is { } input)
            await input.DisposeAsync();
        await process.Output.DisposeAsync();
        await process.Error.DisposeAsync();
    }

    /// <summary>
    /// Stops the process when the step is canceled or times out. Remote work is stopped first by closing standard input, which the remote
    /// command or the local client detects. The process is killed if that takes too long, or shortly after a finished command whose
    /// background processes hold the connection open.
    /// </summary>
    /// <returns>True if the process exited without being killed.</returns>
    internal async Task<bool> StopOnCancellationAsync(
        RunningCommand running, RemoteOutputStream? output, RemoteOutputStream? error, CancellationToken cancellationToken)
    {
        var process = running.Process;
        var stopRequested = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var registration = cancellationToken.UnsafeRegister(
            static source => ((TaskCompletionSource)source!).TrySetResult(), stopRequested);
        if (output is null || error is null)
        {
            if (await Task.WhenAny(process.Completion, stopRequested.Task) == process.Completion)
                return false;
            if (running.Launch.UsesWorkerExecutable || running.Launch.ReportsPerHostStatus)
                return await TryStopGracefullyAsync(process, running.Launch.UsesWorkerExecutable
                    ? RemoteClientConnector.StopTimeout
                    : MultiHostStopTimeout);
            if (StepGrace.GetSeconds(running.Step.Planned) is > 0 and var grace && process is SandboxedProcess sandboxed && sandboxed.TryInterrupt())
                return await WaitOrKillAsync(process, TimeSpan.FromSeconds(grace), running.Step.KillRequested);

            process.Kill();
            return false;
        }

        // Wait for the output too. The exit code can arrive long before the last output, which is not read while the receiver applies
        // backpressure.
        if (await Task.WhenAny(process.Completion, stopRequested.Task, Task.WhenAll(output.OutputRead, error.ExitReceived)) == process.Completion)
            return true;
        return await TryStopGracefullyAsync(process, stopRequested.Task.IsCompleted ? RemoteStopTimeout : LingerTimeout);
    }

    /// <summary>Ends the client process of a remote command that has finished.</summary>
    internal async Task StopFinishedAsync(ICommandProcess process)
    {
        await TryStopGracefullyAsync(process, LingerTimeout);
        await CloseStreamsAsync(process);
    }

    /// <summary>Closes the process's input and waits for it to exit. Kills the process and returns false if the timeout expires.</summary>
    private async Task<bool> TryStopGracefullyAsync(ICommandProcess process, TimeSpan timeout)
    {
        await process.Input!.DisposeAsync();
        return await WaitOrKillAsync(process, timeout, CancellationToken.None);
    }

    private async Task<bool> WaitOrKillAsync(ICommandProcess process, TimeSpan timeout, CancellationToken killRequest)
    {
        if (await Task.WhenAny(process.Completion, Task.Delay(timeout, time, killRequest)) == process.Completion)
            return true;
        process.Kill();
        return false;
    }
}
