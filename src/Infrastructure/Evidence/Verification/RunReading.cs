using Cavra.Actors.Evidence.Controls;

namespace Cavra.Actors.Evidence.Verification;

/// <summary>Who is told of the runs while evidence is checked. What it learns counts only when the result does.</summary>
/// <param name="Take">Is given each run whose bundle is intact.</param>
public sealed record RunReading(Action<RunRecord> Take)
{
    /// <summary>Only runs of this runbook, and those with what they printed; null for all runs, without.</summary>
    public string? OnlyOf { get; init; }
}
