using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Cli.Dev.Up;

/// <summary>
/// Checks whether a process belongs to a data directory by inspecting its open files. A PID file alone is unreliable: PIDs are reused, and
/// a copied directory lists the processes of the original.
/// </summary>
internal static class OwnProcesses
{
    /// <summary>
    /// Returns whether the process is running, has the given text in its command line, and has a file in the data directory open.
    /// </summary>
    internal static bool Has(DataDirectory data, int pid, string inCommandLine) => Signals.Runs(pid, inCommandLine) && WorksIn(pid, data.Root);

    /// <summary>
    /// Returns whether the process is the <c>cavra up</c> supervisor for the data directory, which holds the directory's lock file open.
    /// </summary>
    internal static bool HasUp(DataDirectory data, int pid) => Signals.IsCavra(pid) && WorksIn(pid, data.Root);

    /// <summary>Returns the postmaster process ID of the data directory's PostgreSQL, or 0 if it is not running.</summary>
    internal static int Postmaster(DataDirectory data)
    {
        try
        {
            if (FilesOf(data) is not { } files) return 0;
            var first = File.ReadLines(Path.Combine(files, "postmaster.pid")).FirstOrDefault();
            return int.TryParse(first, NumberStyles.None, CultureInfo.InvariantCulture, out var pid) && IsServer(pid, files) ? pid : 0;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return 0;
        }
    }

    /// <summary>Returns whether the process is part of the data directory's PostgreSQL server.</summary>
    internal static bool HasServer(DataDirectory data, int pid)
    {
        try
        {
            return FilesOf(data) is { } files && IsServer(pid, files);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    private static string? FilesOf(DataDirectory data) =>
        DatabasePlace.Of(data.Root) is { Owner: null } place ? Path.Combine(place.Home, "pgdata") : null;

    // A PostgreSQL server process uses its data directory as its working directory.
    private static bool IsServer(int pid, string files) => Signals.Runs(pid, "postgres") && FileIdentity.AreSame($"/proc/{pid}/cwd", files);

    private static bool WorksIn(int pid, string root)
    {
        if (FileIdentity.Of(root) is not { } folder) return false;
        try
        {
            // Compare file identities instead of paths, because the process may have opened the directory through another path.
            var folders = new HashSet<string>(StringComparer.Ordinal);
            foreach (var file in new DirectoryInfo($"/proc/{pid}/fd").EnumerateFileSystemInfos())
            {
                var around = Path.GetDirectoryName(file.LinkTarget);
                while (around?.Length > 1 && folders.Add(around))
                {
                    if (FileIdentity.Of(around) == folder) return true;
                    around = Path.GetDirectoryName(around);
                }
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The process has exited or belongs to another user.
        }
        return false;
    }
}
