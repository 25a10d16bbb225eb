namespace Cavra.Actors.Simulation;

/// <summary>Prints human-readable reports of simulation runs.</summary>
internal static class SweepReport
{
    private const int MostLines = 250;
    private const int LinesAfter = 5;

    public static void Summary(TextWriter to, SeedSweep sweep)
    {
        to.WriteLine(
            Text(
                $"{sweep.Runs} seeds in {sweep.Elapsed.TotalSeconds:0.0} s: {sweep.SeedsPerSecond:0.0} seeds/s, {sweep.Sessions} sessions, {sweep.VirtualTime.TotalHours:0.0} h of cluster time, {sweep.Failed} failed"
            )
        );
        var reached = Situation.All.Count(s => sweep.Situations.Counts.ContainsKey(s));
        to.WriteLine($"situations reached: {reached} of {Situation.All.Length}");
        foreach (var situation in Situation.All.OrderBy(s => sweep.Situations.Counts.GetValueOrDefault(s)))
            to.WriteLine(Text($"  {sweep.Situations.Counts.GetValueOrDefault(situation),9}  {situation}"));
    }

    /// <summary>Prints a one-line progress update for a long sweep.</summary>
    public static void Progress(TextWriter to, SeedSweep sweep) =>
        to.WriteLine(
            Text(
                $"  {sweep.Runs} seeds, {sweep.SeedsPerSecond:0.0} seeds/s, {sweep.Failed} failed, {Situation.All.Length - sweep.Situations.Missing().Count()} of {Situation.All.Length} situations"
            )
        );

    /// <summary>
    /// Shrinks a failure, then prints its seed, the violation, the faults of the smallest failing run and that run's timeline.
    /// </summary>
    public static void Failure(TextWriter to, RunResult failed, Shrinking shrinking)
    {
        to.WriteLine($"seed {failed.Seed} FAILED: {failed.Violations[0]}");
        var (small, runs) = shrinking.Shrink(failed);
        to.WriteLine(Text($"  shrunk in {runs} runs from {Extent(failed)} to {Extent(small)}: {small.Violations[0]}"));
        to.WriteLine("  what goes wrong in it:");
        foreach (var (at, strike) in small.Struck) to.WriteLine(Text($"    {at.TotalSeconds,10:0.000}  {strike}"));
        if (small.Struck.IsEmpty) to.WriteLine("    nothing");
        to.WriteLine("  what happens in it:");
        Timeline(to, small);
        to.WriteLine($"  again: ./cavra simulate --seed {small.Seed} --scope '{small.Scope}'");
        to.WriteLine($"  the whole run: ./cavra simulate --seed {failed.Seed}");
    }

    public static void Whole(TextWriter to, RunResult result)
    {
        foreach (var line in result.Timeline)
            to.WriteLine(line);
        foreach (var violation in result.Violations)
            to.WriteLine($"FAILED: {violation}");
        to.WriteLine(
            Text(
                $"seed {result.Seed}: {Extent(result)}, {result.VirtualTime.TotalMinutes:0.0} min of cluster time, {result.Steps} steps, trace {result.Digest}"
            )
        );
    }

    private static string Extent(RunResult result) => Text($"{result.Sessions} sessions, {result.Workers} workers, {result.Struck.Length} faults");

    private static void Timeline(TextWriter to, RunResult small)
    {
        var at = small.Timeline.ToList().FindIndex(l => l.Contains("VIOLATION", StringComparison.Ordinal));
        var end = at < 0 ? small.Timeline.Count : Math.Min(small.Timeline.Count, at + 1 + LinesAfter);
        var from = Math.Max(0, end - MostLines);
        if (from > 0) to.WriteLine($"    ... {from} lines before");
        foreach (var line in small.Timeline.Take(end).Skip(from)) to.WriteLine("  " + line);
    }

    private static string Text(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
