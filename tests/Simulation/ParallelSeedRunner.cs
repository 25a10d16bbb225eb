using System.Diagnostics;

namespace Cavra.Actors.Simulation;

/// <summary>Runs many seeds in parallel. Each run uses one thread and shares no state with other runs.</summary>
internal sealed class ParallelSeedRunner(SimulationScope scope, int parallelism)
{
    private const int MaxRetainedFailures = 20;
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(15);
    private readonly Lock _lock = new();
    private readonly List<SimulationResult> _failures = [];
    private readonly Stopwatch _stopwatch = new();
    private int _nextSeed;

    public SituationCounts Situations { get; } = new();

    public int RunCount { get; private set; }

    public int FailureCount { get; private set; }

    public long Sessions { get; private set; }

    public TimeSpan VirtualTime { get; private set; }

    public TimeSpan Elapsed => _stopwatch.Elapsed;

    public double SeedsPerSecond => RunCount / Math.Max(0.001, Elapsed.TotalSeconds);

    /// <summary>The retained failures, ordered by seed.</summary>
    public IReadOnlyList<SimulationResult> Failures => [.. _failures.OrderBy(f => f.Seed)];

    /// <summary>An optional callback that periodically receives progress.</summary>
    public Action<ParallelSeedRunner>? OnProgress { get; init; }

    /// <summary>An optional callback for each result. Calls do not overlap, but their order is unspecified.</summary>
    public Action<SimulationResult>? OnResult { get; init; }

    /// <summary>
    /// Runs <paramref name="count"/> seeds starting at <paramref name="firstSeed"/>. Stops early when <paramref name="timeLimit"/> has elapsed.
    /// </summary>
    public void RunSeeds(int firstSeed, int count, TimeSpan? timeLimit)
    {
        (_nextSeed, var end) = (firstSeed, firstSeed + count);
        _stopwatch.Start();
        var threads = Enumerable.Range(0, parallelism).Select(_ => new Thread(() => RunWorkerLoop(end, timeLimit)) { IsBackground = true }).ToArray();
        foreach (var thread in threads) thread.Start();
        foreach (var thread in threads)
            while (!thread.Join(ProgressInterval)) OnProgress?.Invoke(this);
        _stopwatch.Stop();
    }

    private void RunWorkerLoop(int endSeed, TimeSpan? timeLimit)
    {
        while (timeLimit is null || _stopwatch.Elapsed < timeLimit)
        {
            var seed = Interlocked.Increment(ref _nextSeed) - 1;
            if (seed >= endSeed) return;
            var result = SimulatedCluster.RunSeed(seed, scope);
            lock (_lock) RecordResult(result);
        }
    }

    private void RecordResult(SimulationResult result)
    {
        RunCount++;
        OnResult?.Invoke(result);
        Sessions += result.Sessions;
        VirtualTime += result.VirtualTime;
        Situations.Add(result.Situations);
        if (!result.Failed) return;
        FailureCount++;
        if (_failures.Count < MaxRetainedFailures) _failures.Add(result);
    }
}
