using System.IO.Pipes;
using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Sandbox.Egress;
using Cavra.Actors.WorkerAgent.Sandbox.Native;
using Cavra.Actors.WorkerAgent.Sandbox.Units;
using Microsoft.Win32.SafeHandles;

namespace Cavra.Actors.WorkerAgent.Sandbox;

/// <summary>Describes how a sandboxed process tree exited.</summary>
/// <param name="ExitCode">
/// The command's exit code (128 plus the signal number if a signal terminated it), or null if it never started or its tree was killed.
/// </param>
/// <param name="TreeEmpty">Whether all processes in the tree are confirmed to have exited.</param>
/// <param name="IsOutOfMemory">Whether the kernel killed a process in the tree for exceeding the memory limit.</param>
internal sealed record SandboxExit(int? ExitCode, bool TreeEmpty, bool IsOutOfMemory = false)
{
    /// <summary>The names of the processes that the command left running. They were killed with the sandbox.</summary>
    internal ImmutableArray<string> Left { get; init; } = [];

    /// <summary>
    /// Describes an operation that the worker started for the command outside the sandbox and that is still running. Null if there is none.
    /// </summary>
    internal string? GoesOn { get; init; }
}

/// <summary>
/// A process tree in a sandbox: bwrap's outer monitor process, the inner init process whose exit kills all others, and their pipes.
/// </summary>
internal sealed class SandboxedProcess : ICommandProcess
{
    /// <summary>
    /// How long to wait for killed processes to exit and their cgroup to empty. Ten seconds allows for a process that is stuck in a device
    /// call and for a busy machine.
    /// </summary>
    internal static readonly TimeSpan EmptyLimit = TimeSpan.FromSeconds(10);
    private readonly ProcessWatch _monitor;
    private readonly ProcessWatch? _init;
    private readonly SandboxStatusReader _status;
    private readonly SandboxPipes _pipes;
    private readonly CgroupScope? _scope;
    private readonly TaskCompletionSource<ImmutableArray<string>> _left = new(TaskCreationOptions.RunContinuationsAsynchronously);

    internal SandboxedProcess(
        ProcessWatch monitor, ProcessWatch? init, SandboxStatusReader status, SandboxPipes pipes, CgroupScope? scope)
    {
        (_monitor, _init, _status, _pipes, _scope) = (monitor, init, status, pipes, scope);
        Input = pipes.InputWrite is { } input ? Writer(input) : null;
        Output = Reader(pipes.OutputRead);
        Error = Reader(pipes.ErrorRead);
        Completion = Watch();
    }

    /// <summary>The command's standard input, if it is a pipe. The caller must close it.</summary>
    public Stream? Input { get; }

    /// <summary>The process tree's standard output. The stream ends when all of its processes have exited.</summary>
    public Stream Output { get; }

    /// <summary>The process tree's standard error. It also carries bwrap's errors if the sandbox cannot be created.</summary>
    public Stream Error { get; }

    /// <summary>Completes when the command and its whole process tree have exited. The pipes may still hold unread output.</summary>
    public Task<SandboxExit> Completion { get; }

    /// <summary>The PID of the sandbox's first process, as seen from outside the sandbox. Null if the sandbox was not created.</summary>
    internal int? HostPid => _init?.Pid;

    /// <inheritdoc/>
    public bool IsHeld => _init is not null;

    /// <inheritdoc/>
    public string? Problem => Doors.OfType<EgressProxy>().Select(proxy => proxy.Problem).FirstOrDefault(problem => problem is not null);

    /// <summary>Whether the process holds a connection instead of running a command. Leftover processes are not tracked in that case.</summary>
    internal bool HoldsConnection { get; init; }

    /// <summary>
    /// The worker-side services for this sandbox, such as the egress proxy and the service broker. They are disposed when the tree exits.
    /// </summary>
    internal List<IAsyncDisposable> Doors { get; } = [];

    /// <summary>Verifies that the sandbox is in its cgroup with these limits. Returns an error message, or null on success.</summary>
    internal string? GroupProblem(SandboxLimits limits) =>
        _scope is null || HostPid is not { } pid ? "the process is not in a control group" : _scope.Problem(pid, limits);

    /// <summary>
    /// Releases the start barrier so that the command runs. If the tree was already killed, nothing runs and <see cref="Completion"/>
    /// reports that.
    /// </summary>
    public void Release()
    {
        _ = FindLeft();
        try
        {
            OwnedFd.Write(_pipes.Gate, "x"u8);
        }
        catch (Exception error) when (error is ObjectDisposedException or System.ComponentModel.Win32Exception)
        {
            return;
        }

        _pipes.Gate.Dispose();
    }

    private async Task FindLeft()
    {
        using var watch = _init is null || HoldsConnection ? null : LeftProcesses.Watch(_monitor, _init);
        _left.SetResult(watch is null ? [] : await watch.End());
    }

    /// <summary>Kills the whole process tree. Idempotent.</summary>
    public void Kill()
    {
        // Kill the monitor first. Otherwise it would report the init process's death as the command's exit code.
        _monitor.Kill();
        _init?.Kill();
    }

    private static AnonymousPipeClientStream Writer(SafeFileHandle write)
    {
        var stream = new AnonymousPipeClientStream(PipeDirection.Out, new SafePipeHandle(write.DangerousGetHandle(), ownsHandle: true));
        write.SetHandleAsInvalid();
        return stream;
    }

    private static AnonymousPipeClientStream Reader(SafeFileHandle read)
    {
        var stream = new AnonymousPipeClientStream(PipeDirection.In, new SafePipeHandle(read.DangerousGetHandle(), ownsHandle: true));
        read.SetHandleAsInvalid();
        return stream;
    }

    private async Task<SandboxExit> Watch()
    {
        int? exit;
        try
        {
            // Only bwrap's monitor holds the write end of the status pipe, so this read ends when the monitor exits, whatever happens in
            // the sandbox.
            exit = await _status.ReadExit(CancellationToken.None);
        }
        catch (Exception error) when (error is IOException or System.Text.Json.JsonException)
        {
            exit = null;
        }

        // These blocking waits are short: the monitor has exited or is about to, and its exit kills the init process.
        var gone = await Task.Run(ClearTree);
        // Destroying the PID namespace killed its processes. Removing the cgroup confirms that and kills any survivor.
        var isOutOfMemory = _scope is not null && _scope.HasKilledForMemory();
        var left = exit is null ? [] : await _left.Task;
        var ended = new SandboxExit(exit, (_scope is null || await _scope.Clear()) && gone, isOutOfMemory) { Left = left };
        foreach (var door in Doors)
            await door.DisposeAsync();
        return ended with { GoesOn = Doors.OfType<ServiceBroker>().Select(broker => broker.GoesOn).FirstOrDefault(job => job is not null) };
    }

    private bool ClearTree()
    {
        var gone = _monitor.WaitGone(EmptyLimit);
        if (!gone)
            Kill();
        gone &= _init is null || ClearTree(_init);
        _monitor.Reap();
        _monitor.Dispose();
        _status.Dispose();
        _pipes.Gate.Dispose();
        return gone;
    }

    private static bool ClearTree(ProcessWatch init)
    {
        // Kill init explicitly. The parent-death signal is missed if the monitor dies before init has requested it.
        init.Kill();
        var gone = init.WaitGone(EmptyLimit);
        init.Reap();
        init.Dispose();
        return gone;
    }
}
