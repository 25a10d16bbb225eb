using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Cli.Dev.Up;

/// <summary>
/// Checks whether a process belongs to a data directory by inspecting its open files. A PID file alone is unreliable: PIDs are reused, and
/// a copied directory lists the processes of the original.
/// </summary>
internal static class ProcessOwnershipChecker
{
    /// <summary>
    /// Returns whether the process is running, has the given text in its command line, and has a file in the data directory open.
    /// </summary>
    internal static bool IsInstanceProcess(DataDirectory data, int pid, string commandText) =>
        PosixProcessHelper.IsRunning(pid, commandText) && HasOpenFileUnder(pid, data.Root);

    /// <summary>
    /// Returns whether the process is the <c>cavra up</c> supervisor for the data directory, which holds the directory's lock file open.
    /// </summary>
    internal static bool IsInstanceSupervisor(DataDirectory data, int pid) =>
        PosixProcessHelper.IsCavraCliProcess(pid) && HasOpenFileUnder(pid, data.Root);

    /// <summary>Returns the postmaster process ID of the data directory's PostgreSQL, or 0 if it is not running.</summary>
    internal static int FindPostmasterPid(DataDirectory data)
    {
        try
        {
            var pgData = FindPgDataDirectory(data);
            if (pgData is null) return 0;
            var firstLine = File.ReadLines(Path.Combine(pgData, "postmaster.pid")).FirstOrDefault();
            return int.TryParse(firstLine, NumberStyles.None, CultureInfo.InvariantCulture, out var pid)
                && IsPostgresRunningIn(pid, pgData) ? pid : 0;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return 0;
        }
    }

    /// <summary>Returns whether the process is part of the data directory's PostgreSQL server.</summary>
    internal static bool IsInstancePostgres(DataDirectory data, int pid)
    {
        try
        {
            return FindPgDataDirectory(data) is { } pgData && IsPostgresRunningIn(pid, pgData);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    private static string? FindPgDataDirectory(DataDirectory data) =>
        PrivateDatabaseLocation.FromDataDirectory(data.Root) is { OtherOwner: null } location ? Path.Combine(location.HomeDirectory, "pgdata") : null;

    // A PostgreSQL server process uses its data directory as its working directory.
    private static bool IsPostgresRunningIn(int pid, string pgData) =>
        PosixProcessHelper.IsRunning(pid, "postgres") && FileIdentity.AreSameFile($"/proc/{pid}/cwd", pgData);

    private static bool HasOpenFileUnder(int pid, string root)
    {
        if (FileIdentity.FromPath(root) is not { } rootIdentity)
            return false;
        try
        {
            // Compare file identities instead of paths, because the process may have opened the directory through another path.
            var visited = new HashSet<string>(StringComparer.Ordinal);
            foreach (var file in new DirectoryInfo($"/proc/{pid}/fd").EnumerateFileSystemInfos())
            {
                var ancestor = Path.GetDirectoryName(file.LinkTarget);
                while (ancestor?.Length > 1 && visited.Add(ancestor))
                {
                    if (FileIdentity.FromPath(ancestor) == rootIdentity) return true;
                    ancestor = Path.GetDirectoryName(ancestor);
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
