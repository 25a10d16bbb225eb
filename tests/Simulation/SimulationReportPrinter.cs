namespace Cavra.Actors.Simulation;

/// <summary>Prints human-readable reports of simulation runs.</summary>
internal static class SimulationReportPrinter
{
    private const int MaxTimelineLines = 250;
    private const int LinesAfterViolation = 5;

    public static void PrintSummary(TextWriter writer, ParallelSeedRunner sweep)
    {
        writer.WriteLine(
            FormatInvariant(
                $"{sweep.RunCount} seeds in {sweep.Elapsed.TotalSeconds:0.0} s: {sweep.SeedsPerSecond:0.0} seeds/s, {sweep.Sessions} sessions, {sweep.VirtualTime.TotalHours:0.0} h of cluster time, {sweep.FailureCount} failed"
            )
        );
        var reached = CoverageSituation.All.Count(s => sweep.Situations.Counts.ContainsKey(s));
        writer.WriteLine($"situations reached: {reached} of {CoverageSituation.All.Length}");
        foreach (var situation in CoverageSituation.All.OrderBy(s => sweep.Situations.Counts.GetValueOrDefault(s)))
            writer.WriteLine(FormatInvariant($"  {sweep.Situations.Counts.GetValueOrDefault(situation),9}  {situation}"));
    }

    /// <summary>Prints a one-line progress update for a long sweep.</summary>
    public static void PrintProgress(TextWriter writer, ParallelSeedRunner sweep) =>
        writer.WriteLine(
            FormatInvariant(
                $"  {sweep.RunCount} seeds, {sweep.SeedsPerSecond:0.0} seeds/s, {sweep.FailureCount} failed, {CoverageSituation.All.Length - sweep.Situations.GetUnreachedSituations().Count()} of {CoverageSituation.All.Length} situations"
            )
        );

    /// <summary>
    /// Shrinks a failure, then prints its seed, the violation, the faults of the smallest failing run and that run's timeline.
    /// </summary>
    public static void PrintShrunkFailure(TextWriter writer, SimulationResult failed, FailureShrinker shrinker)
    {
        writer.WriteLine($"seed {failed.Seed} FAILED: {failed.Violations[0]}");
        var (smallest, runs) = shrinker.Shrink(failed);
        writer.WriteLine(FormatInvariant($"  shrunk in {runs} runs from {FormatRunSize(failed)} to {FormatRunSize(smallest)}: {smallest.Violations[0]}"));
        writer.WriteLine("  what goes wrong in it:");
        foreach (var (time, fault) in smallest.InjectedFaults) writer.WriteLine(FormatInvariant($"    {time.TotalSeconds,10:0.000}  {fault}"));
        if (smallest.InjectedFaults.IsEmpty) writer.WriteLine("    nothing");
        writer.WriteLine("  what happens in it:");
        PrintTimelineExcerpt(writer, smallest);
        writer.WriteLine($"  again: ./cavra simulate --seed {smallest.Seed} --scope '{smallest.Scope}'");
        writer.WriteLine($"  the whole run: ./cavra simulate --seed {failed.Seed}");
    }

    public static void PrintFullRun(TextWriter writer, SimulationResult result)
    {
        foreach (var line in result.Timeline)
            writer.WriteLine(line);
        foreach (var violation in result.Violations)
            writer.WriteLine($"FAILED: {violation}");
        writer.WriteLine(
            FormatInvariant(
                $"seed {result.Seed}: {FormatRunSize(result)}, {result.VirtualTime.TotalMinutes:0.0} min of cluster time, {result.Steps} steps, trace {result.Digest}"
            )
        );
    }

    private static string FormatRunSize(SimulationResult result) => FormatInvariant($"{result.Sessions} sessions, {result.Workers} workers, {result.InjectedFaults.Length} faults");

    private static void PrintTimelineExcerpt(TextWriter writer, SimulationResult result)
    {
        var violationIndex = result.Timeline.ToList().FindIndex(l => l.Contains("VIOLATION", StringComparison.Ordinal));
        var end = violationIndex < 0 ? result.Timeline.Count : Math.Min(result.Timeline.Count, violationIndex + 1 + LinesAfterViolation);
        var start = Math.Max(0, end - MaxTimelineLines);
        if (start > 0) writer.WriteLine($"    ... {start} lines before");
        foreach (var line in result.Timeline.Take(end).Skip(start)) writer.WriteLine("  " + line);
    }

    private static string FormatInvariant(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
