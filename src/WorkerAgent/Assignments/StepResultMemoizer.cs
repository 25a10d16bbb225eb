using System.Runtime.CompilerServices;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.WorkerAgent.Assignments;

/// <summary>
/// Memoizes the last computed result for each planned step, for as long as the plan is in memory. Runs of the same runbook share step
/// objects. The result must depend only on the step and the lookup key.
/// </summary>
internal sealed class StepResultMemoizer<TArgument>(Func<PlannedStep, TArgument, string?> compute)
    where TArgument : notnull
{
    private readonly ConditionalWeakTable<PlannedStep, MemoizedStepResult> _entries = [];

    internal string? GetOrCompute(PlannedStep step, TArgument key)
    {
        if (_entries.TryGetValue(step, out var cached) && cached.Key.Equals(key))
            return cached.Value;
        var entry = new MemoizedStepResult(key, compute(step, key));
        _entries.AddOrUpdate(step, entry);
        return entry.Value;
    }

    private sealed record MemoizedStepResult(TArgument Key, string? Value);
}
