using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks;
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

    /// <summary>
    /// Returns the reason why the secrets in a step's shell state make the decision stricter than the approved one, or null. Only the worker
    /// decrypts them, so the server's checks treat them as unknown.
    /// </summary>
    /// <param name="revealed">A step that has passed <see cref="FindDenialReason"/>, with its secrets as ordinary values.</param>
    public static string? FindSecretDenialReason(
        PlannedStep revealed, PolicyData data, EnvironmentProfile profile, ValidationMode? mode, bool isRollback)
    {
        foreach (var step in PerHostOutputResolver.GetDistinctCommandVariants(revealed))
        {
            if ((isRollback ? PolicyQuestion.ForRollback(step, profile) : PolicyQuestion.ForStep(step, profile)) is not { } question)
                continue;
            var decision = PolicyEvaluator.Evaluate(question, data);
            if (decision.Verdict != Verdict.Deny && !ExceedsApproval(decision, question, step, mode, isRollback))
                continue;
            // The decision's own reason can quote the command, so use the reason that the policy's author wrote.
            var id = decision.Rules[0].Id;
            var reason = data.Rules.FirstOrDefault(rule => rule.Id == id)?.Reason.TrimEnd('.') ?? "The command is not allowed";
            return $"with the values of its secret variables, the {(isRollback ? "rollback" : "command")} "
                + $"{(decision.Verdict == Verdict.Deny ? "is denied" : "needs more approval than it has")}: {reason} (rule {id}). "
                + "If a value is not a secret, write it in the command or rename its variable.";
        }

        return null;
    }

    private static string? EvaluateVariant(PlannedStep step, PolicyData data, EnvironmentProfile profile, ValidationMode? mode, bool isRollback)
    {
        using var scope = PlanningScope.OpenIfMissing();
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
        return ExceedsApproval(decision, question, step, mode, isRollback)
            ? $"this worker's policy requires additional approval: {decision.Reason}"
            : null;
    }

    private static bool ExceedsApproval(PolicyDecision decision, PolicyQuestion question, PlannedStep step, ValidationMode? mode, bool isRollback)
    {
        // Approving a step also approves its rollback. A rollback that needs one approval is allowed without it, unless it runs as another
        // user or is unknown or sensitive.
        var isUnapproved = step.Decision.Verdict == Verdict.Allow && decision.Verdict == Verdict.RequireApproval
            && (question.RunsAsAnotherUser || DecisionStrictnessComparer.IsUnknownOrSensitive(decision));
        return isRollback ? (decision.TwoKey && !step.Decision.TwoKey) || isUnapproved
            : DecisionStrictnessComparer.IsStricterThanApproved(decision, step, mode);
    }
}
