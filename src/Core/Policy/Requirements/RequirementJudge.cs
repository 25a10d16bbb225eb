using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Expressions;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Policy.Requirements;

/// <summary>Checks a whole plan against the policy's requirements on the requester, hosts and time.</summary>
public static class RequirementJudge
{
    /// <summary>Evaluates the requirements against a plan that was compiled without them. Returns null if none apply.</summary>
    /// <param name="budget">The remaining evaluation budget of the request, or null for a full budget.</param>
    public static RequirementFindings? Judge(PolicyData data, SessionPlan plan, ChangeRequest change, EvaluationBudget? budget = null) =>
        Judge(data, plan, change, step => OnlyReads(data, plan, step), budget ?? new(), explainsEnd: true);

    /// <summary>Evaluates the requirements against a past run's plan. Denials do not state when the change is allowed again.</summary>
    /// <param name="reads">For each step, whether it is proven read-only.</param>
    internal static RequirementFindings? OfThePast(
        PolicyData data, SessionPlan plan, ChangeRequest change, ImmutableArray<bool> reads, EvaluationBudget budget) =>
        Judge(data, plan, change, step => reads[step.Number - 1], budget, explainsEnd: false);

    /// <summary>Returns whether a step is proven read-only, so that change windows do not restrict it.</summary>
    public static bool OnlyReads(PolicyData data, SessionPlan plan, PlannedStep step) => ReadingProof.Holds(step, plan.EnvironmentProfile, data);

    private static RequirementFindings? Judge(
        PolicyData data, SessionPlan plan, ChangeRequest change, Func<PlannedStep, bool> onlyReads, EvaluationBudget budget, bool explainsEnd)
    {
        if (data.Requirements.IsEmpty)
            return null;
        var evaluator = new RequirementEvaluator(data, plan, change, budget, explainsEnd);
        var found = ImmutableDictionary.CreateBuilder<int, ImmutableArray<Demand>>();
        foreach (var step in plan.Steps.Where(s => s is { Omitted: null, Ask: null }))
        {
            var reads = onlyReads(step);
            var demands = evaluator.ListDemands(data.Requirements.Where(r => !reads || r.Reads), step, reads).ToList();
            if (demands.Count == 0)
                continue;
            found[step.Number] = [.. demands.Select(d => d.Demand)];
            if (!budget.IsExceeded)
                continue;
            var place = evaluator.DescribePlace(demands[^1].Requirement);
            var detail = $"The condition of {place} cannot be evaluated for step {step.Number} ({step.Name}): {EvaluationBudget.Problem}.";
            return new(found.ToImmutable()) { Refusal = Refusal.Of(ApiError.ConditionTooCostly, detail) };
        }

        return found.Count == 0 ? null : new RequirementFindings(found.ToImmutable());
    }
}
