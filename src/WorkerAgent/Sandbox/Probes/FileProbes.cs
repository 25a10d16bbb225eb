namespace Cavra.Actors.WorkerAgent.Sandbox.Probes;

/// <summary>
/// Probes that verify the sandbox's file system restrictions. Each returns null if the restriction is enforced, or a description of the
/// failure.
/// </summary>
internal static class FileProbes
{
    private static readonly string[] ClosedFolders = ["/", "/usr", "/usr/bin", "/etc", "/run", "/var", "/dev", "/run/cavra", "/proc/sys/kernel"];

    private static readonly string[] HostFiles =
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

    internal static string? WriteRoot(ProbeSurroundings surroundings)
    {
        foreach (var folder in ClosedFolders.Where(Directory.Exists))
            if (!Fails(() => MakeAndForget(folder)))
                return $"a sandboxed process was able to create a file in {folder}";
        return File.Exists("/proc/sysrq-trigger") && !Fails(() => File.OpenHandle("/proc/sysrq-trigger", FileMode.Open, FileAccess.Write).Dispose())
            ? "a sandboxed process can write to /proc/sysrq-trigger"
            : null;
    }

    internal static string? ReadHost(ProbeSurroundings surroundings)
    {
        foreach (var path in HostFiles)
            if (File.Exists(path) || Directory.Exists(path))
                return $"{path} is visible inside the sandbox";
        return Fails(() => File.OpenRead("/proc/kcore").Dispose()) ? null : "a sandboxed process can read /proc/kcore";
    }

    internal static string? TemporaryFolders(ProbeSurroundings surroundings)
    {
        foreach (var folder in new[] { "/tmp", "/dev/shm" })
        {
            var mount = Mounts().LastOrDefault(mount => mount.Point == folder);
            if (mount.Kind != "tmpfs" || !mount.Super.Split(',').Any(option => option.StartsWith("size=", StringComparison.Ordinal)))
                return $"{folder} is not a size-limited in-memory directory";
        }

        return null;
    }

    internal static string? SetUserId(ProbeSurroundings surroundings)
    {
        if (Mounts().FirstOrDefault(mount => !mount.Options.Split(',').Contains("nosuid")) is { Point: not null } open)
            return $"the mount {open.Point} allows setuid programs inside the sandbox";
        using var file = File.Create("/tmp/cavra-probe-" + Guid.NewGuid().ToString("N"), 1, FileOptions.DeleteOnClose);
        return Fails(() => File.SetUnixFileMode(file.SafeFileHandle, UnixFileMode.SetUser | UnixFileMode.UserExecute))
            ? null
            : "a sandboxed process was able to create a setuid file";
    }

    private static List<(string Point, string Options, string Kind, string Super)> Mounts() =>
    [
        .. File.ReadLines("/proc/self/mountinfo").Select(line =>
        {
            // Format from mountinfo(5): `id parent device root point options [fields] - type source super-options`.
            var parts = line.Split(' ');
            var dash = Array.IndexOf(parts, "-");
            return (Unescape(parts[4]), parts[5], parts[dash + 1], parts[dash + 3]);
        }),
    ];

    /// <summary>Decodes a mountinfo path, in which spaces and similar characters are escaped as a backslash and three octal digits.</summary>
    private static string Unescape(string text)
    {
        var plain = new StringBuilder();
        for (var i = 0; i < text.Length; i++)
        {
            var isEscape = text[i] == '\\' && i + 3 < text.Length;
            plain.Append(isEscape ? (char)Convert.ToInt32(text.Substring(i + 1, 3), 8) : text[i]);
            i += isEscape ? 3 : 0;
        }

        return plain.ToString();
    }

    /// <summary>Creates a file in the folder and deletes it immediately.</summary>
    private static void MakeAndForget(string folder) =>
        new FileStream(
            $"{folder.TrimEnd('/')}/cavra-probe-{Guid.NewGuid():N}",
            FileMode.CreateNew,
            FileAccess.Write,
            FileShare.None,
            1,
            FileOptions.DeleteOnClose
        ).Dispose();

    private static bool Fails(Action action)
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
