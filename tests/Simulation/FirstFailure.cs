namespace Cavra.Actors.Simulation;

/// <summary>Finds the lowest seed whose run violates a rule. Mutation testing uses it to measure how quickly a mutant is detected.</summary>
internal static class FirstFailure
{
    /// <summary>Prints the seed, the rule and the violation on one machine-readable line. Returns false if there is no failure.</summary>
    public static bool Print(TextWriter to, RunResult? found)
    {
        if (found is null) return false;
        var (rule, what) = found.Violations[0].Split(": ", 2) is [var first, var rest] ? (first, rest) : ("run", found.Violations[0]);
        to.WriteLine($"first failure\t{found.Seed}\t{rule}\t{what.ReplaceLineEndings(" ").Replace('\t', ' ')}");
        return true;
    }

    /// <summary>
    /// Runs <paramref name="count"/> seeds in parallel, starting at <paramref name="first"/>. Returns the lowest failing run, or null if
    /// none fails.
    /// </summary>
    public static RunResult? Find(int first, int count, RunScope scope, int parallel)
    {
        var gate = new Lock();
        var next = first - 1;
        var end = first + count;
        RunResult? lowest = null;
        var threads = Enumerable.Range(0, parallel).Select(_ => new Thread(Work) { IsBackground = true }).ToArray();
        foreach (var thread in threads) thread.Start();
        foreach (var thread in threads) thread.Join();
        return lowest;

        void Work()
        {
            while (true)
            {
                var seed = Interlocked.Increment(ref next);

                // Seeds are handed out in order, so every seed below a failure has already started.
                lock (gate)
                    if (seed >= end || lowest?.Seed < seed) return;
                var result = SimulatedCluster.Run(seed, scope);
                if (!result.Failed) continue;
                lock (gate)
                    if (lowest is null || result.Seed < lowest.Seed) lowest = result;
            }
        }
    }
}
