using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.WorkerAgent.Sandbox.Native;

namespace Cavra.Actors.WorkerAgent.Sandbox;

/// <summary>Sets per-process resource limits on the sandbox's first process before the step starts. All later processes inherit them.</summary>
internal static class ResourceLimits
{
    private const int FileSize = 1;
    private const int DataSize = 2;
    private const int Core = 4;
    private const int Processes = 6;
    private const int OpenFiles = 7;
    private const int LockedMemory = 8;
    private const int MessageQueues = 12;
    private const int RealTimePriority = 14;

    private const long LockedBytes = 64 * 1024;
    private const long QueueBytes = 800 * 1024;

    /// <summary>Applies the limits to a process.</summary>
    /// <param name="memoryByCgroup">
    /// Whether a cgroup limits memory. If false, each process's writable memory is limited separately; address space that is only reserved
    /// does not count.
    /// </param>
    /// <param name="user">
    /// The user to make the calls as. Root without <c>CAP_SYS_RESOURCE</c>, as in many containers, cannot limit another user's processes.
    /// </param>
    internal static Task Apply(int pid, SandboxLimits limits, bool memoryByCgroup, StepUser? user)
    {
        List<(int Resource, long Value)> wanted =
        [
            (FileSize, limits.FileBytes),
            (Core, (long)CoreDumps.None),
            (Processes, limits.Processes),
            (OpenFiles, limits.OpenFiles),
            (LockedMemory, LockedBytes),
            (MessageQueues, QueueBytes),
            (RealTimePriority, 0),
        ];
        if (!memoryByCgroup)
            wanted.Add((DataSize, limits.MemoryBytes));
        return Spawner.Shared.Run(() => Apply(pid, wanted, user));
    }

    private static unsafe bool Apply(int pid, List<(int Resource, long Value)> wanted, StepUser? user)
    {
        const int bytes = 2 * sizeof(ulong);
        try
        {
            using var look = new ThreadIdentityScope().As(user);
            var current = (ulong*)look.Memory(wanted.Count * bytes);
            for (var i = 0; i < wanted.Count; i++)
                look.Add("prlimit", SystemCallNumbers.Prlimit64, [pid, wanted[i].Resource, 0, (nint)(current + (2 * i))]);
            look.Run();
            using var set = new ThreadIdentityScope().As(user);
            for (var i = 0; i < wanted.Count; i++)
            {
                // Keep a lower limit that the operator has set. Only root could raise it, and steps do not need more.
                var bound = Math.Min((ulong)wanted[i].Value, current[(2 * i) + 1]);
                var limit = (ulong*)set.Memory(bytes);
                (limit[0], limit[1]) = (bound, bound);
                set.Add("prlimit", SystemCallNumbers.Prlimit64, [pid, wanted[i].Resource, (nint)limit, 0]);
            }

            set.Run();
            return true;
        }
        catch (System.ComponentModel.Win32Exception error)
        {
            throw new SandboxException(SandboxControls.Limits, error.Message);
        }
    }
}
