using Cavra.Actors.Identity;
using Cavra.Actors.Policy.Requirements;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Expressions;

namespace Cavra.Actors.Policy.StepChecks;

/// <summary>
/// Applies the conditions on the requester to someone who retries, resumes, rolls back or cancels another's run. That person must have been
/// able to start the run, with the approvals that it has.
/// </summary>
public static class RunControlChecker
{
    /// <summary>Returns whether the check needs the runbook's owner, break-glass access or the change record.</summary>
    public static bool NeedsLookup(PolicyData policy) =>
        policy.Requirements.Any(r => ReadsRequester(r) && (r.AllowsBreakGlass || RequirementRechecker.ReadsLookedUpFacts(r.When)));

    /// <summary>Returns the rule that bars the actor, or null.</summary>
    /// <param name="continuesRun">False for a rollback or cancellation, which a freeze that began after the run must not block.</param>
    public static RuleHit? FindObstacle(StepCheckRequest request, Actor actor, bool continuesRun)
    {
        var requirements = request.Policy.Requirements.Where(ReadsRequester).ToList();
        if (requirements.Count == 0)
            return null;

        var facts = new RequirementRechecker(request, new(false));
        var change = facts.CurrentChange with { Requester = actor.Subject, Person = actor.Person, Kind = actor.Source, Groups = actor.Roles };
        if (!continuesRun || StepChecker.HasChangedAnything(request))
            change = change with { At = request.PlannedAt };

        var budget = new EvaluationBudget();
        var evaluator = new RequirementEvaluator(request.Policy, request.Plan, change, budget, includeEndTime: false);
        foreach (var step in request.Plan.Steps.Where(s => s is { Omitted: null, Ask: null }))
        {
            var isReadOnly = PlanRequirementChecker.IsReadOnlyStep(request.Policy, request.Plan, step);
            var relevant = requirements.Where(r => !isReadOnly || r.AppliesToReadOnlySteps);
            foreach (var (requirement, demand) in evaluator.ListDemands(relevant, facts.WithCurrentLabels(step), isReadOnly))
            {
                var lacksApproval = demand.Quorum is not null && step.Decision.Rules.All(rule => rule.Id != requirement.RuleId);
                if (demand.IsDenial || lacksApproval || budget.IsExceeded)
                    return demand.Hit;
            }
        }

        return null;
    }

    private static bool ReadsRequester(PolicyRequirement requirement) => requirement.When.Facts.Any(fact => fact.Name == "requester");
}
