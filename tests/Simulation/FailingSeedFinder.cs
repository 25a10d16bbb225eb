namespace Cavra.Actors.Simulation;

/// <summary>Finds the lowest seed whose run violates a rule. Mutation testing uses it to measure how quickly a mutant is detected.</summary>
internal static class FailingSeedFinder
{
    /// <summary>Prints the seed, the rule and the violation on one machine-readable line. Returns false if there is no failure.</summary>
    public static bool PrintFailure(TextWriter writer, SimulationResult? failure)
    {
        if (failure is null) return false;
        var (rule, description) = failure.Violations[0].Split(": ", 2) is [var first, var rest] ? (first, rest) : ("run", failure.Violations[0]);
        writer.WriteLine($"first failure\t{failure.Seed}\t{rule}\t{description.ReplaceLineEndings(" ").Replace('\t', ' ')}");
        return true;
    }

    /// <summary>
    /// Runs <paramref name="count"/> seeds in parallel, starting at <paramref name="firstSeed"/>. Returns the lowest failing run, or null if
    /// none fails.
    /// </summary>
    public static SimulationResult? FindLowest(int firstSeed, int count, SimulationScope scope, int parallelism)
    {
        var resultLock = new Lock();
        var next = firstSeed - 1;
        var end = firstSeed + count;
        SimulationResult? lowest = null;
        var threads = Enumerable.Range(0, parallelism).Select(_ => new Thread(RunSeeds) { IsBackground = true }).ToArray();
        foreach (var thread in threads) thread.Start();
        foreach (var thread in threads) thread.Join();
        return lowest;

        void RunSeeds()
        {
            while (true)
            {
                var seed = Interlocked.Increment(ref next);

                // Seeds are handed out in order, so every seed below a failure has already started.
                lock (resultLock)
                    if (seed >= end || lowest?.Seed < seed) return;
                var result = SimulatedCluster.RunSeed(seed, scope);
                if (!result.Failed) continue;
                lock (resultLock)
                    if (lowest is null || result.Seed < lowest.Seed) lowest = result;
            }
        }
    }
}
