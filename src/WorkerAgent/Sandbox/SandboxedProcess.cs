using System.IO.Pipes;
using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Sandbox.Egress;
using Cavra.Actors.WorkerAgent.Sandbox.Native;
using Cavra.Actors.WorkerAgent.Sandbox.Units;
using Microsoft.Win32.SafeHandles;

namespace Cavra.Actors.WorkerAgent.Sandbox;

/// <summary>How a sandboxed process tree ended.</summary>
/// <param name="ExitCode">The command's own exit code (128 + signal when a signal ended it); null when it never started or was killed with its
/// tree.</param>
/// <param name="TreeEmpty">Verified: no process of the tree is left.</param>
/// <param name="IsOutOfMemory">The kernel killed a process of the tree because of its memory limit.</param>
internal sealed record SandboxExit(int? ExitCode, bool TreeEmpty, bool IsOutOfMemory = false)
{
    /// <summary>Names of processes that the command had left running, and that ended with the sandbox.</summary>
    internal ImmutableArray<string> Left { get; init; } = [];

    /// <summary>What the worker began for the command outside the sandbox and goes on without it, in words; null when there is nothing.</summary>
    internal string? GoesOn { get; init; }
}

/// <summary>A process tree in its sandbox: bwrap's outer process, the first process inside (whose end ends all others), their pipes.</summary>
internal sealed class SandboxedProcess : ICommandProcess
{
    /// <summary>
    /// How long a killed process, and its control group after it, may take to go. The kernel has killed all of them by then; ten seconds cover one
    /// that is stuck in a device, and a machine that is busy.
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

    /// <summary>The command's standard input, if it is a pipe. To be closed by the caller.</summary>
    public Stream? Input { get; }

    /// <summary>What the tree writes to standard output. Ends when no process of the tree is left.</summary>
    public Stream Output { get; }

    /// <summary>What the tree (and bwrap, when it cannot make the sandbox) writes to standard error.</summary>
    public Stream Error { get; }

    /// <summary>Ends when the command has ended and its whole tree with it. The pipes may still hold output.</summary>
    public Task<SandboxExit> Completion { get; }

    /// <summary>Number of the first process inside, as the host sees it; null when the sandbox was not made.</summary>
    internal int? HostPid => _init?.Pid;

    /// <inheritdoc/>
    public bool IsHeld => _init is not null;

    /// <inheritdoc/>
    public string? Problem => Doors.OfType<EgressProxy>().Select(proxy => proxy.Problem).FirstOrDefault(problem => problem is not null);

    /// <summary>Whether it is no command but holds a connection: then nobody asks what it leaves.</summary>
    internal bool HoldsConnection { get; init; }

    /// <summary>What the worker serves the step: its network targets, the service manager. Closed when the tree has ended.</summary>
    internal List<IAsyncDisposable> Doors { get; } = [];

    /// <summary>Null when the sandbox is in its control group with these limits, else what is wrong.</summary>
    internal string? GroupProblem(SandboxLimits limits) =>
        _scope is null || HostPid is not { } pid ? "the process is not in a control group" : _scope.Problem(pid, limits);

    /// <summary>
    /// Opens the gate: the command may run now. A tree that was killed meanwhile has none any more, and its <see cref="Completion"/> says so.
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

    /// <summary>Kills the whole tree. Repeating it does no harm.</summary>
    public void Kill()
    {
        // The outer process first: alive, it would report the death of the inner one as the command's own exit code.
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
            // Only bwrap's outer process holds the other end, so this ends with it whatever happens inside.
            exit = await _status.ReadExit(CancellationToken.None);
        }
        catch (Exception error) when (error is IOException or System.Text.Json.JsonException)
        {
            exit = null;
        }

        // Both waits are short: the outer process has ended or is about to, and its death kills the first process inside.
        var gone = await Task.Run(ClearTree);
        // The namespace's end has killed all that was in it; the group says so for certain, and kills what could ever be left.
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
        // The parent-death signal has a gap before bwrap's inner process asks for it; the kill here has none.
        init.Kill();
        var gone = init.WaitGone(EmptyLimit);
        init.Reap();
        init.Dispose();
        return gone;
    }
}
