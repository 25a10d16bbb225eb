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
/// <param name="AllProcessesExited">Whether all processes in the tree are confirmed to have exited.</param>
/// <param name="IsOutOfMemory">Whether the kernel killed a process in the tree for exceeding the memory limit.</param>
internal sealed record SandboxExitStatus(int? ExitCode, bool AllProcessesExited, bool IsOutOfMemory = false)
{
    /// <summary>The limits of the worker's container, if the kernel killed one of its processes while the tree ran.</summary>
    internal ContainerLimits? ExhaustedContainer { get; init; }

    /// <summary>The names of the processes that the command left running. They were killed with the sandbox.</summary>
    internal ImmutableArray<string> LeftoverProcesses { get; init; } = [];

    /// <summary>
    /// Describes an operation that the worker started for the command outside the sandbox and that is still running. Null if there is none.
    /// </summary>
    internal string? OngoingOperation { get; init; }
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
    internal static readonly TimeSpan KillTimeout = TimeSpan.FromSeconds(10);
    private readonly ProcessFdHandle _monitor;
    private readonly ProcessFdHandle? _init;
    private readonly SandboxStatusReader _status;
    private readonly SandboxPipes _pipes;
    private readonly StepCgroupScope? _cgroup;
    private volatile bool _isInterrupted;
    private readonly ContainerLimits? _container;
    private readonly long? _earlierKills;
    private readonly TaskCompletionSource<ImmutableArray<string>> _leftovers = new(TaskCreationOptions.RunContinuationsAsynchronously);

    internal SandboxedProcess(
        ProcessFdHandle monitor, ProcessFdHandle? init, SandboxStatusReader status, SandboxPipes pipes, StepCgroupScope? cgroup,
        ContainerLimits? container)
    {
        _container = container;
        _earlierKills = container?.CountKills();
        (_monitor, _init, _status, _pipes, _cgroup) = (monitor, init, status, pipes, cgroup);
        Input = pipes.InputWrite is { } input ? CreateWriteStream(input) : null;
        Output = CreateReadStream(pipes.OutputRead);
        Error = CreateReadStream(pipes.ErrorRead);
        Completion = WaitForExitAsync();
    }

    /// <summary>The command's standard input, if it is a pipe. The caller must close it.</summary>
    public Stream? Input { get; }

    /// <summary>The process tree's standard output. The stream ends when all of its processes have exited.</summary>
    public Stream Output { get; }

    /// <summary>The process tree's standard error. It also carries bwrap's errors if the sandbox cannot be created.</summary>
    public Stream Error { get; }

    /// <summary>Completes when the command and its whole process tree have exited. The pipes may still hold unread output.</summary>
    public Task<SandboxExitStatus> Completion { get; }

    /// <summary>The PID of the sandbox's first process, as seen from outside the sandbox. Null if the sandbox was not created.</summary>
    internal int? InitPid => _init?.Pid;

    /// <inheritdoc/>
    public bool IsWaitingForRelease => _init is not null;

    /// <inheritdoc/>
    public string? FailureReason =>
        AttachedServices.OfType<EgressProxy>().Select(proxy => proxy.LastError).FirstOrDefault(problem => problem is not null);

    /// <summary>Whether the process holds a connection instead of running a command. Leftover processes are not tracked in that case.</summary>
    internal bool HoldsConnection { get; init; }

    /// <inheritdoc cref="SandboxRequest.BackgroundProgram"/>
    internal string? BackgroundProgram { get; init; }

    /// <summary>
    /// The worker-side services for this sandbox, such as the egress proxy and the service broker. They are disposed when the tree exits.
    /// </summary>
    internal List<IAsyncDisposable> AttachedServices { get; } = [];

    /// <summary>Verifies that the sandbox is in its cgroup with these limits. Returns an error message, or null on success.</summary>
    internal string? VerifyCgroupLimits(SandboxLimits limits) =>
        _cgroup is null || InitPid is not { } pid ? "the process is not in a control group" : _cgroup.VerifyLimits(pid, limits);

    /// <summary>
    /// Releases the start barrier so that the command runs. If the tree was already killed, nothing runs and <see cref="Completion"/>
    /// reports that.
    /// </summary>
    public void Release()
    {
        _ = DetectLeftoverProcessesAsync();
        try
        {
            FileDescriptorHelper.WriteAllBytes(_pipes.Barrier, "x"u8);
        }
        catch (Exception error) when (error is ObjectDisposedException or System.ComponentModel.Win32Exception)
        {
            return;
        }

        _pipes.Barrier.Dispose();
    }

    private async Task DetectLeftoverProcessesAsync()
    {
        using var detector = _init is null || HoldsConnection ? null : LeftoverProcessDetector.AttachToSandbox(_monitor, _init);
        _leftovers.SetResult(detector is null ? [] : await detector.WaitForLeftoverProcessesAsync(BackgroundProgram, () => _isInterrupted));
    }

    /// <summary>Interrupts the command, and lets the sandbox last until all its processes have exited. Returns false if none is running.</summary>
    internal bool TryInterrupt()
    {
        _isInterrupted = true;
        return _init is not null && !_init.WaitForExit(TimeSpan.Zero) && CommandInterruptSender.TrySend(_init.Pid);
    }

    /// <summary>Kills the whole process tree. Idempotent.</summary>
    public void Kill()
    {
        // Kill the monitor first. Otherwise it would report the init process's death as the command's exit code.
        _monitor.Kill();
        _init?.Kill();
    }

    private static AnonymousPipeClientStream CreateWriteStream(SafeFileHandle write)
    {
        var stream = new AnonymousPipeClientStream(PipeDirection.Out, new SafePipeHandle(write.DangerousGetHandle(), ownsHandle: true));
        write.SetHandleAsInvalid();
        return stream;
    }

    private static AnonymousPipeClientStream CreateReadStream(SafeFileHandle read)
    {
        var stream = new AnonymousPipeClientStream(PipeDirection.In, new SafePipeHandle(read.DangerousGetHandle(), ownsHandle: true));
        read.SetHandleAsInvalid();
        return stream;
    }

    private async Task<SandboxExitStatus> WaitForExitAsync()
    {
        int? exitCode;
        try
        {
            // Only bwrap's monitor holds the write end of the status pipe, so this read ends when the monitor exits, whatever happens in
            // the sandbox.
            exitCode = await _status.ReadExitCodeAsync(CancellationToken.None);
        }
        catch (Exception error) when (error is IOException or System.Text.Json.JsonException)
        {
            exitCode = null;
        }

        // These blocking waits are short: the monitor has exited or is about to, and its exit kills the init process.
        var hasExited = await Task.Run(ReapProcessTree);
        // Destroying the PID namespace killed its processes. Removing the cgroup confirms that and kills any survivor.
        var isOutOfMemory = _cgroup is not null && _cgroup.HasOomKill();
        var leftovers = exitCode is null ? [] : await _leftovers.Task;
        var exitStatus = new SandboxExitStatus(
            exitCode, (_cgroup is null || await _cgroup.TryKillAndRemoveAsync()) && hasExited, isOutOfMemory)
        { LeftoverProcesses = leftovers, ExhaustedContainer = _container?.CountKills() > _earlierKills ? _container : null };
        foreach (var service in AttachedServices)
            await service.DisposeAsync();
        return exitStatus with
        {
            OngoingOperation = AttachedServices.OfType<SystemctlBroker>().Select(broker => broker.OngoingOperation)
                .FirstOrDefault(job => job is not null)
        };
    }

    private bool ReapProcessTree()
    {
        var hasExited = _monitor.WaitForExit(KillTimeout);
        if (!hasExited)
            Kill();
        hasExited &= _init is null || KillAndReapInit(_init);
        _monitor.ReapIfExited();
        _monitor.Dispose();
        _status.Dispose();
        _pipes.Barrier.Dispose();
        return hasExited;
    }

    private static bool KillAndReapInit(ProcessFdHandle init)
    {
        // Kill init explicitly. The parent-death signal is missed if the monitor dies before init has requested it.
        init.Kill();
        var hasExited = init.WaitForExit(KillTimeout);
        init.ReapIfExited();
        init.Dispose();
        return hasExited;
    }
}
