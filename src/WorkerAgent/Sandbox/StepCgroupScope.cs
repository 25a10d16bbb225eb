using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.WorkerAgent.Sandbox.Native;

namespace Cavra.Actors.WorkerAgent.Sandbox;

/// <summary>The cgroups of one step. They limit its process count and memory, track its processes and allow killing all of them.</summary>
internal sealed class StepCgroupScope
{
    private const string CpuShares = "512";
    private static readonly TimeSpan KillRetryDelay = TimeSpan.FromMilliseconds(20);
    private readonly string[] _folders;

    private readonly bool _isUnified;

    private StepCgroupScope(string[] folders, bool isUnified) => (_folders, _isUnified) = (folders, isUnified);

    internal static StepCgroupScope Create(CgroupHierarchy tree, string name, SandboxLimits limits)
    {
        var folders = tree.Folders.ToDictionary(pair => pair.Key, pair => $"{pair.Value}/{name}", StringComparer.Ordinal);
        var scope = new StepCgroupScope([.. folders.Values.Distinct(StringComparer.Ordinal)], tree.IsUnified);
        try
        {
            foreach (var folder in scope._folders)
                CgroupFolderTracker.CreateCgroup(folder);
            var memory = FormatNumber(limits.MemoryBytes);
            WriteControlFile(folders["pids"], "pids.max", FormatNumber(limits.Processes));
            WriteControlFile(folders["memory"], tree.IsUnified ? "memory.max" : "memory.limit_in_bytes", memory);
            DisableSwapIfSupported(folders["memory"], tree.IsUnified, memory);
            if (folders.TryGetValue("cpu", out var cpu))
                LimitCpu(cpu, tree.IsUnified, limits.CpuPercent);
            return scope;
        }
        catch
        {
            scope.TryRemove();
            throw;
        }
    }

    internal void AddProcess(int pid)
    {
        foreach (var folder in _folders)
            WriteControlFile(folder, "cgroup.procs", pid.ToString(CultureInfo.InvariantCulture));
    }

    /// <summary>Verifies that the process is in the cgroup and that the limits are set. Returns an error message, or null on success.</summary>
    internal string? VerifyLimits(int pid, SandboxLimits limits)
    {
        foreach (var folder in _folders)
            if (!File.ReadLines($"{folder}/cgroup.procs").Contains(FormatNumber(pid), StringComparer.Ordinal))
                return $"the process is not in {folder}";
        var processes = ReadControlFile("pids.max");
        var memory = ReadControlFile(_isUnified ? "memory.max" : "memory.limit_in_bytes");
        if (processes != FormatNumber(limits.Processes))
            return $"the control group's process limit (pids.max) has the unexpected value {processes}";
        return long.TryParse(memory, NumberStyles.None, CultureInfo.InvariantCulture, out var bytes) && bytes <= limits.MemoryBytes
            ? null
            : $"the control group's memory limit has the unexpected value {memory}";
    }

    /// <summary>Returns whether the kernel killed a process because the cgroup reached its memory limit.</summary>
    internal bool HasOomKill()
    {
        try
        {
            return ReadControlFile(_isUnified ? "memory.events" : "memory.oom_control")?.Split('\n')
                .Any(line => line.StartsWith("oom_kill ", StringComparison.Ordinal) && !line.EndsWith(" 0", StringComparison.Ordinal)) ?? false;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    private string? ReadControlFile(string file) =>
        _folders.Select(folder => $"{folder}/{file}").Where(File.Exists).Select(path => File.ReadAllText(path).Trim()).FirstOrDefault();

    /// <summary>Returns the IDs of the cgroup's processes, as seen from this process's PID namespace.</summary>
    internal int[] GetProcessIds() =>
        [
            .. _folders
                .SelectMany(folder => File.ReadLines($"{folder}/cgroup.procs"))
                .Select(line => int.Parse(line, CultureInfo.InvariantCulture))
                .Distinct(),
        ];

    /// <summary>Kills all processes in the cgroup and removes it.</summary>
    /// <returns>False if a process did not exit within <see cref="SandboxedProcess.KillTimeout"/>.</returns>
    internal async Task<bool> TryKillAndRemoveAsync(TimeProvider? clock = null)
    {
        var time = clock ?? TimeProvider.System;
        var startedAt = time.GetTimestamp();
        while (!TryRemove())
        {
            if (time.GetElapsedTime(startedAt) >= SandboxedProcess.KillTimeout)
                return false;
            KillAllProcesses();
            await Task.Delay(KillRetryDelay, time);
        }

        return true;
    }

    private void KillAllProcesses()
    {
        try
        {
            if (_isUnified && File.Exists($"{_folders[0]}/cgroup.kill"))
            {
                WriteControlFile(_folders[0], "cgroup.kill", "1");
                return;
            }

            foreach (var pid in GetProcessIds())
            {
                using var process = ProcessFdHandle.OpenIfExists(pid);
                // Check membership again after opening the process descriptor, because the PID may have been reused since it was read.
                if (process is not null && GetProcessIds().Contains(pid))
                    process.Kill();
            }
        }
        catch (Exception error) when (error is IOException or System.ComponentModel.Win32Exception)
        {
            // Either the cgroup is already gone or the caller retries.
        }
    }

    /// <summary>Removes the cgroup. Returns false if it still contains a process.</summary>
    internal bool TryRemove()
    {
        try
        {
            foreach (var folder in _folders)
                CgroupFolderTracker.RemoveCgroup(folder);
            return true;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    /// <summary>Limits CPU time per 100 ms period. On cgroup v1 without bandwidth control, only CPU shares are set.</summary>
    private static void LimitCpu(string folder, bool isUnified, int percent)
    {
        const int periodMicroseconds = 100_000;
        var quota = FormatNumber(percent * (periodMicroseconds / 100));
        if (isUnified && File.Exists($"{folder}/cpu.max"))
            WriteControlFile(folder, "cpu.max", $"{quota} {periodMicroseconds}");
        if (isUnified)
            return;
        WriteControlFile(folder, "cpu.shares", CpuShares);
        if (File.Exists($"{folder}/cpu.cfs_quota_us"))
            WriteControlFile(folder, "cpu.cfs_quota_us", quota);
    }

    private static string FormatNumber(long number) => number.ToString(CultureInfo.InvariantCulture);

    private static void DisableSwapIfSupported(string folder, bool isUnified, string memory)
    {
        var file = isUnified ? "memory.swap.max" : "memory.memsw.limit_in_bytes";
        if (File.Exists($"{folder}/{file}"))
            WriteControlFile(folder, file, isUnified ? "0" : memory);
    }

    private static void WriteControlFile(string folder, string file, string value) => File.WriteAllText($"{folder}/{file}", value);
}
