using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Cli.Dev.Up;

/// <summary>
/// Processes that work for one data directory. A number in a file proves nothing: the system uses numbers again, and a copy of the directory names
/// the processes of its original. The kernel knows which files a process has open.
/// </summary>
internal static class OwnProcesses
{
    /// <summary>Whether the id belongs to a live process with the text in its command line that has a file of the directory open.</summary>
    internal static bool Has(DataDirectory data, int pid, string inCommandLine) => Signals.Runs(pid, inCommandLine) && WorksIn(pid, data.Root);

    /// <summary>The same for an `up`, which has the directory's lock.</summary>
    internal static bool HasUp(DataDirectory data, int pid) => Signals.IsCavra(pid) && WorksIn(pid, data.Root);

    /// <summary>The postmaster of the directory's private PostgreSQL; 0 when none runs.</summary>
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

    /// <summary>Whether the id belongs to a server process of the directory's private PostgreSQL.</summary>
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

    // A server process works in the folder of its database.
    private static bool IsServer(int pid, string files) => Signals.Runs(pid, "postgres") && FileIdentity.AreSame($"/proc/{pid}/cwd", files);

    private static bool WorksIn(int pid, string root)
    {
        if (FileIdentity.Of(root) is not { } folder) return false;
        try
        {
            // By whatever name the process knows the directory.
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
            // It ended meanwhile, or belongs to another user.
        }
        return false;
    }
}
