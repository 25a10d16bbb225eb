using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Expressions;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Policy.Requirements;

/// <summary>Checks a whole plan against the policy's requirements on the requester, hosts and time.</summary>
public static class PlanRequirementChecker
{
    /// <summary>Evaluates the requirements against a plan that was compiled without them. Returns null if none apply.</summary>
    /// <param name="budget">The remaining evaluation budget of the request, or null for a full budget.</param>
    public static RequirementFindings? EvaluatePlan(PolicyData data, SessionPlan plan, ChangeRequest change, EvaluationBudget? budget = null) =>
        EvaluateSteps(data, plan, change, step => IsReadOnlyStep(data, plan, step), budget ?? new(), includeEndTime: true);

    /// <summary>Evaluates the requirements against a past run's plan. Denials do not state when the change is allowed again.</summary>
    /// <param name="isReadOnlyByStep">For each step, whether it is proven read-only.</param>
    internal static RequirementFindings? EvaluatePastPlan(
        PolicyData data, SessionPlan plan, ChangeRequest change, ImmutableArray<bool> isReadOnlyByStep, EvaluationBudget budget) =>
        EvaluateSteps(data, plan, change, step => isReadOnlyByStep[step.Number - 1], budget, includeEndTime: false);

    /// <summary>Returns whether a step is proven read-only, so that change windows do not restrict it.</summary>
    public static bool IsReadOnlyStep(PolicyData data, SessionPlan plan, PlannedStep step) =>
        ReadOnlyStepAnalyzer.IsProvenReadOnly(step, plan.EnvironmentProfile, data);

    private static RequirementFindings? EvaluateSteps(
        PolicyData data, SessionPlan plan, ChangeRequest change, Func<PlannedStep, bool> isReadOnlyStep, EvaluationBudget budget, bool includeEndTime)
    {
        if (data.Requirements.IsEmpty)
            return null;
        var evaluator = new RequirementEvaluator(data, plan, change, budget, includeEndTime);
        var demandsByStep = ImmutableDictionary.CreateBuilder<int, ImmutableArray<RequirementDemand>>();
        foreach (var step in plan.Steps.Where(s => s is { Omitted: null, Ask: null }))
        {
            var isReadOnly = isReadOnlyStep(step);
            var demands = evaluator.ListDemands(data.Requirements.Where(r => !isReadOnly || r.AppliesToReadOnlySteps), step, isReadOnly).ToList();
            if (demands.Count == 0)
                continue;
            demandsByStep[step.Number] = [.. demands.Select(d => d.Demand)];
            if (!budget.IsExceeded)
                continue;
            var location = evaluator.DescribeLocation(demands[^1].Requirement);
            var detail = $"The condition of {location} cannot be evaluated for step {step.Number} ({step.Name}): {EvaluationBudget.ExceededMessage}.";
            return new(demandsByStep.ToImmutable()) { Refusal = Refusal.Create(ApiError.ConditionTooCostly, detail) };
        }

        return demandsByStep.Count == 0 ? null : new RequirementFindings(demandsByStep.ToImmutable());
    }
}
