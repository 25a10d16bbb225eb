using Cavra.Actors.Policy.Emergencies;
using Cavra.Actors.Policy.Requirements;
using Cavra.Actors.Runbooks.Expressions;

namespace Cavra.Actors.Policy.Plans;

/// <summary>Applies the policy's requirements and emergency rules to a plan.</summary>
public static class PlanRequirements
{
    /// <summary>Returns the plan with what the requirements demand and what an emergency grants. All their conditions share one cost limit.</summary>
    /// <param name="request">The request, without findings.</param>
    /// <param name="compiled">The plan of that request.</param>
    /// <param name="change">Who asks, for which ticket, and when.</param>
    /// <param name="emergencyReason">The requester's reason for an emergency; null without one.</param>
    public static CompiledPlan Apply(CompileRequest request, CompiledPlan compiled, ChangeRequest change, string? emergencyReason)
    {
        if (compiled.Plan is null)
            return compiled;
        var budget = new EvaluationBudget();
        if (RequirementJudge.Judge(request.Policy, compiled.Plan, change, budget) is { } findings)
        {
            request = request with { Requirements = findings };
            compiled = PlanCompiler.Compile(request);
        }

        if (emergencyReason is null || budget.IsExceeded)
            return compiled;
        var (grant, refused) = EmergencyJudge.Judge(request.Policy, compiled.Plan!, change, emergencyReason, budget);
        return grant is null
            ? compiled with { Problems = [refused!, .. compiled.Problems] }
            : PlanCompiler.Compile(request with { Emergency = grant });
    }
}
