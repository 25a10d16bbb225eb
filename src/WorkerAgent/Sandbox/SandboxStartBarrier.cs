using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.WorkerAgent.Sandbox.Egress;
using Cavra.Actors.WorkerAgent.Sandbox.Native;
using Cavra.Actors.WorkerAgent.Sandbox.Units;

namespace Cavra.Actors.WorkerAgent.Sandbox;

/// <summary>
/// Prepares a sandbox between its creation and the start of its command: finds its first process, applies limits, verifies its mounts and
/// opens its network proxy. Any failure kills the sandbox before the command runs.
/// </summary>
internal static class SandboxStartBarrier
{
    private static readonly TimeSpan CreationTimeout = TimeSpan.FromSeconds(20);
    private const int MaxPollIntervalMs = 16;
    private static readonly string UidMapPrefix = BubblewrapArgumentBuilder.SandboxUserId.ToString(CultureInfo.InvariantCulture) + " ";

    /// <summary>A sandbox that has just been spawned and is not prepared yet.</summary>
    internal sealed record PendingSandbox(
        SandboxRequest Request,
        ProcessFdHandle Monitor,
        SandboxPipes Pipes,
        StepCgroupScope? Cgroup,
        SandboxMountSet Files,
        StepUser? User,
        ContainerLimits? Container
    );

    /// <summary>Prepares the sandbox and returns its process, which is waiting at the start barrier.</summary>
    /// <exception cref="SandboxException">The sandbox does not meet the request's requirements.</exception>
    internal static async Task<SandboxedProcess> PrepareAndHoldAsync(PendingSandbox sandbox, CancellationToken cancellationToken)
    {
        var status = new SandboxStatusReader(sandbox.Pipes.TakeStatusReadEnd());
        ProcessFdHandle? child = null;
        try
        {
            // Do not use the caller's token. The child cannot be killed until its PID is known, and at first it does not die with bwrap.
            using var timeoutCts = new CancellationTokenSource(CreationTimeout);
            if (await status.ReadChildPidAsync(timeoutCts.Token) is { } pid)
                child = OpenChildProcess(sandbox.Monitor, pid);
        }
        catch (Exception error)
        {
            // Kill the sandbox here. Nothing else refers to it, so it would wait at its barrier forever.
            await Task.Run(() => KillAndReapMonitor(sandbox.Monitor), CancellationToken.None);
            status.Dispose();
            if (error is OperationCanceledException)
                throw new SandboxException("start", $"bubblewrap did not start within {CreationTimeout.TotalSeconds:0} s") { IsTimeout = true };
            throw;
        }

        var process = new SandboxedProcess(
            sandbox.Monitor, child, status, sandbox.Pipes, sandbox.Cgroup, sandbox.Container)
        { HoldsConnection = sandbox.Request.HoldsConnection, BackgroundProgram = sandbox.Request.BackgroundProgram };
        if (child is null)
            return process;
        try
        {
            cancellationToken.ThrowIfCancellationRequested();
            await ConfigureSandboxAsync(sandbox, child, process);
            return process;
        }
        catch (Exception error)
        {
            process.Kill();
            await process.Completion;
            await process.Output.DisposeAsync();
            await process.Error.DisposeAsync();
            throw error as SandboxException ?? new SandboxException("start", error.Message);
        }
    }

    private static async Task ConfigureSandboxAsync(PendingSandbox sandbox, ProcessFdHandle child, SandboxedProcess process)
    {
        try
        {
            sandbox.Cgroup?.AddProcess(child.Pid);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new SandboxException(SandboxControlNames.Cgroup, error.Message);
        }

        await ResourceLimitSetter.ApplyLimitsAsync(
            child.Pid, sandbox.Request.Profile.Limits, memoryByCgroup: sandbox.Cgroup is not null, sandbox.User);
        if (!await WaitUntilReadyAsync(child))
            throw new SandboxException(SandboxControlNames.Namespaces, await KillAndReadStderrAsync(process));
        if (sandbox.Container is not null)
            ContainerLimits.PreferAsVictim(child.Pid);
        if (sandbox.User is { } user && child.GetEffectiveUserId() != user.Id)
            throw new SandboxException(SandboxControlNames.UidMapping, "the sandbox is not running as the step's user");
        sandbox.Files.VerifyMounts(child.Pid);
        try
        {
            if (!sandbox.Request.Network.IsEmpty)
                process.AttachedServices.Add(await EgressProxy.StartForSandboxAsync(child.Pid, sandbox.Request.Network));
            if (sandbox.Request.LoopbackService is { } service)
                process.AttachedServices.Add(
                    await service.StartAsync((await NamespaceListenerFactory.ListenInSandboxAsync(child.Pid, [service.Endpoint]))[0]));
            if (!sandbox.Request.Services.IsDefault && SandboxSystemMounts.SystemctlPath is { } program)
                process.AttachedServices.Add(await SystemctlBroker.StartForSandboxAsync(child.Pid, program, sandbox.Request.Services));
        }
        catch (Exception error) when (error is not SandboxException)
        {
            throw new SandboxException(SandboxControlNames.EgressByList, error.Message) { IsTimeout = error.InnerException is TimeoutException };
        }
    }

    /// <summary>
    /// Polls until the sandbox is set up, and returns false if it exits first. bwrap reports the child's PID before setup and assigns the
    /// final user ID last; no event signals completion. Setup takes about 3 ms, but much longer under load, so the polling backs off.
    /// </summary>
    private static async Task<bool> WaitUntilReadyAsync(ProcessFdHandle child)
    {
        var startedAt = Environment.TickCount64;
        for (var delayMs = 1; !HasSandboxUserMapping(child.Pid); delayMs = Math.Min(2 * delayMs, MaxPollIntervalMs))
        {
            if (child.WaitForExit(TimeSpan.Zero))
                return false;
            if (Environment.TickCount64 - startedAt > CreationTimeout.TotalMilliseconds)
            {
                var message = $"the sandbox was not created within {CreationTimeout.TotalSeconds:0} s";
                throw new SandboxException(SandboxControlNames.Namespaces, message) { IsTimeout = true };
            }

            await Task.Delay(delayMs);
        }

        return true;
    }

    private static async Task<string> KillAndReadStderrAsync(SandboxedProcess process)
    {
        process.Kill();
        await process.Completion;
        using var error = new StreamReader(process.Error);
        return (await error.ReadToEndAsync()).Trim();
    }

    private static bool HasSandboxUserMapping(int pid)
    {
        try
        {
            return File.ReadAllText($"/proc/{pid}/uid_map").AsSpan().TrimStart().StartsWith(UidMapPrefix, StringComparison.Ordinal);
        }
        catch (IOException)
        {
            return false;
        }
    }

    /// <summary>
    /// Opens a handle to the sandbox's first process. The PID may have been reused, so only a child of the monitor is accepted.
    /// </summary>
    private static ProcessFdHandle? OpenChildProcess(ProcessFdHandle monitor, int pid)
    {
        var child = ProcessFdHandle.OpenIfExists(pid);
        if (child is null || child.GetParentPid() == monitor.Pid)
            return child;
        child.Dispose();
        return null;
    }

    private static void KillAndReapMonitor(ProcessFdHandle monitor)
    {
        monitor.Kill();
        monitor.WaitForExit(SandboxedProcess.KillTimeout);
        monitor.ReapIfExited();
        monitor.Dispose();
    }
}
