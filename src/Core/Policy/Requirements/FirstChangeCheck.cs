using Cavra.Actors.Policy.Emergencies;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Expressions;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Requirements;

/// <summary>
/// Evaluates requirements again before a run's first change. A run can wait hours for approvers, workers or locks, and both the time and the ticket's
/// change record can change meanwhile. A requirement that already held at the start is not evaluated again.
/// </summary>
public static class FirstChangeCheck
{
    /// <summary>Whether running a step ends the checks. A preview, a note to people and a read as another account do not.</summary>
    public static bool IsChange(PolicyData data, SessionPlan plan, PlannedStep step) =>
        !RequirementJudge.OnlyReads(data, plan, step)
        && !(step.Rollback is null && ReadingProof.NeedsNoRollback(step, plan.EnvironmentProfile, data))
        && !(step.StepId is { } id && plan.Steps.Any(s => s.Preview?.FoundBy == id));

    /// <summary>Finds the denial of a step by a time window that has closed; null when there is none.</summary>
    public static RuleHit? FindClosedWindow(PolicyData data, SessionPlan plan, PlannedStep step, ChangeRequest change)
    {
        var windows = ListUnmet(data, step).Where(r => r is { Approval: null, When: { ReadsTime: true, ReadsChange: false } }).ToList();
        if (windows.Count == 0 || RequirementJudge.OnlyReads(data, plan, step))
            return null;
        var budget = new EvaluationBudget();
        return new RequirementEvaluator(data, plan, change, budget, explainsEnd: true).ListDemands(windows, step, reads: false)
            .FirstOrDefault(d => !d.Demand.IsUndecided || budget.IsExceeded).Demand?.Hit;
    }

    /// <summary>Whether the ticket's change record could stop the run.</summary>
    /// <param name="steps">The steps that have not run yet.</param>
    /// <param name="change">The run, without a change record.</param>
    public static bool NeedsRecord(PolicyData data, SessionPlan plan, IReadOnlyList<PlannedStep> steps, ChangeRequest change) =>
        // Without the record, a condition that depends on it cannot be decided and counts as met. One that uses `has` hides that.
        data.Requirements.Select(r => r.When).Concat(data.Emergencies.Select(e => e.When)).Any(w => w is { ReadsChange: true, TestsPresence: true })
        || FindRecordDenial(data, plan, steps, change) is not null;

    /// <summary>
    /// Finds a rule about the change record that now denies one of the steps, or asks for an approval that the plan does not have; null when there is
    /// none. All steps count, because nothing is checked after the first change.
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
