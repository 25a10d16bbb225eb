namespace Cavra.Actors.Installation.Runtime;

/// <summary>
/// Returns memory to the operating system when the process is idle. The garbage collector runs only during allocation, so memory from
/// startup or a busy period would otherwise stay committed until the next busy period.
/// </summary>
/// <param name="allocated">Returns the total number of bytes allocated since startup.</param>
/// <param name="giveBack">Runs a garbage collection.</param>
public sealed class IdleMemory(Func<long> allocated, Action giveBack)
{
    private const long Quiet = 4 << 20;
    private const long Worthwhile = 8 << 20;

    // A blocking collection pauses all threads, for about one second at this heap size.
    private const long MostLive = 256 << 20;

    private static readonly TimeSpan Period = TimeSpan.FromSeconds(15);
    private long _looked;
    private long _givenBack;

    /// <summary>Starts monitoring this process until the returned object is disposed.</summary>
    public static IDisposable Start() =>
        new Timer(static self => ((IdleMemory)self!).Look(), new IdleMemory(static () => GC.GetTotalAllocatedBytes(), Collect), Period, Period);

    internal void Look()
    {
        var (before, now) = (_looked, allocated());
        _looked = now;
        if (now - before > Quiet || now - _givenBack < Worthwhile) return;
        _givenBack = now;
        giveBack();
    }

    private static void Collect()
    {
        var last = GC.GetGCMemoryInfo();
        if (last.HeapSizeBytes - last.FragmentedBytes < MostLive)
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
    }
}
