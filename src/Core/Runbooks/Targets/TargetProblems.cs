using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.Targets;

/// <summary>Collects why the steps of a plan cannot use their targets of one kind.</summary>
/// <param name="stepField">The step field that names such targets.</param>
internal sealed class TargetProblems(ApiError code, string stepField)
{
    private readonly SortedDictionary<int, (string Message, RefusalCause? Cause)> _problems = [];

    public void Set(int step, string message, RefusalCause? cause = null) => _problems[step] = (message, cause);

    /// <summary>Adds a problem unless the step already has one.</summary>
    public void TryAdd(int step, string message) => _problems.TryAdd(step, (message, null));

    /// <summary>Returns a refusal that states the first problem and lists all of them, or null if there are none.</summary>
    public Refusal? ToRefusal()
    {
        if (_problems.Count == 0)
            return null;
        var (step, first) = _problems.First();
        return Refusal.Create(code, $"Step {step}: {first.Message}") with
        {
            Cause = first.Cause,
            Errors = _problems.ToImmutableSortedDictionary(
                problem => $"steps.{problem.Key}.{stepField}", problem => ImmutableArray.Create(problem.Value.Message), StringComparer.Ordinal),
        };
    }
}
