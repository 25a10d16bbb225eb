namespace Cavra.Actors.Bench.Report;

/// <summary>One measured value of a benchmark scenario.</summary>
/// <param name="Aim">A description of the target, if there is one.</param>
/// <param name="Met">Whether the value meets the target.</param>
public sealed record Measurement(string Scenario, string Name, double Value, string Unit, string? Aim = null, bool? Met = null);
