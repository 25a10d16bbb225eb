namespace Cavra.Actors.WorkerAgent.Sandbox;

/// <summary>Tracks the cgroups that this process has created, so that they can be removed if it exits while a sandbox is starting.</summary>
internal static class CgroupFolderTracker
{
    private const int MaxRemovalAttempts = 200;
    private static readonly TimeSpan RemovalRetryDelay = TimeSpan.FromMilliseconds(10);
    private static readonly Lock SyncRoot = new();
    private static readonly HashSet<string> CreatedFolders = new(StringComparer.Ordinal);
    private static bool _isShuttingDown;

    /// <summary>Creates and tracks a cgroup folder.</summary>
    /// <exception cref="IOException">The folder cannot be created, or the worker is shutting down.</exception>
    internal static void CreateCgroup(string folder)
    {
        lock (SyncRoot)
        {
            if (_isShuttingDown)
                throw new IOException("the worker is shutting down");
            Directory.CreateDirectory(folder);
            CreatedFolders.Add(folder);
        }
    }

    /// <summary>Removes a cgroup folder and stops tracking it.</summary>
    /// <exception cref="IOException">The cgroup still contains a process.</exception>
    internal static void RemoveCgroup(string folder)
    {
        if (Directory.Exists(folder))
            Directory.Delete(folder);
        lock (SyncRoot)
            CreatedFolders.Remove(folder);
    }

    /// <summary>
    /// Removes all remaining cgroups and prevents new ones. Their processes must already be killed. Removal is retried because the kernel
    /// may take a moment to release them.
    /// </summary>
    internal static void RemoveAllForShutdown()
    {
        lock (SyncRoot)
        {
            _isShuttingDown = true;
            for (var attempt = 0; attempt < MaxRemovalAttempts; attempt++)
            {
                foreach (var folder in CreatedFolders.OrderByDescending(folder => folder.Length))
                    DeleteCgroupQuietly(folder);
                if (!CreatedFolders.Any(Directory.Exists))
                    return;
                Thread.Sleep(RemovalRetryDelay);
            }
        }
    }

    private static void DeleteCgroupQuietly(string folder)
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
