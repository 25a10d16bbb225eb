using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.WorkerAgent.Sandbox.Native;

namespace Cavra.Actors.WorkerAgent.Sandbox;

/// <summary>Sets per-process resource limits on the sandbox's first process before the step starts. All later processes inherit them.</summary>
internal static class ResourceLimitSetter
{
    private const int RlimitFileSize = 1;
    private const int RlimitData = 2;
    private const int RlimitCore = 4;
    private const int RlimitProcesses = 6;
    private const int RlimitOpenFiles = 7;
    private const int RlimitLockedMemory = 8;
    private const int RlimitMessageQueues = 12;
    private const int RlimitRealTimePriority = 14;

    private const long MaxLockedBytes = 64 * 1024;
    private const long MaxMessageQueueBytes = 800 * 1024;

    /// <summary>Applies the limits to a process.</summary>
    /// <param name="memoryByCgroup">
    /// Whether a cgroup limits memory. If false, each process's writable memory is limited separately; address space that is only reserved
    /// does not count.
    /// </param>
    /// <param name="user">
    /// The user to make the calls as. Root without <c>CAP_SYS_RESOURCE</c>, as in many containers, cannot limit another user's processes.
    /// </param>
    internal static Task ApplyLimitsAsync(int pid, SandboxLimits limits, bool memoryByCgroup, StepUser? user)
    {
        List<(int Resource, long Value)> rlimits =
        [
            (RlimitFileSize, limits.FileBytes),
            (RlimitCore, (long)CoreDumpPolicy.DisabledLimit),
            (RlimitProcesses, limits.Processes),
            (RlimitOpenFiles, limits.OpenFiles),
            (RlimitLockedMemory, MaxLockedBytes),
            (RlimitMessageQueues, MaxMessageQueueBytes),
            (RlimitRealTimePriority, 0),
        ];
        if (!memoryByCgroup)
            rlimits.Add((RlimitData, limits.MemoryBytes));
        return ProcessSpawnerThread.Shared.RunOnThreadAsync(() => SetProcessLimits(pid, rlimits, user));
    }

    private static unsafe bool SetProcessLimits(int pid, List<(int Resource, long Value)> rlimits, StepUser? user)
    {
        const int rlimitBytes = 2 * sizeof(ulong);
        try
        {
            using var readScope = new ThreadIdentityScope().WithUser(user);
            var current = (ulong*)readScope.AllocateZeroed(rlimits.Count * rlimitBytes);
            for (var i = 0; i < rlimits.Count; i++)
                readScope.AddCall("prlimit", SystemCallNumbers.Prlimit64, [pid, rlimits[i].Resource, 0, (nint)(current + (2 * i))]);
            readScope.ExecuteCalls();
            using var writeScope = new ThreadIdentityScope().WithUser(user);
            for (var i = 0; i < rlimits.Count; i++)
            {
                // Keep a lower limit that the operator has set. Only root could raise it, and steps do not need more.
                var bound = Math.Min((ulong)rlimits[i].Value, current[(2 * i) + 1]);
                var limit = (ulong*)writeScope.AllocateZeroed(rlimitBytes);
                (limit[0], limit[1]) = (bound, bound);
                writeScope.AddCall("prlimit", SystemCallNumbers.Prlimit64, [pid, rlimits[i].Resource, (nint)limit, 0]);
            }

            writeScope.ExecuteCalls();
            return true;
        }
        catch (System.ComponentModel.Win32Exception error)
        {
            throw new SandboxException(SandboxControlNames.Limits, error.Message);
        }
    }
}
