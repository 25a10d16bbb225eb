using Cavra.Actors.Bench.Report;

namespace Cavra.Actors.Bench.Scenarios;

/// <summary>A benchmark scenario.</summary>
internal interface IScenario
{
    /// <summary>The name that selects the scenario on the command line.</summary>
    string Name { get; }

    /// <summary>What the scenario requires and this machine lacks, or null if the scenario can run.</summary>
    string? MissingPrerequisite => null;

    /// <summary>Runs the scenario and records its measurements in the context.</summary>
    Task RunAsync(BenchContext context, CancellationToken cancellationToken);
}

/// <summary>Provides the timing settings to scenarios and collects their results.</summary>
internal sealed class BenchContext
{
    private readonly List<Measurement> _results = [];

    /// <summary>The duration of one measurement.</summary>
    internal required TimeSpan Duration { get; init; }

    /// <summary>
    /// How long to apply load before measuring. With tiered compilation, the first ten thousand runs mostly measure the JIT compiler.
    /// </summary>
    internal TimeSpan WarmUpDuration => Duration * 10;

    /// <summary>A release archive or the folder that it was unpacked to, or null to build one.</summary>
    internal string? Package { get; init; }

    /// <summary>How long the <c>quiet</c> scenario leaves the servers idle before it measures again. Zero skips that part.</summary>
    internal TimeSpan IdleDuration { get; init; }

    /// <summary>The results of this and earlier scenarios.</summary>
    internal IReadOnlyList<Measurement> Results => _results;

    internal void AddMeasurement(string scenario, string name, double value, string unit, string? target = null, bool? met = null)
    {
        _results.Add(new Measurement(scenario, name, value, unit, target, met));
        Console.Error.WriteLine($"bench: {scenario}: {name} = {value:#,0.##} {unit}");
    }

    internal void AddMeasurements(IEnumerable<Measurement> measurements) => _results.AddRange(measurements);

    /// <summary>Returns a value measured earlier in this benchmark run, or null if that scenario did not run.</summary>
    internal double? FindValue(string scenario, string name) => _results.FirstOrDefault(m => m.Scenario == scenario && m.Name == name)?.Value;
}
