namespace Cavra.Actors.Installation.Runtime;

/// <summary>
/// Returns memory to the operating system when the process is idle. The garbage collector runs only during allocation, so memory from
/// startup or a busy period would otherwise stay committed until the next busy period.
/// </summary>
/// <param name="getAllocatedBytes">Returns the total number of bytes allocated since startup.</param>
/// <param name="collect">Runs a garbage collection.</param>
public sealed class IdleMemoryTrimmer(Func<long> getAllocatedBytes, Action collect)
{
    private const long MaxIdleAllocationBytes = 4 << 20;
    private const long MinAllocatedBytesToTrim = 8 << 20;

    // A blocking collection pauses all threads, for about one second at this heap size.
    private const long MaxLiveHeapBytes = 256 << 20;

    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(15);
    private long _allocatedAtLastCheck;
    private long _allocatedAtLastTrim;

    /// <summary>Starts monitoring this process until the returned object is disposed.</summary>
    public static IDisposable Start() =>
        new Timer(static self => ((IdleMemoryTrimmer)self!).TrimIfIdle(),
            new IdleMemoryTrimmer(static () => GC.GetTotalAllocatedBytes(), CollectIfHeapIsSmall), CheckInterval, CheckInterval);

    internal void TrimIfIdle()
    {
        var (previous, current) = (_allocatedAtLastCheck, getAllocatedBytes());
        _allocatedAtLastCheck = current;
        if (current - previous > MaxIdleAllocationBytes || current - _allocatedAtLastTrim < MinAllocatedBytesToTrim) return;
        _allocatedAtLastTrim = current;
        collect();
    }

    private static void CollectIfHeapIsSmall()
    {
        var last = GC.GetGCMemoryInfo();
        if (last.HeapSizeBytes - last.FragmentedBytes < MaxLiveHeapBytes)
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
    }
}
