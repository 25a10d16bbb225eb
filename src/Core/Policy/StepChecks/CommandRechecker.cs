using System.Runtime.CompilerServices;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.StepChecks;

/// <summary>
/// Evaluates a step's commands again under the active policy's rules. A stricter result denies the step instead of asking again, because
/// workers verify the planned decision themselves and would refuse the step.
/// </summary>
public static class CommandRechecker
{
    // Runs of a cached plan share its step objects. A step whose values were substituted is a new object.
    private static readonly ConditionalWeakTable<PlannedStep, Evaluation> LatestEvaluations = [];

    /// <summary>Creates the denial for a step whose decision became stricter once values from earlier steps were substituted.</summary>
    public static PolicyDecision CreateValueDenial(PolicyDecision current) => current with
    {
        Verdict = Verdict.Deny,
        Reason = "Policy was re-evaluated with the outputs of earlier steps, and the decision is now stricter than when the run was "
            + $"planned: {current.Reason}",
    };

    internal static StepCheckResult.Denied? FindStepDenial(StepCheckRequest request, PlannedStep step)
    {
        var (profile, policy) = (request.Plan.EnvironmentProfile, request.Policy);
        var isFilled = request.Progress.IsFilled(step.Number);
        var isCausedByValues = isFilled && !request.HasPolicyChanged;
        var current = EvaluateStep(request, step);
        if (DecisionStrictnessComparer.IsStricterThanApproved(current, step, request.Plan.ValidationMode))
            return new(CreateDenial(request, current, isCausedByValues), isCausedByValues);
        if (!isFilled && !request.HasPolicyChanged)
            return null;
        var variants = PerHostOutputResolver.GetDistinctCommandVariants(step).ToList();
        if (variants.Select(s => DeferredReadChecker.FindViolation(s, profile, policy)).FirstOrDefault(hit => hit is not null) is { } violation)
            return new(ToDenial(violation, policy), isCausedByValues);
        if (ShellStateVerifier.FindDenial(step, profile, policy) is { } stateDenial)
            return new(stateDenial, isCausedByValues);
        return request.HasPolicyChanged && FindWithdrawnAssumption(request, step, variants) is { } withdrawn
            ? new(CreateDenial(request, withdrawn, isCausedByValues: false))
            : null;
    }

    /// <summary>
    /// Returns a denial if the active policy denies the step's rollback or newly requires two approvals for it. The step's own two approvals
    /// also cover its rollback.
    /// </summary>
    internal static PolicyDecision? FindRollbackDenial(StepCheckRequest request, PlannedStep step)
    {
        var usesValues = request.Progress.IsFilled(step.Number) || step.Template?.Rollback is not null || step.Terminal is not null;
        if (step.RollbackDecision is null || (!request.HasPolicyChanged && !usesValues))
            return null;
        return ShellStateVerifier.FindDenial(step, request.Plan.EnvironmentProfile, request.Policy)
            ?? (FindStricterRollback(request, step) is { } current ? CreateDenial(request, current, !request.HasPolicyChanged) : null);
    }

    /// <summary>Finds something that the step's approval relied on and that the new policy no longer allows.</summary>
    private static PolicyDecision? FindWithdrawnAssumption(StepCheckRequest request, PlannedStep step, List<PlannedStep> variants)
    {
        var (profile, policy) = (request.Plan.EnvironmentProfile, request.Policy);
        if (FindStricterRollback(request, step) is { } rollback)
            return rollback with { Reason = $"The rollback of step {step.Number} could not run: {rollback.Reason}" };
        if (PolicyQuestion.ForPreview(step, profile) is { } question
            && PolicyEvaluator.Evaluate(question, policy, request.Folders) is { Verdict: Verdict.Deny } preview)
            return preview with { Reason = $"The preview of step {step.Number} is denied: {preview.Reason}" };
        return step.Decision.Rules.Any(rule => rule.Id == RuleHit.ReadOnlyRuleId)
            && !variants.TrueForAll(s => ReadOnlyStepAnalyzer.IsReadOnly(PolicyQuestion.ForStep(s, profile), policy))
                ? ToDenial(new(RuleHit.ReadOnlyRuleId, $"Step {step.Number} is no longer proven to be read-only."), policy)
                : null;
    }

    private static PolicyDecision? FindStricterRollback(StepCheckRequest request, PlannedStep step)
    {
        var questions = PerHostOutputResolver.GetDistinctCommandVariants(step)
            .Select(s => PolicyQuestion.ForRollback(s, request.Plan.EnvironmentProfile)).OfType<PolicyQuestion>();
        return EvaluateStrictest(request, questions) is { } current
            && (current.Verdict == Verdict.Deny || (current.TwoKey && !step.Decision.TwoKey)
                || (step.Decision.Verdict == Verdict.Allow && DecisionStrictnessComparer.IsUnknownOrSensitive(current)))
                ? current
                : null;
    }

    private static PolicyDecision EvaluateStep(StepCheckRequest request, PlannedStep step)
    {
        var (profile, policy) = (request.Plan.EnvironmentProfile, request.Policy);
        if (LatestEvaluations.TryGetValue(step, out var latest) && latest.Profile == profile && ReferenceEquals(latest.Policy, policy))
            return latest.Decision;
        var questions = PerHostOutputResolver.GetDistinctCommandVariants(step).Select(s => PolicyQuestion.ForStep(s, profile));
        var decision = EvaluateStrictest(request, questions)!;
        LatestEvaluations.AddOrUpdate(step, new(profile, policy, decision));
        return decision;
    }

    private static PolicyDecision? EvaluateStrictest(StepCheckRequest request, IEnumerable<PolicyQuestion> questions) => questions
        .Select(question => PolicyEvaluator.Evaluate(question, request.Policy, request.Folders))
        .MaxBy(DecisionStrictnessComparer.GetStrictnessLevel);

    private static PolicyDecision ToDenial(RuleHit hit, PolicyData policy) =>
        new() { Verdict = Verdict.Deny, Reason = hit.Reason, Rules = [hit], Revision = policy.DecisionRevision };

    private static PolicyDecision CreateDenial(StepCheckRequest request, PolicyDecision current, bool isCausedByValues) =>
        isCausedByValues ? CreateValueDenial(current) : current with
        {
            Verdict = Verdict.Deny,
            Reason = request.HasPolicyChanged
                ? $"The policy changed after this run was planned: {current.Reason} Start a new run to evaluate it under the new policy."
                : $"This version of Cavra evaluates the command more strictly than the one that planned the run: {current.Reason} Start a new run.",
        };

    private sealed record Evaluation(EnvironmentProfile Profile, PolicyData Policy, PolicyDecision Decision);
}
