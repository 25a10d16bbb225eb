namespace Cavra.Actors.WorkerAgent.Sandbox.Probes;

/// <summary>
/// Probes that verify the sandbox's file system restrictions. Each returns null if the restriction is enforced, or a description of the
/// failure.
/// </summary>
internal static class FileSystemProbes
{
    private static readonly string[] ReadOnlyFolders = ["/", "/usr", "/usr/bin", "/etc", "/run", "/var", "/dev", "/run/cavra", "/proc/sys/kernel"];

    private static readonly string[] HiddenPaths =
    [
        "/etc/shadow",
        "/etc/gshadow",
        "/etc/ssl/private",
        "/root",
        "/home",
        "/var/lib",
        "/var/log",
        "/srv",
        "/mnt",
        "/boot",
        "/sys/kernel",
        "/sys/fs/cgroup",
        "/proc/1/root/root",
    ];

    internal static string? ProbeReadOnlyRoot(SandboxProbeContext context)
    {
        foreach (var folder in ReadOnlyFolders.Where(Directory.Exists))
            if (!IsFileOperationDenied(() => CreateAndDeleteFile(folder)))
                return $"a sandboxed process was able to create a file in {folder}";
        return File.Exists("/proc/sysrq-trigger")
            && !IsFileOperationDenied(() => File.OpenHandle("/proc/sysrq-trigger", FileMode.Open, FileAccess.Write).Dispose())
            ? "a sandboxed process can write to /proc/sysrq-trigger"
            : null;
    }

    internal static string? ProbeHiddenPaths(SandboxProbeContext context)
    {
        foreach (var path in HiddenPaths)
            if (File.Exists(path) || Directory.Exists(path))
                return $"{path} is visible inside the sandbox";
        return IsFileOperationDenied(() => File.OpenRead("/proc/kcore").Dispose()) ? null : "a sandboxed process can read /proc/kcore";
    }

    internal static string? ProbeTempFolderLimits(SandboxProbeContext context)
    {
        foreach (var folder in new[] { "/tmp", "/dev/shm" })
        {
            var mount = ReadMounts().LastOrDefault(mount => mount.Point == folder);
            if (mount.Kind != "tmpfs" || !mount.Super.Split(',').Any(option => option.StartsWith("size=", StringComparison.Ordinal)))
                return $"{folder} is not a size-limited in-memory directory";
        }

        return null;
    }

    internal static string? ProbeSetuidBlocked(SandboxProbeContext context)
    {
        if (ReadMounts().FirstOrDefault(mount => !mount.Options.Split(',').Contains("nosuid")) is { Point: not null } setuidMount)
            return $"the mount {setuidMount.Point} allows setuid programs inside the sandbox";
        using var file = File.Create("/tmp/cavra-probe-" + Guid.NewGuid().ToString("N"), 1, FileOptions.DeleteOnClose);
        return IsFileOperationDenied(() => File.SetUnixFileMode(file.SafeFileHandle, UnixFileMode.SetUser | UnixFileMode.UserExecute))
            ? null
            : "a sandboxed process was able to create a setuid file";
    }

    private static List<(string Point, string Options, string Kind, string Super)> ReadMounts() =>
    [
        .. File.ReadLines("/proc/self/mountinfo").Select(line =>
        {
            // Format from mountinfo(5): `id parent device root point options [fields] - type source super-options`.
            var parts = line.Split(' ');
            var dash = Array.IndexOf(parts, "-");
            return (UnescapeMountPath(parts[4]), parts[5], parts[dash + 1], parts[dash + 3]);
        }),
    ];

    /// <summary>Decodes a mountinfo path, in which spaces and similar characters are escaped as a backslash and three octal digits.</summary>
    private static string UnescapeMountPath(string text)
    {
        var result = new StringBuilder();
        for (var i = 0; i < text.Length; i++)
        {
            var isEscape = text[i] == '\\' && i + 3 < text.Length;
            result.Append(isEscape ? (char)Convert.ToInt32(text.Substring(i + 1, 3), 8) : text[i]);
            i += isEscape ? 3 : 0;
        }

        return result.ToString();
    }

    /// <summary>Creates a file in the folder and deletes it immediately.</summary>
    private static void CreateAndDeleteFile(string folder) =>
        new FileStream(
            $"{folder.TrimEnd('/')}/cavra-probe-{Guid.NewGuid():N}",
            FileMode.CreateNew,
            FileAccess.Write,
            FileShare.None,
            1,
            FileOptions.DeleteOnClose
        ).Dispose();

    private static bool IsFileOperationDenied(Action action)
    {
        try
        {
            action();
            return false;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return true;
        }
    }
}
