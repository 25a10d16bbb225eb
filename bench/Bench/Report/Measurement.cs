namespace Cavra.Actors.Bench.Report;

/// <summary>One measured value of a benchmark scenario.</summary>
/// <param name="Value">The value, or null if the measurement failed.</param>
/// <param name="Aim">A description of the target, if there is one.</param>
/// <param name="Met">Whether the value meets the target.</param>
/// <param name="Detail">What the value was computed from, or why it is missing.</param>
public sealed record Measurement(
    string Scenario, string Name, double? Value, string Unit, string? Aim = null, bool? Met = null, string? Detail = null);
