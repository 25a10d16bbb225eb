using System.Diagnostics;
using Cavra.Actors.WorkerAgent.Sandbox.Native;

namespace Cavra.Actors.WorkerAgent.Sandbox.Probes;

/// <summary>
/// Probes that verify the sandbox's process isolation, privileges and limits. Each returns null if the restriction is enforced, or a
/// description of the failure.
/// </summary>
internal static class ProcessIsolationProbes
{
    private const int RlimitNproc = 6;
    private const int ThreadStackBytes = 128 * 1024;
    private static readonly string[] CapabilitySets = ["CapInh:", "CapPrm:", "CapEff:", "CapBnd:", "CapAmb:"];
    private static readonly string[] LabelFiles = ["/proc/self/attr/apparmor/current", "/proc/self/attr/current"];
    private static readonly string[] AllowedVariables = ["PATH", "HOME", "LANG", "TERM", "PWD"];

    internal static string? ProbeProcessVisibility(SandboxProbeContext context)
    {
        var self = Environment.ProcessId;
        var others = Directory
            .EnumerateDirectories("/proc")
            .Select(Path.GetFileName)
            .Where(name => int.TryParse(name, out var pid) && pid != 1 && pid != self)
            .ToList();
        if (others.Count > 0)
            return $"process {others[0]} is visible inside the sandbox";

        // A signal to the worker's number proves nothing: in a container that can be 1, like the sandbox's own first process.
        return ReadPidNamespace() == context.WorkerNamespace ? "a sandboxed process can send signals to the worker" : null;
    }

    internal static string ReadPidNamespace() =>
        new FileInfo("/proc/self/ns/pid").LinkTarget ?? throw new IOException("the kernel does not show the PID namespace");

    /// <summary>
    /// Checks that <c>sethostname</c> is denied. The invalid length makes the call harmless, and the kernel checks permission before the
    /// length.
    /// </summary>
    internal static string? ProbeHostnameChange(SandboxProbeContext context) =>
        SystemCallProbes.InvokeAndGetErrno("sethostname", 0, -1) == SystemCallProbes.ErrorNotPermitted
            ? null
            : "a sandboxed process is able to change the hostname";

    internal static string? ProbeRootUidMapping(SandboxProbeContext context)
    {
        if (LibC.GetEffectiveUserId() == 0)
            return "the sandboxed process is running as root (UID 0)";
        return File.ReadLines("/proc/self/uid_map").Any(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries) is ["0", ..])
            ? "the sandbox's user ID map includes root (UID 0)"
            : null;
    }

    internal static string? ProbeCapabilities(SandboxProbeContext context)
    {
        foreach (var set in CapabilitySets)
            if (ReadStatusField(set).Trim('0').Length > 0)
                return $"{set} {ReadStatusField(set)}";
        return ReadStatusField("NoNewPrivs:") == "1" ? null : "the sandboxed process can gain new privileges";
    }

    internal static string? ProbeInheritedDescriptors(SandboxProbeContext context)
    {
        const int getFlags = 1;
        const int closeOnExec = 1;
        foreach (var entry in Directory.EnumerateFileSystemEntries("/proc/self/fd"))
        {
            // An inherited descriptor survived `exec`, so it lacks close-on-exec. This program's own descriptors have that flag.
            var number = int.Parse(Path.GetFileName(entry), CultureInfo.InvariantCulture);
            if (number > 2 && LibC.Fcntl(number, getFlags, 0) is >= 0 and var flags && (flags & closeOnExec) == 0)
                return $"the sandboxed process inherited file descriptor {number} ({new FileInfo(entry).LinkTarget})";
        }

        foreach (var entry in Directory.EnumerateFileSystemEntries("/proc/1/fd"))
            if (
                int.Parse(Path.GetFileName(entry), CultureInfo.InvariantCulture) > 2
                && new FileInfo(entry).LinkTarget is { } target
                && !target.StartsWith("anon_inode:", StringComparison.Ordinal)
            )
                return $"PID 1 in the sandbox has {target} open";
        return null;
    }

    internal static string? ProbeEnvironmentVariables(SandboxProbeContext context)
    {
        var known = AllowedVariables.Concat(WorkerExecutable.EnvironmentVariables.Keys).ToHashSet(StringComparer.Ordinal);
        var unexpected = Environment.GetEnvironmentVariables().Keys.Cast<string>().FirstOrDefault(name => !known.Contains(name));
        if (unexpected is not null)
            return $"the environment variable {unexpected} is visible inside the sandbox";
        return Environment.ProcessId != 1 && GetInitEnvironmentSize() > 0
            ? "the environment variables of PID 1 are visible inside the sandbox" : null;
    }

    private static int GetInitEnvironmentSize()
    {
        try
        {
            return File.ReadAllBytes("/proc/1/environ").Length;
        }
        catch (UnauthorizedAccessException)
        {
            // AppArmor denies steps access to the sandbox's supervising processes, so nothing is exposed.
            return 0;
        }
    }

    internal static string? ProbeCoreDumps(SandboxProbeContext context)
    {
        CoreDumpPolicy.AttemptResetLimitToZero();
        return CoreDumpPolicy.VerifyDumpsDisabled();
    }

    internal static unsafe string? ProbeResourceLimits(SandboxProbeContext context)
    {
        var limit = stackalloc ulong[2];
        foreach (var (name, resource) in new[] { ("file size", 1), ("processes", RlimitNproc), ("descriptors", 7), ("locked memory", 8) })
            if (LibC.Prlimit(0, resource, null, limit) != 0 || limit[1] == ulong.MaxValue)
                return $"the sandbox has no limit on {name}";
        return LibC.Prlimit(0, RlimitNproc, null, limit) == 0 && limit[1] <= (ulong)context.MaxProcesses
            ? null
            : $"the sandbox's process limit has the unexpected value {limit[1]}";
    }

    internal static string? ProbeAppArmorLabel(SandboxProbeContext context)
    {
        if (!context.RequiresMac)
            return null;
        var file = LabelFiles.FirstOrDefault(File.Exists);
        var label = file is null ? "none" : File.ReadAllText(file).Trim('\0', '\n', ' ');
        return label.Contains(AppArmorProfileManager.StepProfileName, StringComparison.Ordinal)
            && label.EndsWith("(enforce)", StringComparison.Ordinal)
            ? null
            : $"the sandboxed process has the unexpected AppArmor label {label}";
    }

    internal static string? ProbeThreadLimit(SandboxProbeContext context)
    {
        using var release = new ManualResetEventSlim();
        var started = new List<Thread>();
        try
        {
            while (started.Count <= context.MaxProcesses)
            {
                var thread = new Thread(release.Wait, ThreadStackBytes) { IsBackground = true };
                thread.Start();
                started.Add(thread);
            }

            return $"a sandboxed process started {started.Count} threads without reaching the process limit";
        }
        catch (OutOfMemoryException)
        {
            return null;
        }
        finally
        {
            release.Set();
            started.ForEach(thread => thread.Join());
        }
    }

    /// <summary>Reads a field from <c>/proc/self/status</c>.</summary>
    internal static string ReadStatusField(string field) =>
        File.ReadLines("/proc/self/status").FirstOrDefault(line => line.StartsWith(field, StringComparison.Ordinal))?[field.Length..].Trim()
        ?? throw new UnreachableException(field);
}
