using Cavra.Actors.OnCall;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Requirements;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Expressions;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Policy.Emergencies;

/// <summary>
/// Decides whether a requester may make an emergency change without a second approver. An emergency never overrides a policy denial.
/// </summary>
public static class EmergencyJudge
{
    /// <summary>The ID of the rule that opens a gate without its required approvers.</summary>
    public const string RuleId = "emergency.alone";

    /// <summary>Returns a grant that replaces the plan's approvals, or a refusal that explains why no emergency rule applies.</summary>
    /// <param name="data">The active policy.</param>
    /// <param name="plan">The plan as compiled without an emergency.</param>
    /// <param name="change">The requester and time of the request.</param>
    /// <param name="reason">The requester's justification.</param>
    /// <param name="budget">The remaining evaluation budget of the request.</param>
    public static (EmergencyGrant? Grant, Refusal? Refused) Judge(
        PolicyData data, SessionPlan plan, ChangeRequest change, string reason, EvaluationBudget budget)
    {
        if (data.Emergencies.IsEmpty)
            return Refuse($"Emergency changes are not enabled: {data.Source} has no `emergencies` section.");
        if (change.Kind != SessionSource.Person || change.Person != change.Requester)
            return Refuse("Only an on-call engineer can make an emergency change. Service accounts and AI agents cannot.");
        var own = ListRules(data, change);
        if (own.Count == 0)
            return Refuse($"You are not on call for {string.Join(" or ", data.Emergencies.Select(e => e.OnCall).Distinct(StringComparer.Ordinal))}.");
        var steps = SplitByChange(data, plan);
        var results = new List<(EmergencyGrant? Grant, string? Problem)>();
        foreach (var rule in own)
        {
            var scope = new EmergencyScope(rule, data, plan, change, budget);
            var place = $"emergency {rule.Id} in {data.Source}, line {rule.Line}";
            var problem = FindProblem(rule, scope, data, plan, [.. steps[true]]);
            var hit = new RuleHit(
                RuleId,
                $"{change.Requester} is on call for {rule.OnCall} and is making this emergency change without a second approver: {reason} ({place}). "
                    + "It will be reviewed afterward.");
            var excluded = steps[false].Where(step => !scope.Covers(step, changes: false)).Select(step => step.Number);
            results.Add(problem is null ? (new(hit) { ExcludedSteps = [.. excluded] }, null) : (null, problem));
            if (budget.IsExceeded)
                return (null, Refusal.Of(ApiError.ConditionTooCostly, $"The condition of {place} cannot be evaluated: {EvaluationBudget.Problem}."));
        }

        return results.Select(r => r.Grant).OfType<EmergencyGrant>().MinBy(g => g.ExcludedSteps.Count) is { } widest
            ? (widest, null)
            : Refuse(results[0].Problem!);
    }

    /// <summary>
    /// Explains why the change record no longer allows an emergency run. Returns null if the run is still allowed or no rule depends on the
    /// record.
    /// </summary>
    internal static RuleHit? FindLapsedGrant(PolicyData data, SessionPlan plan, ChangeRequest change, EvaluationBudget budget)
    {
        var own = ListRules(data, change);
        if (own.Find(rule => rule.When.ReadsChange) is not { } first || !plan.Gates.Any(gate => gate.Rules.Any(hit => hit.Id == RuleId)))
            return null;
        var changes = SplitByChange(data, plan)[true].ToList();
        if (own.Exists(rule => FindProblem(rule, new(rule, data, plan, change, budget), data, plan, changes) is null))
            return null;
        var record = change.Record?.Problem is { } problem
            ? $" The change record cannot be read: {problem}."
            : RequirementEvaluator.DescribeRecord(change);
        return new(RuleId, $"The emergency change rule {first.Id} ({data.Source}, line {first.Line}) no longer covers this run.{record}");
    }

    private static List<Emergency> ListRules(PolicyData data, ChangeRequest change) =>
        change.Groups.IsDefault ? [] : [.. data.Emergencies.Where(e => change.Groups.Contains(OnCallRole.Of(e.OnCall)))];

    private static ILookup<bool, PlannedStep> SplitByChange(PolicyData data, SessionPlan plan) =>
        plan.Steps.Where(s => s is { Omitted: null, Ask: null }).ToLookup(s => !ReadingProof.ChangesNothing(s, plan.EnvironmentProfile, data));

    private static (EmergencyGrant?, Refusal?) Refuse(string why) =>
        (null, Refusal.Of(ApiError.EmergencyRefused, why + " To request normal approval, start the run without declaring an emergency."));

    private static string? FindProblem(Emergency rule, EmergencyScope scope, PolicyData data, SessionPlan plan, List<PlannedStep> changes)
    {
        var hosts = AffectedHosts.ListForSteps(plan, changes).Count();
        if (hosts > rule.Hosts)
            return $"The run changes {hosts} hosts, but the limit for an emergency change is {rule.Hosts} (emergency {rule.Id}).";
        if (changes.Find(s => s.Irreversible || s.Rollback is null) is { } final)
            return $"Step {final.Number} ({final.Name}) has no rollback. An emergency change must be reversible.";
        if (changes.Find(s => !scope.Covers(s, changes: true)) is not { } outside)
            return null;
        var isAboutHosts = rule.When.Facts.Any(f => f is ("hosts", _) or ("run", "hosts"));
        return $"Step {outside.Number} ({outside.Name}) does not meet the condition for an emergency change: {rule.When.Text} (emergency {rule.Id}, "
            + $"line {rule.Line} of {data.Source})."
            + (isAboutHosts && !scope.IsOnHosts(outside, changes: true) ? " If the condition refers to hosts, only steps that run on those "
                + "hosts can meet it." : "");
    }
}
