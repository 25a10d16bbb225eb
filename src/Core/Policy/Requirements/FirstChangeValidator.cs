using Cavra.Actors.Policy.Emergencies;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Expressions;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Requirements;

/// <summary>
/// Re-evaluates requirements before a run's first change. A run can wait hours for approvers, workers or locks, and both the time and the
/// ticket's change record can change meanwhile. A requirement that already applied at the start is not evaluated again.
/// </summary>
public static class FirstChangeValidator
{
    /// <summary>
    /// Returns whether a step counts as a change, after which requirements are no longer re-evaluated. Previews, notifications and reads as
    /// another user do not count.
    /// </summary>
    public static bool IsMutatingStep(PolicyData data, SessionPlan plan, PlannedStep step) =>
        !PlanRequirementChecker.IsReadOnlyStep(data, plan, step)
        && !(step.Rollback is null && ReadOnlyStepAnalyzer.IsRollbackUnnecessary(step, plan.EnvironmentProfile, data))
        && !(step.StepId is { } id && plan.Steps.Any(s => s.Preview?.PreviewStepId == id));

    /// <summary>Returns the rule that denies a step because its time window has closed, or null if there is none.</summary>
    public static RuleHit? FindClosedWindow(PolicyData data, SessionPlan plan, PlannedStep step, ChangeRequest change)
    {
        var windows = ListUnappliedRequirements(data, step)
            .Where(r => r is { Approval: null, When: { DependsOnTime: true, DependsOnChangeRecord: false } }).ToList();
        if (windows.Count == 0 || PlanRequirementChecker.IsReadOnlyStep(data, plan, step))
            return null;
        var budget = new EvaluationBudget();
        return new RequirementEvaluator(data, plan, change, budget, includeEndTime: true).ListDemands(windows, step, isReadOnly: false)
            .FirstOrDefault(d => !d.Demand.IsUndecided || budget.IsExceeded).Demand?.Hit;
    }

    /// <summary>Returns whether the ticket's change record could block the run and so must be fetched.</summary>
    /// <param name="steps">The steps that have not run yet.</param>
    /// <param name="change">The request context, without a change record.</param>
    public static bool NeedsChangeRecord(PolicyData data, SessionPlan plan, IReadOnlyList<PlannedStep> steps, ChangeRequest change) =>
        // Without the record, a condition that reads it cannot be evaluated and counts as true. A condition that uses `has` hides the
        // missing record, so always fetch it in that case.
        data.Requirements.Select(r => r.When).Concat(data.Emergencies.Select(e => e.When))
            .Any(w => w is { DependsOnChangeRecord: true, TestsPresence: true })
        || FindChangeRecordDenial(data, plan, steps, change) is not null;

    /// <summary>
    /// Returns a change record rule that now denies one of the steps or requires an approval that the plan lacks, or null if there is none.
    /// All remaining steps are checked, because no check runs after the first change.
    /// </summary>
    /// <param name="steps">The steps that have not run yet.</param>
    public static RuleHit? FindChangeRecordDenial(PolicyData data, SessionPlan plan, IReadOnlyList<PlannedStep> steps, ChangeRequest change)
    {
        var budget = new EvaluationBudget();
        var evaluator = new RequirementEvaluator(data, plan, change, budget, includeEndTime: false);
        foreach (var step in steps.Where(s => s is { Omitted: null, Ask: null }))
        {
            var isReadOnly = PlanRequirementChecker.IsReadOnlyStep(data, plan, step);
            var requirements = ListUnappliedRequirements(data, step)
                .Where(r => r.When.DependsOnChangeRecord && (!isReadOnly || r.AppliesToReadOnlySteps));
            foreach (var (_, demand) in evaluator.ListDemands(requirements, step, isReadOnly))
            {
                if (demand.IsDenial || demand.Quorum is not null || budget.IsExceeded)
                    return demand.Hit;
            }
        }

        return EmergencyEvaluator.FindLapsedGrant(data, plan, change, budget);
    }

    private static IEnumerable<PolicyRequirement> ListUnappliedRequirements(PolicyData data, PlannedStep step) =>
        data.Requirements.Where(r => step.Decision.Rules.All(hit => hit.Id != r.RuleId));
}
