using Cavra.Actors.Policy.Requirements;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Approvals;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.StepChecks;

/// <summary>
/// The check before every step, retry and rollback (invariant I9). A run can wait for hours, so its plan is compared with the active policy,
/// the current inventory, the current time and the values that are known by now. The check can only make a decision stricter.
/// </summary>
public static class StepChecker
{
    private const int MaxListedRules = 10;
    private static readonly StepCheckResult Allowed = new StepCheckResult.Allowed();

    /// <summary>
    /// Checks the step that is about to start. Before the run's first change, the remaining steps are checked too, so that a run does not
    /// begin a change that it cannot finish.
    /// </summary>
    public static StepCheckResult CheckStep(StepCheckRequest request, int stepNumber)
    {
        using var scope = PlanningScope.OpenIfMissing();
        var step = request.Plan.Steps[stepNumber - 1];
        if (FindDenial(request, step) is { } denial)
            return denial;
        var hasChangedAnything = new Lazy<bool>(() => HasChangedAnything(request), LazyThreadSafetyMode.None);
        var approvals = new ApprovalRechecker(request, hasChangedAnything);
        var findings = approvals.ListFindings(step).ToList();
        var laterSteps = request.Plan.Steps.Skip(stepNumber).Where(s => s is { Omitted: null, Ask: null } && request.Progress.IsAhead(s.Number));
        var isFirstChange = CanPlanBeOutdated(request, step) && IsChange(request.Policy, request.Plan, step) && !hasChangedAnything.Value;
        if (isFirstChange)
        {
            if (laterSteps.Select(later => FindLaterDenial(request, later)).FirstOrDefault(found => found is not null) is { } laterDenial)
                return laterDenial;
            findings.AddRange(laterSteps.SelectMany(approvals.ListFindings));
            findings.AddRange(approvals.ListLapsedEmergency(step));
        }

        if (findings.Find(f => f is { Quorum: null, NeedsLookup: false }) is { } denied)
            return Deny(request, denied.Rule, $"{FormatStepPrefix(denied.Step, stepNumber)}{denied.Rule.Reason} Try again when the policy allows it.");
        if (findings.Exists(f => f.NeedsLookup))
            return new StepCheckResult.NeedsLookup();
        if (!findings.Exists(f => f.Step == stepNumber || f.EndsAtFirstChange))
            return Allowed;
        if (!isFirstChange)
            findings.AddRange(laterSteps.SelectMany(approvals.ListFindings).Where(f => f is { Quorum: not null, NeedsLookup: false }));
        return RequestApproval(request, step, findings);
    }

    /// <summary>
    /// Returns the denial of a step's rollback, or null if it can run. Requirements do not apply, so a change freeze never blocks a rollback.
    /// </summary>
    public static PolicyDecision? CheckRollback(StepCheckRequest request, int stepNumber)
    {
        var step = request.Plan.Steps[stepNumber - 1];
        return InventoryRechecker.FindChange(request, step, isRollback: true) is { } hit
            ? Deny(request, hit, $"{hit.Reason} Restore the inventory entry and retry the rollback, or undo the step yourself.").Decision
            : CommandRechecker.FindRollbackDenial(request, step);
    }

    /// <summary>Returns whether any step that counts as a change has started. Conditions on the time apply only until then.</summary>
    public static bool HasChangedAnything(StepCheckRequest request) =>
        request.Plan.Steps.Reverse().Any(step => request.Progress.WasDispatched(step.Number) && IsChange(request.Policy, request.Plan, step));

    /// <summary>Returns whether a step counts as a change. Previews, informational steps and reads as another user do not.</summary>
    public static bool IsChange(PolicyData data, SessionPlan plan, PlannedStep step) =>
        !PlanRequirementChecker.IsReadOnlyStep(data, plan, step)
        && !(step.Rollback is null && ReadOnlyStepAnalyzer.IsRollbackUnnecessary(step, plan.EnvironmentProfile, data))
        && !(step.StepId is { } id && plan.Steps.Any(s => s.Preview?.PreviewStepId == id));

    /// <summary>Spares the most common steps the analysis that finds a run's first change.</summary>
    private static bool CanPlanBeOutdated(StepCheckRequest request, PlannedStep step) =>
        request.HasPolicyChanged || request.Policy.HasRequirements || request.Policy.ReadsChangeRecords
        || step.HasTargets || !request.Plan.Rounds.IsDefaultOrEmpty;

    private static StepCheckResult.Denied? FindDenial(StepCheckRequest request, PlannedStep step) =>
        FindInventoryDenial(request, step, "") ?? CommandRechecker.FindStepDenial(request, step);

    private static StepCheckResult.Denied? FindLaterDenial(StepCheckRequest request, PlannedStep step)
    {
        var prefix = FormatStepPrefix(step.Number, 0);
        return FindInventoryDenial(request, step, prefix)
            ?? (request.HasPolicyChanged && !request.Progress.IsFilled(step.Number) && CommandRechecker.FindStepDenial(request, step) is { } denied
                ? new(denied.Decision with { Reason = prefix + denied.Decision.Reason })
                : null);
    }

    private static StepCheckResult.Denied? FindInventoryDenial(StepCheckRequest request, PlannedStep step, string prefix) =>
        InventoryRechecker.FindChange(request, step, isRollback: false) is { } hit
            ? Deny(request, hit, $"{prefix}{hit.Reason} Start a new run to use the current inventory.")
            : null;

    /// <summary>
    /// Builds one approval request for the step and the later steps with findings, so that a rolling update does not ask for each host.
    /// </summary>
    private static StepCheckResult RequestApproval(StepCheckRequest request, PlannedStep step, List<StepCheckFinding> findings)
    {
        var askedLater = request.Plan.Gates.Where(g => !g.Automatic && g.BeforeStep > step.Number).SelectMany(g => g.StepNumbers).ToHashSet();
        var covered = findings.Where(f => f.EndsAtFirstChange || f.Step == step.Number
            || (!askedLater.Contains(f.Step) && request.Plan.Steps[f.Step - 1] is { Template: null, HasOutsideState: false })).ToList();
        ImmutableArray<int> steps = [.. covered.Select(f => f.Step).Append(step.Number).Distinct().Order()];
        var planned = steps.Select(number => request.Plan.Steps[number - 1].Quorum).Distinct(StringComparer.Ordinal).Select(QuorumExpression.Parse);
        ImmutableArray<RuleHit> rules = [.. covered.Select(f => f.Rule).DistinctBy(rule => rule.Id).Take(MaxListedRules)];
        return QuorumExpression.CombineQuorums(planned.Concat(covered.Select(f => f.Quorum!)), out _) is { } quorum
            ? new StepCheckResult.NeedsApproval(steps, quorum.Text, rules)
            : Deny(request, rules[0], $"{rules[0].Reason} The required approvals are too complex to combine into one request. Start a new run.");
    }

    private static string FormatStepPrefix(int deniedStep, int nextStep) =>
        deniedStep == nextStep ? "" : $"No change was made, because step {deniedStep} can no longer run. ";

    private static StepCheckResult.Denied Deny(StepCheckRequest request, RuleHit rule, string reason) =>
        new(new() { Verdict = Verdict.Deny, Reason = reason, Rules = [rule], Revision = request.Policy.DecisionRevision });
}
