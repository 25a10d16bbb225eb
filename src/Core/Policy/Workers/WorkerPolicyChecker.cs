using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Workers;

/// <summary>The policy check that a worker makes before it runs a step. Previews use it to predict whether a worker accepts a plan.</summary>
public static class WorkerPolicyChecker
{
    /// <summary>Returns the reason why a worker with this policy refuses the step or its rollback, or null if the worker runs it.</summary>
    public static string? FindDenialReason(PlannedStep step, PolicyData data, EnvironmentProfile profile, ValidationMode? mode, bool isRollback) =>
        PerHostOutputResolver.GetDistinctCommandVariants(step).Select(variant => EvaluateVariant(variant, data, profile, mode, isRollback))
            .FirstOrDefault(reason => reason is not null);

    /// <summary>Returns the reason why a worker with this policy fails the plan's pre-flight check, or null if it accepts the plan.</summary>
    public static string? FindPlanDenialReason(SessionPlan plan, PolicyData data)
    {
        foreach (var step in plan.Steps.Where(step => step.Omitted is null))
        {
            if ((FindReason(step, isRollback: false) ?? (step.Rollback is null ? null : FindReason(step, isRollback: true))) is { } reason)
                return $"step {step.Number}: {reason}";
        }

        return null;

        string? FindReason(PlannedStep step, bool isRollback) =>
            FindDenialReason(step, data, plan.EnvironmentProfile, plan.ValidationMode, isRollback);
    }

    private static string? EvaluateVariant(PlannedStep step, PolicyData data, EnvironmentProfile profile, ValidationMode? mode, bool isRollback)
    {
        var planned = isRollback ? step.RollbackDecision ?? step.Decision : step.Decision;
        if (planned.Verdict == Verdict.Deny)
            return planned.Reason;
        // An automatic rollback runs no command. It can only restore what the step was allowed to change.
        if (isRollback && step.Rollback is { Automatic: true })
            return null;
        var question = isRollback ? PolicyQuestion.ForRollback(step, profile) : PolicyQuestion.ForStep(step, profile);
        if (question is null)
            return $"step {step.Number} has no rollback";
        var decision = PolicyEvaluator.Evaluate(question, data);
        if (decision.Verdict == Verdict.Deny)
            return decision.Reason;
        if (!isRollback && PolicyQuestion.ForPreview(step, profile) is { } preview
            && PolicyEvaluator.Evaluate(preview, data) is { Verdict: Verdict.Deny } denied)
            return $"the preview of step {step.Number} is denied: {denied.Reason}";
        if (step.Decision.Rules.Any(rule => rule.Id == RuleHit.ReadOnlyRuleId) && !ReadOnlyStepAnalyzer.IsReadOnly(question, data))
            return $"step {step.Number} was approved automatically as read-only, but this worker cannot prove that its "
                + $"{(isRollback ? "rollback" : "command")} is read-only. Start a new run to request approval.";
        if (!isRollback && DeferredReadChecker.FindViolation(step, profile, data) is { } violation)
            return violation.Reason;
        if (ShellStateVerifier.FindDenial(step, profile, data) is { } stateDenial)
            return stateDenial.Reason;
        // Approving a step also approves its rollback. A rollback that needs one approval is allowed without it, unless it runs as another
        // user.
        var isUnapproved = step.Decision.Verdict == Verdict.Allow && decision.Verdict == Verdict.RequireApproval && question.RunsAsAnotherUser;
        var exceeds = isRollback ? (decision.TwoKey && !step.Decision.TwoKey) || isUnapproved
            : DecisionStrictnessComparer.IsStricterThanApproved(decision, step, mode);
        return exceeds ? $"this worker's policy requires additional approval: {decision.Reason}" : null;
    }
}
