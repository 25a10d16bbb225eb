using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Expressions;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Requirements;

/// <summary>
/// Decides which requirements follow a step from its source runbook. Those that single out that runbook do. One that applies to every
/// runbook but some, such as <c>runbook.id != 'rb-failover'</c>, does not, because it exempts the run's runbook with all of its steps.
/// </summary>
public static class InheritedRequirementRules
{
    /// <summary>An ID and owner that no condition names.</summary>
    private const string Unnamed = "\0";

    private enum Match { Never, Possible, Certain }

    /// <summary>Lists the IDs of the requirements that a runbook can inherit from a source, whoever runs it on whichever target.</summary>
    public static IEnumerable<string> ListPossible(PolicyData policy, SourceRunbook runbook, SourceRunbook source)
    {
        // All other facts are left out. `&&` and `||` still have a result if their known operand decides it.
        foreach (var requirement in policy.Requirements.Where(r => ReadsRunbook(r.When)))
        {
            var budget = new EvaluationBudget();
            Match EvaluateFor(SourceRunbook candidate) => Evaluate(requirement.When, WithRunbook([], candidate), budget);
            var match = EvaluateFor(source);
            if (match > EvaluateFor(runbook) && match > EvaluateFor(new(Unnamed, runbook.Version, Unnamed)))
                yield return requirement.Id;
        }
    }

    internal static bool ReadsRunbook(RequirementCondition condition) => condition.Facts.Any(fact => fact.Name == "runbook");

    /// <summary>Returns whether the condition is also true for a runbook that it does not name.</summary>
    internal static bool IsGeneral(RequirementCondition condition, Dictionary<string, object?> view, int version, EvaluationBudget budget) =>
        Evaluate(condition, WithRunbook(view, new(Unnamed, version, Unnamed)), budget) == Match.Certain;

    internal static Dictionary<string, object?> WithRunbook(Dictionary<string, object?> view, SourceRunbook runbook) =>
        new(view, StringComparer.Ordinal) { ["runbook"] = ChangeFactsBuilder.BuildRunbookFacts(runbook) };

    private static Match Evaluate(RequirementCondition condition, Dictionary<string, object?> view, EvaluationBudget budget)
    {
        if (!condition.IsMet(view, budget, out var problem))
            return Match.Never;
        return problem is null ? Match.Certain : Match.Possible;
    }
}
