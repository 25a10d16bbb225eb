using Cavra.Actors.Bench.Report;

namespace Cavra.Actors.Bench.Features;

/// <summary>The medians of a row's rounds. A row without a plain tool has only Cavra's time.</summary>
internal sealed record RowTimes(int Size, int Rounds, double CavraMs, double? PlainMs, double? Ratio);

/// <summary>The peak memory of each process at one size, in MiB.</summary>
internal sealed record MemoryPeaks(int Size, double Cli, double Server, double Worker);

/// <summary>Turns the results of rows into measurements. Each <c>Add</c> method that takes a result returns a summary of it.</summary>
internal sealed class FeatureReport
{
    private const double MaxMemoryRatio = 1.25;
    private const int MaxFailureLength = 200;

    private readonly List<Measurement> _failures = [];
    private readonly List<Measurement> _ratios = [];
    private readonly List<Measurement> _memory = [];
    private readonly List<Measurement> _times = [];
    private readonly Dictionary<string, RowTimes> _smallTimes = [];

    internal int FailedCount => _failures.Count;

    internal IEnumerable<Measurement> ListWorstFirst() =>
        _failures.Concat(new[] { _ratios, _memory, _times }.SelectMany(group => group.OrderByDescending(item => item.Value)));

    internal void AddFailure(FeatureRow row, string message)
    {
        var line = message.ReplaceLineEndings(" ");
        _failures.Add(new(FeatureScenario.ScenarioName, row.Name, null, "failed", Met: false, Detail: line[..Math.Min(line.Length, MaxFailureLength)]));
    }

    internal string AddTimes(FeatureRow row, RowTimes times)
    {
        var detail = $"{times.Size:N0} {row.Feature.Unit}, {times.Rounds} rounds: {times.CavraMs:N0} ms";
        if (times.Ratio is { } ratio)
        {
            detail += $", plain {times.PlainMs:N0} ms";
            _ratios.Add(Create(row.Name, ratio, "x plain", row.MaxRatio, detail));
            return $"{detail}, {ratio:0.00} times";
        }

        var key = $"{row.Feature.Name}/{row.Interface.Name}";
        if (row.SizeIndex == 0)
            _smallTimes[key] = times;
        else if (_smallTimes.TryGetValue(key, out var small))
            detail += $", {times.CavraMs / small.CavraMs:0.0} times the time for {small.Size:N0}";
        _times.Add(Create(row.Name, times.CavraMs, "ms", row.Feature.MaxMilliseconds, detail));
        return detail;
    }

    internal string AddMemory(FeatureRow row, (MemoryPeaks Small, MemoryPeaks Large) peaks)
    {
        var (small, large) = peaks;
        var sizes = $"{small.Size:N0} and {large.Size:N0} {row.Feature.Unit}";
        (string Name, double Before, double After)[] processes =
            [("CLI", small.Cli, large.Cli), ("server", small.Server, large.Server), ("worker", small.Worker, large.Worker)];
        foreach (var (name, before, after) in processes)
            _memory.Add(Create($"{row.Name}: {name}", after / before, "x memory", MaxMemoryRatio, $"{sizes}: {before:N0} and {after:N0} MiB"));
        return $"{sizes}: " + string.Join(", ", processes.Select(process => $"{process.Name} {process.Before:N0} and {process.After:N0} MiB"));
    }

    private static Measurement Create(string name, double value, string unit, double? max, string detail) => max is null
        ? new(FeatureScenario.ScenarioName, name, value, unit, Detail: detail)
        : new(FeatureScenario.ScenarioName, name, value, unit, $"<= {max}", value <= max, detail);
}
