using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.WorkerAgent.Sandbox.Egress;
using Cavra.Actors.WorkerAgent.Sandbox.Native;
using Cavra.Actors.WorkerAgent.Sandbox.Units;

namespace Cavra.Actors.WorkerAgent.Sandbox;

/// <summary>
/// Prepares a sandbox between its creation and the start of its command: finds its first process, applies limits, verifies its mounts and
/// opens its network proxy. Any failure kills the sandbox before the command runs.
/// </summary>
internal static class SandboxGate
{
    private static readonly TimeSpan MakeLimit = TimeSpan.FromSeconds(20);
    private const int LongestPause = 16;
    private static readonly string InnerUserText = BubblewrapArguments.InnerUser.ToString(CultureInfo.InvariantCulture) + " ";

    /// <summary>A sandbox that has just been spawned and is not prepared yet.</summary>
    internal sealed record Held(
        SandboxRequest Request,
        ProcessWatch Monitor,
        SandboxPipes Pipes,
        CgroupScope? Scope,
        SandboxFiles Files,
        StepUser? User
    );

    /// <summary>Prepares the sandbox and returns its process, which is waiting at the start barrier.</summary>
    /// <exception cref="SandboxException">The sandbox does not meet the request's requirements.</exception>
    internal static async Task<SandboxedProcess> Hold(Held held, CancellationToken cancellationToken)
    {
        var status = new SandboxStatusReader(held.Pipes.TakeStatus());
        ProcessWatch? child = null;
        try
        {
            // Do not use the caller's token. The child cannot be killed until its PID is known, and at first it does not die with bwrap.
            using var limit = new CancellationTokenSource(MakeLimit);
            if (await status.ReadChild(limit.Token) is { } pid)
                child = Found(held.Monitor, pid);
        }
        catch (Exception error)
        {
            // Kill the sandbox here. Nothing else refers to it, so it would wait at its barrier forever.
            await Task.Run(() => End(held.Monitor), CancellationToken.None);
            status.Dispose();
            if (error is OperationCanceledException)
                throw new SandboxException("start", $"bubblewrap did not start within {MakeLimit.TotalSeconds:0} s") { IsLate = true };
            throw;
        }

        var process = new SandboxedProcess(held.Monitor, child, status, held.Pipes, held.Scope) { HoldsConnection = held.Request.HoldsConnection };
        if (child is null)
            return process;
        try
        {
            cancellationToken.ThrowIfCancellationRequested();
            await Prepare(held, child, process);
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

    private static async Task Prepare(Held held, ProcessWatch child, SandboxedProcess process)
    {
        try
        {
            held.Scope?.Add(child.Pid);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new SandboxException(SandboxControls.Cgroup, error.Message);
        }

        await ResourceLimits.Apply(child.Pid, held.Request.Profile.Limits, memoryByCgroup: held.Scope is not null, held.User);
        if (!await Stands(child))
            throw new SandboxException(SandboxControls.Namespaces, await LastWords(process));
        if (held.User is { } user && child.EffectiveUser() != user.Id)
            throw new SandboxException(SandboxControls.UidMapping, "the sandbox is not running as the step's user");
        held.Files.Verify(child.Pid);
        try
        {
            if (!held.Request.Network.IsEmpty)
                process.Doors.Add(await EgressProxy.Open(child.Pid, held.Request.Network));
            if (!held.Request.Services.IsDefault && HostView.ServiceProgram is { } program)
                process.Doors.Add(await ServiceBroker.Open(child.Pid, program, held.Request.Services));
        }
        catch (Exception error) when (error is not SandboxException)
        {
            throw new SandboxException(SandboxControls.EgressByList, error.Message) { IsLate = error.InnerException is TimeoutException };
        }
    }

    /// <summary>
    /// Polls until the sandbox is set up, and returns false if it exits first. bwrap reports the child's PID before setup and assigns the
    /// final user ID last; no event signals completion. Setup takes about 3 ms, but much longer under load, so the polling backs off.
    /// </summary>
    private static async Task<bool> Stands(ProcessWatch child)
    {
        var since = Environment.TickCount64;
        for (var pause = 1; !HasInnerUser(child.Pid); pause = Math.Min(2 * pause, LongestPause))
        {
            if (child.WaitGone(TimeSpan.Zero))
                return false;
            if (Environment.TickCount64 - since > MakeLimit.TotalMilliseconds)
            {
                var late = $"the sandbox was not created within {MakeLimit.TotalSeconds:0} s";
                throw new SandboxException(SandboxControls.Namespaces, late) { IsLate = true };
            }

            await Task.Delay(pause);
        }

        return true;
    }

    private static async Task<string> LastWords(SandboxedProcess process)
    {
        process.Kill();
        await process.Completion;
        using var error = new StreamReader(process.Error);
        return (await error.ReadToEndAsync()).Trim();
    }

    private static bool HasInnerUser(int pid)
    {
        try
        {
            return File.ReadAllText($"/proc/{pid}/uid_map").AsSpan().TrimStart().StartsWith(InnerUserText, StringComparison.Ordinal);
        }
        catch (IOException)
        {
            return false;
        }
    }

    /// <summary>
    /// Opens a handle to the sandbox's first process. The PID may have been reused, so only a child of the monitor is accepted.
    /// </summary>
    private static ProcessWatch? Found(ProcessWatch monitor, int pid)
    {
        var child = ProcessWatch.TryOpen(pid);
        if (child is null || child.Parent() == monitor.Pid)
            return child;
        child.Dispose();
        return null;
    }

    private static void End(ProcessWatch monitor)
    {
        monitor.Kill();
        monitor.WaitGone(SandboxedProcess.EmptyLimit);
        monitor.Reap();
        monitor.Dispose();
    }
}
