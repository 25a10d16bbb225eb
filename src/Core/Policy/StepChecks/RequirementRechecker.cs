using Cavra.Actors.Hosts;
using Cavra.Actors.Policy.Emergencies;
using Cavra.Actors.Policy.Requirements;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Approvals;
using Cavra.Actors.Runbooks.Expressions;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.StepChecks;

/// <summary>
/// Evaluates requirements and emergency rules again, if the policy or a fact that they read has changed since the run was planned.
/// Conditions on the time or the change record apply only until the run's first change, so that a closing window never strands a change.
/// </summary>
internal sealed class RequirementRechecker(StepCheckRequest request, Lazy<bool> hasChangedAnything)
{
    public const string PolicyChanged = "The policy changed after this run was planned.";

    private readonly PolicyData _policy = request.Policy;
    private readonly EvaluationBudget _budget = new();
    private bool? _isEmergencyCovered;

    private ChangeRequest PlannedChange => field ??= request.BuildChange();

    /// <summary>The run's facts with the current labels. A removed host keeps the labels that it was planned with.</summary>
    public ChangeRequest CurrentChange => field ??= request.Inventory?.Get<InventoryHost>() is not { } hosts ? PlannedChange : PlannedChange with
    {
        HostLabels = PlannedChange.HostLabels.RemoveRange(PlannedChange.HostLabels.Keys.Where(hosts.ContainsKey)),
        Inventory = hosts,
    };

    private RequirementEvaluator Evaluator => field ??= new(_policy, request.Plan, CurrentChange, _budget, includeEndTime: true);

    /// <summary>A sentence that names a host whose labels have changed, or an empty string if there is none.</summary>
    private string HostLabelChange => field ??= DescribeHostLabelChange();

    public IEnumerable<StepCheckFinding> ListFindings(PlannedStep step)
    {
        var outdated = _policy.Requirements.Where(requirement => CanResultDiffer(requirement, step)).ToList();
        if (outdated.Count == 0)
            yield break;
        var isReadOnly = PlanRequirementChecker.IsReadOnlyStep(_policy, request.Plan, step);
        outdated.RemoveAll(r => (isReadOnly && !r.AppliesToReadOnlySteps) || (EndsAtFirstChange(r.When) && hasChangedAnything.Value));
        // `has` hides a missing fact, so the condition would seem to be decided without the lookup.
        if (!request.HasLookup && outdated.Find(r => r.When.TestsPresence && ReadsLookedUpFacts(r.When)) is { } undecided)
            yield return new(step.Number, new(undecided.RuleId, "")) { NeedsLookup = true };
        foreach (var (requirement, demand) in Evaluator.ListDemands(outdated, WithCurrentLabels(step), isReadOnly))
        {
            var rule = demand.Hit with { Reason = $"{demand.Hit.Reason} {DescribeCause(requirement.When, step)}" };
            // A denial that break-glass access overrides still needs an approval, as it does in a new plan.
            yield return new(step.Number, rule, demand.IsDenial || _budget.IsExceeded ? null : demand.Quorum ?? QuorumExpression.OneApprover)
            {
                NeedsLookup = !request.HasLookup && (requirement.AllowsBreakGlass || ReadsLookedUpFacts(requirement.When)),
                EndsAtFirstChange = EndsAtFirstChange(requirement.When),
            };
        }
    }

    /// <summary>Asks for the step's normal approval if no emergency rule covers the run any longer.</summary>
    public IEnumerable<StepCheckFinding> ListUncoveredEmergency(PlannedStep step)
    {
        if ((!request.HasPolicyChanged && DescribeLabelChange(step).Length == 0)
            || ReadOnlyStepAnalyzer.HasNoSideEffects(step, request.Plan.EnvironmentProfile, _policy))
            yield break;
        var change = CurrentChange with { At = request.PlannedAt };
        var rules = EmergencyEvaluator.ListRulesForRequester(_policy, change);
        var plan = request.Plan with { Steps = [.. request.Plan.Steps.Select(WithCurrentLabels)] };
        _isEmergencyCovered ??= rules.Exists(rule =>
            (rule.When.DependsOnChangeRecord && hasChangedAnything.Value) || EmergencyEvaluator.CoversPlan(rule, _policy, plan, change, _budget));
        if (_isEmergencyCovered.Value)
            yield break;
        var reason = $"No emergency rule covers this run any longer. {(request.HasPolicyChanged ? PolicyChanged : DescribeLabelChange(step))}";
        yield return new(step.Number, new("emergency.lapsed", reason), QuorumExpression.Parse(step.Quorum))
        {
            NeedsLookup = !request.HasLookup && rules.Exists(rule => ReadsLookedUpFacts(rule.When)),
        };
    }

    /// <summary>Denies an emergency change that its change record no longer allows.</summary>
    public IEnumerable<StepCheckFinding> ListLapsedEmergency(PlannedStep step)
    {
        if (!request.HasLookup && _policy.Emergencies.Any(rule => rule.When is { DependsOnChangeRecord: true, TestsPresence: true }))
            yield return new(step.Number, new(EmergencyEvaluator.RuleId, "")) { NeedsLookup = true };
        else if (EmergencyEvaluator.FindLapsedGrant(_policy, request.Plan, CurrentChange, _budget) is { } hit)
            yield return new(step.Number, hit) { NeedsLookup = !request.HasLookup };
    }

    private static bool EndsAtFirstChange(RequirementCondition condition) => condition.DependsOnTime || condition.DependsOnChangeRecord;

    public static bool ReadsLookedUpFacts(RequirementCondition condition) =>
        condition.DependsOnChangeRecord || condition.Facts.Any(fact => fact is ("runbook", "owner" or null));

    private static bool ReadsLabels(RequirementCondition condition) =>
        condition.Facts.Any(fact => ChangeFactsBuilder.DescribesTargets(fact.Name) || fact is ("run", "hosts" or null));

    /// <summary>Under the same policy, a requirement that applied when the run was planned is already part of the plan.</summary>
    private bool CanResultDiffer(PolicyRequirement requirement, PlannedStep step) =>
        request.HasPolicyChanged
        || (step.Decision.Rules.All(hit => hit.Id != requirement.RuleId)
            && (EndsAtFirstChange(requirement.When)
                || (requirement.When.DependsOnStep && request.Progress.IsFilled(step.Number))
                || (ReadsLabels(requirement.When) && DescribeLabelChange(step).Length > 0)));

    private string DescribeCause(RequirementCondition condition, PlannedStep step) =>
        request.HasPolicyChanged ? PolicyChanged
        : ReadsLabels(condition) && DescribeLabelChange(step) is { Length: > 0 } change ? change
        : "This did not apply when the run was planned.";

    private RelabeledTarget? FindNewLabels(PlannedStep step) =>
        request.Inventory is { } inventory ? TargetKinds.FindForStep(step)?.FindNewLabels(step, inventory) : null;

    public PlannedStep WithCurrentLabels(PlannedStep step) => FindNewLabels(step)?.Step ?? step;

    private string DescribeLabelChange(PlannedStep step) =>
        FindNewLabels(step) is { } target ? $"The labels of {target.Subject} changed after this run was planned." : HostLabelChange;

    private string DescribeHostLabelChange()
    {
        if (request.Inventory?.Get<InventoryHost>() is not { } hosts)
            return "";
        // The labels of very many hosts are not recorded with the run.
        if (PlannedChange.HostLabels.IsEmpty)
            return request.Plan.Steps.Any(step => !step.Hosts.IsDefaultOrEmpty) ? "This did not apply when the run was planned." : "";
        return PlannedChange.HostLabels.Where(planned => hosts.TryGetValue(planned.Key, out var host) && !host.Labels.SequenceEqual(planned.Value))
            .Select(planned => planned.Key).Min(StringComparer.Ordinal) is { } name
                ? $"The labels of host {name} changed after this run was planned."
                : "";
    }
}
