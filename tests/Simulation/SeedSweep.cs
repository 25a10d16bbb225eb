using System.Diagnostics;

namespace Cavra.Actors.Simulation;

/// <summary>Runs many seeds in parallel. Each run uses one thread and shares no state with other runs.</summary>
internal sealed class SeedSweep(RunScope scope, int parallel)
{
    private const int MostFailuresKept = 20;
    private static readonly TimeSpan ProgressEvery = TimeSpan.FromSeconds(15);
    private readonly Lock _gate = new();
    private readonly List<RunResult> _failures = [];
    private readonly Stopwatch _watch = new();
    private int _next;

    public SituationCounts Situations { get; } = new();

    public int Runs { get; private set; }

    public int Failed { get; private set; }

    public long Sessions { get; private set; }

    public TimeSpan VirtualTime { get; private set; }

    public TimeSpan Elapsed => _watch.Elapsed;

    public double SeedsPerSecond => Runs / Math.Max(0.001, Elapsed.TotalSeconds);

    /// <summary>The retained failures, ordered by seed.</summary>
    public IReadOnlyList<RunResult> Failures => [.. _failures.OrderBy(f => f.Seed)];

    /// <summary>An optional callback that periodically receives progress.</summary>
    public Action<SeedSweep>? Progress { get; init; }

    /// <summary>An optional callback for each result. Calls do not overlap, but their order is unspecified.</summary>
    public Action<RunResult>? Each { get; init; }

    /// <summary>
    /// Runs <paramref name="count"/> seeds starting at <paramref name="first"/>. Stops early when <paramref name="limit"/> has elapsed.
    /// </summary>
    public void Run(int first, int count, TimeSpan? limit)
    {
        (_next, var end) = (first, first + count);
        _watch.Start();
        var threads = Enumerable.Range(0, parallel).Select(_ => new Thread(() => Work(end, limit)) { IsBackground = true }).ToArray();
        foreach (var thread in threads) thread.Start();
        foreach (var thread in threads)
            while (!thread.Join(ProgressEvery)) Progress?.Invoke(this);
        _watch.Stop();
    }

    private void Work(int end, TimeSpan? limit)
    {
        while (limit is null || _watch.Elapsed < limit)
        {
            var seed = Interlocked.Increment(ref _next) - 1;
            if (seed >= end) return;
            var result = SimulatedCluster.Run(seed, scope);
            lock (_gate) Take(result);
        }
    }

    private void Take(RunResult result)
    {
        Runs++;
        Each?.Invoke(result);
        Sessions += result.Sessions;
        VirtualTime += result.VirtualTime;
        Situations.Add(result.Situations);
        if (!result.Failed) return;
        Failed++;
        if (_failures.Count < MostFailuresKept) _failures.Add(result);
    }
}
