namespace Cavra.Actors.WorkerAgent.Sandbox;

/// <summary>Tracks the cgroups that this process has created, so that they can be removed if it exits while a sandbox is starting.</summary>
internal static class CgroupFolders
{
    private const int RemovalTries = 200;
    private static readonly TimeSpan RemovalPause = TimeSpan.FromMilliseconds(10);
    private static readonly Lock Gate = new();
    private static readonly HashSet<string> Made = new(StringComparer.Ordinal);
    private static bool _isEnding;

    /// <summary>Creates and tracks a cgroup folder.</summary>
    /// <exception cref="IOException">The folder cannot be created, or the worker is shutting down.</exception>
    internal static void Make(string folder)
    {
        lock (Gate)
        {
            if (_isEnding)
                throw new IOException("the worker is shutting down");
            Directory.CreateDirectory(folder);
            Made.Add(folder);
        }
    }

    /// <summary>Removes a cgroup folder and stops tracking it.</summary>
    /// <exception cref="IOException">The cgroup still contains a process.</exception>
    internal static void Remove(string folder)
    {
        if (Directory.Exists(folder))
            Directory.Delete(folder);
        lock (Gate)
            Made.Remove(folder);
    }

    /// <summary>
    /// Removes all remaining cgroups and prevents new ones. Their processes must already be killed. Removal is retried because the kernel
    /// may take a moment to release them.
    /// </summary>
    internal static void End()
    {
        lock (Gate)
        {
            _isEnding = true;
            for (var tries = 0; tries < RemovalTries; tries++)
            {
                foreach (var folder in Made.OrderByDescending(folder => folder.Length))
                    TryDelete(folder);
                if (!Made.Any(Directory.Exists))
                    return;
                Thread.Sleep(RemovalPause);
            }
        }
    }

    private static void TryDelete(string folder)
    {
        try
        {
            Directory.Delete(folder);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // The cgroup is not empty yet, or was already removed.
        }
    }
}
