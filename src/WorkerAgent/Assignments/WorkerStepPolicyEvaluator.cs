using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Digests;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.WorkerAgent.Assignments;

/// <summary>
/// Re-evaluates a step against the worker's own policy data before it runs, and also enforces the decision in the plan. If either denies
/// the step, it does not run. An approval cannot override a denial, and one approval is not enough if this worker's policy requires two.
/// </summary>
public sealed class WorkerStepPolicyEvaluator(PolicyDataProvider data) : IStepPolicy
{
    private readonly StepResultMemoizer<StepPolicyContext> _refusals = new(static (step, context) =>
        PerHostOutputResolver.GetDistinctCommandVariants(step).Select(variant => EvaluateStep(variant, context))
            .FirstOrDefault(refusal => refusal is not null));

    /// <inheritdoc/>
    public string? GetDenialReason(AssignFrame assignment, PlannedStep step, bool isRollback) =>
        _refusals.GetOrCompute(
            step, new(data.GetForTenant(assignment.TenantId), assignment.EnvironmentProfile, assignment.ValidationMode, isRollback));

    private static string? EvaluateStep(PlannedStep step, StepPolicyContext context)
    {
        var (data, profile, mode, isRollback) = context;
        var planned = isRollback ? step.RollbackDecision ?? step.Decision : step.Decision;
        if (planned.Verdict == Verdict.Deny)
            return planned.Reason;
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
        // Approving a step also approves its rollback. A rollback that needs one approval is allowed without it, unless it runs as another
        // user.
        var isUnapproved = step.Decision.Verdict == Verdict.Allow && decision.Verdict == Verdict.RequireApproval && question.RunsAsAnotherUser;
        var exceeds = isRollback ? (decision.TwoKey && !step.Decision.TwoKey) || isUnapproved
            : DecisionStrictnessComparer.IsStricterThanApproved(decision, step, mode);
        return exceeds ? $"this worker's policy requires more approval than was given: {decision.Reason}" : null;
    }

    private sealed record StepPolicyContext(PolicyData Data, EnvironmentProfile Profile, ValidationMode? Mode, bool IsRollback);
}

/// <summary>Recomputes the plan compiler's step digest from the data in the assignment.</summary>
public sealed class WorkerStepDigestCalculator : IStepDigestCalculator
{
    private readonly StepResultMemoizer<(StepOrigin Origin, bool IsRollback)> _digests =
        new(static (step, key) => key.IsRollback ? StepDigest.ComputeForRollback(step, key.Origin) : StepDigest.ComputeForStep(step, key.Origin));

    /// <inheritdoc/>
    public string? ComputeDigest(AssignFrame assignment, PlannedStep step, bool isRollback)
    {
        if (assignment.RunbookId is null || assignment.RunbookDigest is null)
            return null;
        var origin = new StepOrigin(assignment.RunbookId, assignment.RunbookVersion, assignment.RunbookDigest, assignment.EnvironmentProfile);
        return _digests.GetOrCompute(step, (origin, isRollback));
    }
}
