using Cavra.Actors.Policy.Emergencies;
using Cavra.Actors.Policy.Requirements;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Expressions;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Plans.Admission;

/// <summary>Applies the policy's requirements and emergency rules to a plan.</summary>
public static class PlanRequirementApplier
{
    /// <summary>
    /// Recompiles the plan with the policy's requirements and any emergency grant applied. All conditions share one evaluation budget.
    /// </summary>
    /// <param name="request">The compile request, without requirement findings.</param>
    /// <param name="compiled">The plan compiled from that request.</param>
    /// <param name="change">The requester, ticket and time of the change.</param>
    /// <param name="emergencyReason">The requester's justification for an emergency, or null if none is declared.</param>
    public static CompiledPlan Apply(CompileRequest request, CompiledPlan compiled, ChangeRequest change, string? emergencyReason)
    {
        if (compiled.Plan is null)
            return compiled;
        var budget = new EvaluationBudget();
        var findings = PlanRequirementChecker.EvaluatePlan(request.Policy, compiled.Plan, change, budget);
        var allowsRead = CreateReadCheck(request.Policy, compiled.Plan, change);
        request = request with { Requirements = request.IsForFutureRuns ? findings?.DeferDenials() : findings, RequirementsAllowRead = allowsRead };
        if (findings is not null || !compiled.PreviewReads.All(allowsRead))
            compiled = PlanCompiler.Compile(request);

        if (emergencyReason is null || budget.IsExceeded)
            return compiled;
        var (grant, refusal) = EmergencyEvaluator.Evaluate(request.Policy, compiled.Plan!, change, emergencyReason, budget);
        return grant is null
            ? compiled with { Problems = [refusal!, .. compiled.Problems] }
            : PlanCompiler.Compile(request with { Emergency = grant });
    }

    /// <summary>The reads of inspections have a budget of their own, because exceeding it only leaves a step unchecked.</summary>
    private static Func<PlannedStep, bool> CreateReadCheck(PolicyData policy, SessionPlan plan, ChangeRequest change)
    {
        var budget = new EvaluationBudget();
        return read =>
        {
            var alone = plan with { Steps = [read with { Number = 1 }], Gates = [], Rounds = default };
            return PlanRequirementChecker.EvaluatePlan(policy, alone, change, budget) is null;
        };
    }
}
