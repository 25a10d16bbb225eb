namespace Cavra.Actors.Installation.Runtime;

/// <summary>
/// Gives memory back when a process has come to rest. The runtime collects only while a program allocates, so what the start or a busy hour left
/// would be kept until the next one.
/// </summary>
/// <param name="allocated">Bytes that were allocated since the start.</param>
/// <param name="giveBack">Collects.</param>
public sealed class IdleMemory(Func<long> allocated, Action giveBack)
{
    private const long Quiet = 4 << 20;
    private const long Worthwhile = 8 << 20;

    // All threads stand still meanwhile, for about a second with so much.
    private const long MostLive = 256 << 20;

    private static readonly TimeSpan Period = TimeSpan.FromSeconds(15);
    private long _looked;
    private long _givenBack;

    /// <summary>Looks after this process until the result is disposed of.</summary>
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
