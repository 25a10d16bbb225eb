namespace Cavra.Actors.WorkerAgent.Sandbox;

/// <summary>The limits of the control group that the worker runs in. They cover the worker and all of its steps together.</summary>
/// <param name="MemoryFolder">The control group that has the lowest memory limit.</param>
/// <param name="Processes">The process limit, or null if none is visible. Each step has its own in any case.</param>
internal sealed record ContainerLimits(string MemoryFolder, bool IsUnified, long MemoryBytes, long? Processes)
{
    // Version 1 shows a missing limit as a number close to the maximum.
    private const long Unlimited = 1L << 60;

    internal string Description => FormattableString.Invariant($"{MemoryBytes >> 20} MiB of memory")
        + (Processes is { } count ? FormattableString.Invariant($", {count} processes") : "");

    /// <summary>Reads the limits from the kernel. Returns null if no memory limit applies.</summary>
    /// <param name="groups">The process's control groups by controller, or null for those of this process.</param>
    internal static ContainerLimits? Read(string mount = CgroupHierarchy.MountRoot, Dictionary<string, string>? groups = null)
    {
        try
        {
            groups ??= CgroupHierarchy.ReadCurrentCgroups();
            var isUnified = File.Exists($"{mount}/cgroup.controllers");
            var memory = FindLowest("memory", isUnified ? "memory.max" : "memory.limit_in_bytes");
            return memory is { } found ? new(found.Folder, isUnified, found.Limit, FindLowest("pids", "pids.max")?.Limit) : null;

            (string Folder, long Limit)? FindLowest(string controller, string file) => isUnified
                ? FindLowestLimit(mount, groups.GetValueOrDefault("", "/"), file)
                : FindLowestLimit($"{mount}/{controller}", groups.GetValueOrDefault(controller, "/"), file);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <summary>Returns why the limits do not apply to a sandbox's first process, or null.</summary>
    internal static string? Verify(int pid)
    {
        if (Read() is null)
            return "the container no longer has a memory limit";
        return File.ReadAllText($"/proc/{pid}/cgroup") == File.ReadAllText("/proc/self/cgroup") ? null : "the process is outside the container's limits";
    }

    /// <summary>Asks the kernel to kill the process and its children before the worker, which can then report the cause.</summary>
    internal static void PreferAsVictim(int pid)
    {
        try
        {
            File.WriteAllText($"/proc/{pid}/oom_score_adj", "1000");
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // If the kernel kills the worker instead, its journal reports the step's outcome as unknown.
        }
    }

    /// <summary>Returns how many processes the kernel has killed in the container for lack of memory.</summary>
    internal long CountKills()
    {
        try
        {
            var line = File.ReadLines($"{MemoryFolder}/{(IsUnified ? "memory.events" : "memory.oom_control")}")
                .FirstOrDefault(text => text.StartsWith("oom_kill ", StringComparison.Ordinal));
            return long.TryParse(line?.Split(' ')[1], CultureInfo.InvariantCulture, out var count) ? count : 0;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return 0;
        }
    }

    // A container sees its own control group at the mount, whatever its path is outside.
    private static (string Folder, long Limit)? FindLowestLimit(string mount, string path, string file)
    {
        (string Folder, long Limit)? lowest = null;
        var own = Directory.Exists(mount + path) ? (mount + path).TrimEnd('/') : mount;
        for (var folder = own; folder?.Length >= mount.Length; folder = Path.GetDirectoryName(folder))
        {
            var text = File.Exists($"{folder}/{file}") ? File.ReadAllText($"{folder}/{file}") : "";
            if (long.TryParse(text, CultureInfo.InvariantCulture, out var limit) && limit < (lowest?.Limit ?? Unlimited))
                lowest = (folder, limit);
        }

        return lowest;
    }
}
