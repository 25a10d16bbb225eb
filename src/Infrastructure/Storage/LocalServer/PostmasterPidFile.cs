using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Storage.LocalServer;

/// <summary>The contents of <c>postmaster.pid</c>, with methods that check them against the running processes.</summary>
/// <param name="SocketDirectory">The server's first socket directory. Empty while the server is starting.</param>
internal sealed record PostmasterPidFile(int ProcessId, string SocketDirectory)
{
    internal const string FileName = "postmaster.pid";

    internal static PostmasterPidFile? Read(string pgData)
    {
        try
        {
            var lines = File.ReadAllLines(Path.Combine(pgData, FileName));
            return lines.Length > 0 && int.TryParse(lines[0], CultureInfo.InvariantCulture, out var pid) && pid > 0
                ? new(pid, lines.Length > 4 ? lines[4].Trim() : "")
                : null;
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
    }

    /// <summary>Returns the PID file if the cluster's server is running, or null if the file is missing or stale.</summary>
    internal static PostmasterPidFile? ReadIfRunning(string pgData)
        => Read(pgData) is { } file && IsClusterProcess(file.ProcessId, pgData) ? file : null;

    /// <summary>
    /// Returns whether the process is alive and belongs to this cluster. The PID alone is not enough, because it may have been reused.
    /// </summary>
    internal static bool IsClusterProcess(int processId, string pgData)
    {
        try
        {
            // Every server process uses the data directory as its working directory. Compare file identities, because the paths may differ.
            return FileIdentity.AreSameFile($"/proc/{processId}/cwd", pgData) && !IsZombie(processId);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    /// <summary>Returns the IDs of all processes of this cluster, including the postmaster's children.</summary>
    internal static IReadOnlyList<int> FindClusterProcessIds(string pgData)
        => [.. Directory.EnumerateDirectories("/proc")
            .Select(d => int.TryParse(Path.GetFileName(d), CultureInfo.InvariantCulture, out var pid) ? pid : 0)
            .Where(pid => pid > 0 && IsClusterProcess(pid, pgData))];

    private static bool IsZombie(int processId)
    {
        var stat = File.ReadAllText($"/proc/{processId}/stat");
        return stat[(stat.LastIndexOf(')') + 2)..].StartsWith('Z');
    }
}
