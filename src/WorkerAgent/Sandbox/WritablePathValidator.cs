using Cavra.Actors.WorkerAgent.Sandbox.Native;

namespace Cavra.Actors.WorkerAgent.Sandbox;

/// <summary>Validates that a path on the machine may be mounted writable in a step's sandbox.</summary>
/// <param name="privateFolders">The worker's private folders. These folders, their contents and their ancestors are all denied.</param>
internal sealed class WritablePathValidator(IReadOnlyList<string> privateFolders)
{
    private static readonly string[] ForbiddenFolders =
    [
        "/bin", "/boot", "/dev", "/etc", "/lib", "/lib32", "/lib64", "/libx32", "/proc", "/sbin", "/sys", "/usr",
        // Locations that control other programs: job schedulers, package managers, container runtimes and systemd.
        "/run/cavra",
        "/run/cavra-sandbox",
        "/run/containerd",
        "/run/dbus",
        "/run/docker",
        "/run/docker.sock",
        "/run/systemd",
        "/run/user",
        "/var/run",
        "/var/spool",
        "/var/lib/containerd",
        "/var/lib/docker",
        "/var/lib/dpkg",
        "/var/lib/kubelet",
        "/var/lib/rpm",
        "/var/lib/systemd",
    ];

    // These folders cannot be mounted as a whole, because they contain protected paths. Their subfolders may be allowed.
    private static readonly string[] ForbiddenParentFolders = ["/var", "/var/lib", "/home", "/root", "/run"];

    // Folders where programs create sockets. These include .NET diagnostic ports, which would let a step take over the worker.
    private static readonly string[] SocketFolders = ["/tmp", "/var/tmp", Path.TrimEndingDirectorySeparator(Path.GetTempPath())];

    // Folders that hold users' private keys. They are denied at any location.
    private static readonly string[] KeyFolders = [".aws", ".docker", ".gnupg", ".kube", ".ssh"];

    /// <summary>Returns the reason why the path may not be mounted, or null if it may.</summary>
    internal string? ValidatePath(string path)
    {
        if (path.Length is 0 or > 4096 || path[0] != '/' || path.Contains('\0', StringComparison.Ordinal))
            return $"'{path}' is not an absolute path";
        if (path != "/" && path.Split('/').Skip(1).Any(part => part is "" or "." or ".."))
            return $"'{path}' is not a normalized path (it contains '.', '..', '//' or a trailing slash)";
        if (path is "/" or "/work" || ForbiddenParentFolders.Contains(path, StringComparer.Ordinal)
            || ForbiddenFolders.Any(folder => IsWithin(path, folder)))
            return $"'{path}' is a system directory";
        if (SocketFolders.Any(folder => IsWithin(folder, path)))
            return $"'{path}' contains other programs' sockets. Use a dedicated subdirectory instead";
        if (path.Split('/').Intersect(KeyFolders, StringComparer.Ordinal).Any() || KeyFolders.Any(name => Directory.Exists($"{path}/{name}")))
            return $"'{path}' contains private keys";
        if (privateFolders.Any(folder => IsWithin(path, folder) || IsWithin(folder, path)))
            return $"'{path}' contains the worker's own data";
        return CheckPathComponents(path);
    }

    private static string? CheckPathComponents(string path)
    {
        for (var end = path.IndexOf('/', 1); ; end = path.IndexOf('/', end + 1))
        {
            var prefix = end < 0 ? path : path[..end];
            FileSystemInfo info = Directory.Exists(prefix) ? new DirectoryInfo(prefix) : new FileInfo(prefix);
            if (info.LinkTarget is not null)
                return $"'{prefix}' is a symbolic link";
            if (!info.Exists)
                return $"'{prefix}' does not exist on this worker";
            if (end < 0)
                return Directory.Exists(prefix) || LinuxFileStatus.FromPath(prefix).IsRegularFile
                    ? null
                    : $"'{prefix}' is neither a directory nor a file";
        }
    }

    private static bool IsWithin(string path, string folder) =>
        path == folder || path.StartsWith(folder.TrimEnd('/') + "/", StringComparison.Ordinal);
}
