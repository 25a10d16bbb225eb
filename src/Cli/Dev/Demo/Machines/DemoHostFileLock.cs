namespace Cavra.Actors.Cli.Dev.Demo.Machines;

/// <summary>A cross-process file lock. The kernel releases the lock when the owning process exits.</summary>
internal static class DemoHostFileLock
{
    private static readonly TimeSpan AcquireTimeout = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>Waits up to two minutes to acquire the lock.</summary>
    /// <exception cref="DemoHostException">Another process held the lock until the timeout.</exception>
    internal static async Task<IDisposable> AcquireAsync(string path, CancellationToken cancellationToken)
    {
        var started = TimeProvider.System.GetTimestamp();
        using var timer = new PeriodicTimer(PollInterval);
        while (true)
        {
            var handle = TryAcquire(path);
            if (handle is not null) return handle;
            if (TimeProvider.System.GetElapsedTime(started) > AcquireTimeout)
                throw new DemoHostException(
                    "demo_busy", $"The demo hosts are still locked by another command after {AcquireTimeout.TotalMinutes:0} minutes ({path}).");
            await timer.WaitForNextTickAsync(cancellationToken);
        }
    }

    /// <summary>Acquires the lock, or returns null if another process holds it.</summary>
    internal static IDisposable? TryAcquire(string path)
    {
        try
        {
            return new FileStream(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
        }
        catch (IOException e) when (e is not (DirectoryNotFoundException or FileNotFoundException))
        {
            return null;
        }
    }
}
