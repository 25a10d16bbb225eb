namespace Cavra.Actors.WorkerAgent.Sandbox;

/// <summary>The control groups that this process has made. A process that ends in the midst of a start removes them here.</summary>
internal static class CgroupFolders
{
    private const int RemovalTries = 200;
    private static readonly TimeSpan RemovalPause = TimeSpan.FromMilliseconds(10);
    private static readonly Lock Gate = new();
    private static readonly HashSet<string> Made = new(StringComparer.Ordinal);
    private static bool _isEnding;

    /// <exception cref="IOException">It cannot be made, or the process ends.</exception>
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

    /// <exception cref="IOException">A process is still in it.</exception>
    internal static void Remove(string folder)
    {
        if (Directory.Exists(folder))
            Directory.Delete(folder);
        lock (Gate)
            Made.Remove(folder);
    }

    /// <summary>
    /// Removes all that are left and lets none be made any more. What ran in them has been killed; the kernel may take a moment to let it go.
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
            // Not empty yet, or gone meanwhile.
        }
    }
}
