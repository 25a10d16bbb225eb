using System.Runtime.CompilerServices;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.WorkerAgent.Assignments;

/// <summary>
/// Memoizes the last computed result for each planned step, for as long as the plan is in memory. Runs of the same runbook share step
/// objects. The result must depend only on the step and the lookup key.
/// </summary>
internal sealed class StepResultMemoizer<TQuestion>(Func<PlannedStep, TQuestion, string?> compute)
    where TQuestion : notnull
{
    private readonly ConditionalWeakTable<PlannedStep, MemoizedStepResult> _entries = [];

    internal string? GetOrCompute(PlannedStep step, TQuestion key)
    {
        if (_entries.TryGetValue(step, out var cached) && cached.Key.Equals(key))
            return cached.Value;
        var entry = new MemoizedStepResult(key, compute(step, key));
        _entries.AddOrUpdate(step, entry);
        return entry.Value;
    }

    private sealed record MemoizedStepResult(TQuestion Key, string? Value);
}
