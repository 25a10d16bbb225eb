using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.WorkerAgent.Sandbox.Native;

namespace Cavra.Actors.WorkerAgent.Sandbox;

/// <summary>Per-process limits, set on the sandbox's first process before the step may start; all others inherit them.</summary>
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

    /// <param name="memoryByCgroup">When false each process's writable memory is bounded by itself; address space that it only reserves is not
    /// counted.</param>
    /// <param name="user">As whom: root without CAP_SYS_RESOURCE, as in many containers, may not limit the processes of others.</param>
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
                // An operator's own lower limit stays; only root could raise it again, and nothing here needs more.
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
