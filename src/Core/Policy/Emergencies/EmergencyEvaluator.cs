using Cavra.Actors.OnCall;
using Cavra.Actors.Policy.Requirements;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Expressions;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Policy.Emergencies;

/// <summary>
/// Decides whether a requester may make an emergency change without a second approver. An emergency never overrides a policy denial.
/// </summary>
public static class EmergencyEvaluator
{
    /// <summary>The ID of the rule that opens a gate without its required approvers.</summary>
    public const string RuleId = "emergency.alone";

    /// <summary>Returns a grant that replaces the plan's approvals, or a refusal that explains why no emergency rule applies.</summary>
    /// <param name="data">The active policy.</param>
    /// <param name="plan">The plan as compiled without an emergency.</param>
    /// <param name="change">The requester and time of the request.</param>
    /// <param name="reason">The requester's justification.</param>
    /// <param name="budget">The remaining evaluation budget of the request.</param>
    public static (EmergencyGrant? Grant, Refusal? Refused) Evaluate(
        PolicyData data, SessionPlan plan, ChangeRequest change, string reason, EvaluationBudget budget)
    {
        if (data.Emergencies.IsEmpty)
            return CreateRefusal($"Emergency changes are not enabled: {data.Source} has no `emergencies` section.");
        if (change.Kind != SessionSource.Person || change.Person != change.Requester)
            return CreateRefusal("Only an on-call engineer can make an emergency change. Service accounts and AI agents cannot.");
        var rules = ListRulesForRequester(data, change);
        if (rules.Count == 0)
            return CreateRefusal(
                $"You are not on call for {string.Join(" or ", data.Emergencies.Select(e => e.OnCallSchedule).Distinct(StringComparer.Ordinal))}.");
        var stepsByMutating = GroupStepsByIsMutating(data, plan);
        var results = new List<(EmergencyGrant? Grant, string? Problem)>();
        foreach (var rule in rules)
        {
            var scope = new EmergencyScope(rule, data, plan, change, budget);
            var location = $"emergency rule {rule.Id} in {data.Source}, line {rule.Line}";
            var problem = FindRuleViolation(rule, scope, data, plan, [.. stepsByMutating[true]]);
            var hit = new RuleHit(
                RuleId,
                $"{change.Requester} is on call for {rule.OnCallSchedule} and is making this emergency change without a second approver: {reason} ({location}). "
                    + "It will be reviewed afterward.");
            var excluded = stepsByMutating[false].Where(step => !scope.CoversStep(step, isMutating: false)).Select(step => step.Number);
            results.Add(problem is null ? (new(hit) { ExcludedSteps = [.. excluded] }, null) : (null, problem));
            if (budget.IsExceeded)
                return (null, Refusal.Create(
                    ApiError.ConditionTooCostly, $"The condition of {location} cannot be evaluated: {EvaluationBudget.ExceededMessage}."));
        }

        return results.Select(r => r.Grant).OfType<EmergencyGrant>().MinBy(g => g.ExcludedSteps.Count) is { } widestGrant
            ? (widestGrant, null)
            : CreateRefusal(results[0].Problem!);
    }

    /// <summary>
    /// Explains why the change record no longer allows an emergency run. Returns null if the run is still allowed or no rule depends on the
    /// record.
    /// </summary>
    internal static RuleHit? FindLapsedGrant(PolicyData data, SessionPlan plan, ChangeRequest change, EvaluationBudget budget)
    {
        var rules = ListRulesForRequester(data, change);
        if (rules.Find(rule => rule.When.DependsOnChangeRecord) is not { } firstRule
            || !plan.Gates.Any(gate => gate.Rules.Any(hit => hit.Id == RuleId)))
            return null;
        if (rules.Exists(rule => CoversPlan(rule, data, plan, change, budget)))
            return null;
        var recordDetails = change.Record?.Problem is { } problem
            ? $" The change record cannot be read: {problem}."
            : RequirementEvaluator.DescribeChangeRecord(change);
        return new(
            RuleId, $"The emergency change rule {firstRule.Id} ({data.Source}, line {firstRule.Line}) no longer covers this run.{recordDetails}");
    }

    /// <summary>Returns whether the rule allows all of the plan's changes.</summary>
    internal static bool CoversPlan(EmergencyRule rule, PolicyData data, SessionPlan plan, ChangeRequest change, EvaluationBudget budget) =>
        FindRuleViolation(rule, new(rule, data, plan, change, budget), data, plan, [.. GroupStepsByIsMutating(data, plan)[true]]) is null;

    internal static List<EmergencyRule> ListRulesForRequester(PolicyData data, ChangeRequest change) =>
        change.Groups.IsDefault ? [] : [.. data.Emergencies.Where(e => change.Groups.Contains(OnCallRole.ForSchedule(e.OnCallSchedule)))];

    private static ILookup<bool, PlannedStep> GroupStepsByIsMutating(PolicyData data, SessionPlan plan) =>
        plan.Steps.Where(s => s is { Omitted: null, Ask: null })
            .ToLookup(s => !ReadOnlyStepAnalyzer.HasNoSideEffects(s, plan.EnvironmentProfile, data));

    private static (EmergencyGrant?, Refusal?) CreateRefusal(string reason) =>
        (null, Refusal.Create(ApiError.EmergencyRefused, reason + " To request normal approval, start the run without declaring an emergency."));

    private static string? FindRuleViolation(
        EmergencyRule rule, EmergencyScope scope, PolicyData data, SessionPlan plan, List<PlannedStep> mutatingSteps)
    {
        var hostCount = AffectedHostResolver.ListForSteps(plan, mutatingSteps).Count();
        if (hostCount > rule.MaxHosts)
            return $"The run changes {hostCount} hosts, but the limit for an emergency change is {rule.MaxHosts} (emergency rule {rule.Id}).";
        if (mutatingSteps.Find(s => s.Irreversible || s.Rollback is null || s.HostChange is { IsUndoOptional: true }) is { } irreversibleStep)
            return $"Step {irreversibleStep.Number} ({irreversibleStep.Name}) has no rollback. An emergency change needs one.";
        if (mutatingSteps.Find(s => !scope.CoversStep(s, isMutating: true)) is not { } uncoveredStep)
            return null;
        var isAboutHosts = rule.When.Facts.Any(f => f is ("hosts", _) or ("run", "hosts"));
        return $"Step {uncoveredStep.Number} ({uncoveredStep.Name}) does not meet the condition for an emergency change: {rule.When.Text} (emergency rule {rule.Id}, "
            + $"line {rule.Line} of {data.Source})."
            + (isAboutHosts && !scope.ActsOnItsHosts(uncoveredStep, isMutating: true)
                ? " The condition applies to specific hosts, so only steps that run on those "
                + "hosts can meet it." : "");
    }
}
