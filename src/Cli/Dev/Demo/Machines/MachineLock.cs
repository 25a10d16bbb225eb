namespace Cavra.Actors.Cli.Dev.Demo.Machines;

/// <summary>A cross-process file lock. The kernel releases the lock when the owning process exits.</summary>
internal static class MachineLock
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(50);

    /// <summary>Waits up to two minutes to acquire the lock.</summary>
    /// <exception cref="MachineException">Another process held the lock until the timeout.</exception>
    internal static async Task<IDisposable> TakeAsync(string path, CancellationToken cancellationToken)
    {
        var started = TimeProvider.System.GetTimestamp();
        using var timer = new PeriodicTimer(Tick);
        while (true)
        {
            if (TryTake(path) is { } held) return held;
            if (TimeProvider.System.GetElapsedTime(started) > Limit)
                throw new MachineException("demo_busy", $"The demo hosts are still locked by another command after {Limit.TotalMinutes:0} minutes ({path}).");
            await timer.WaitForNextTickAsync(cancellationToken);
        }
    }

    /// <summary>Acquires the lock, or returns null if another process holds it.</summary>
    internal static IDisposable? TryTake(string path)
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
