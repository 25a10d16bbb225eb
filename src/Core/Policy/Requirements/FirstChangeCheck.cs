using Cavra.Actors.Policy.Emergencies;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Expressions;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Requirements;

/// <summary>
/// Re-evaluates requirements before a run's first change. A run can wait hours for approvers, workers or locks, and both the time and the
/// ticket's change record can change meanwhile. A requirement that already applied at the start is not evaluated again.
/// </summary>
public static class FirstChangeCheck
{
    /// <summary>
    /// Returns whether a step counts as a change, after which requirements are no longer re-evaluated. Previews, notifications and reads as
    /// another user do not count.
    /// </summary>
    public static bool IsChange(PolicyData data, SessionPlan plan, PlannedStep step) =>
        !RequirementJudge.OnlyReads(data, plan, step)
        && !(step.Rollback is null && ReadingProof.NeedsNoRollback(step, plan.EnvironmentProfile, data))
        && !(step.StepId is { } id && plan.Steps.Any(s => s.Preview?.FoundBy == id));

    /// <summary>Returns the rule that denies a step because its time window has closed, or null if there is none.</summary>
    public static RuleHit? FindClosedWindow(PolicyData data, SessionPlan plan, PlannedStep step, ChangeRequest change)
    {
        var windows = ListUnmet(data, step).Where(r => r is { Approval: null, When: { ReadsTime: true, ReadsChange: false } }).ToList();
        if (windows.Count == 0 || RequirementJudge.OnlyReads(data, plan, step))
            return null;
        var budget = new EvaluationBudget();
        return new RequirementEvaluator(data, plan, change, budget, explainsEnd: true).ListDemands(windows, step, reads: false)
            .FirstOrDefault(d => !d.Demand.IsUndecided || budget.IsExceeded).Demand?.Hit;
    }

    /// <summary>Returns whether the ticket's change record could block the run and so must be fetched.</summary>
    /// <param name="steps">The steps that have not run yet.</param>
    /// <param name="change">The request context, without a change record.</param>
    public static bool NeedsRecord(PolicyData data, SessionPlan plan, IReadOnlyList<PlannedStep> steps, ChangeRequest change) =>
        // Without the record, a condition that reads it cannot be evaluated and counts as true. A condition that uses `has` hides the
        // missing record, so always fetch it in that case.
        data.Requirements.Select(r => r.When).Concat(data.Emergencies.Select(e => e.When)).Any(w => w is { ReadsChange: true, TestsPresence: true })
        || FindRecordDenial(data, plan, steps, change) is not null;

    /// <summary>
    /// Returns a change record rule that now denies one of the steps or requires an approval that the plan lacks, or null if there is none.
    /// All remaining steps are checked, because no check runs after the first change.
    /// </summary>
    /// <param name="steps">The steps that have not run yet.</param>
    public static RuleHit? FindRecordDenial(PolicyData data, SessionPlan plan, IReadOnlyList<PlannedStep> steps, ChangeRequest change)
    {
        var budget = new EvaluationBudget();
        var evaluator = new RequirementEvaluator(data, plan, change, budget, explainsEnd: false);
        foreach (var step in steps.Where(s => s is { Omitted: null, Ask: null }))
        {
            var reads = RequirementJudge.OnlyReads(data, plan, step);
            var requirements = ListUnmet(data, step).Where(r => r.When.ReadsChange && (!reads || r.Reads));
            foreach (var (_, demand) in evaluator.ListDemands(requirements, step, reads))
            {
                if (demand.IsDenial || demand.Quorum is not null || budget.IsExceeded)
                    return demand.Hit;
            }
        }

        return EmergencyJudge.FindLapsedGrant(data, plan, change, budget);
    }

    private static IEnumerable<Requirement> ListUnmet(PolicyData data, PlannedStep step) =>
        data.Requirements.Where(r => step.Decision.Rules.All(hit => hit.Id != r.RuleId));
}
