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
public sealed class EvaluatedPolicy(PolicyDataSource data) : IStepPolicy
{
    private readonly StepMemory<Asked> _refusals = new(static (step, asked) =>
        HostData.Variants(step).Select(variant => RefusalOf(variant, asked)).FirstOrDefault(refusal => refusal is not null));

    /// <inheritdoc/>
    public string? Refusal(AssignFrame assignment, PlannedStep step, bool isRollback) =>
        _refusals.Of(step, new(data.Of(assignment.TenantId), assignment.EnvironmentProfile, assignment.ValidationMode, isRollback));

    private static string? RefusalOf(PlannedStep step, Asked asked)
    {
        var (data, profile, mode, isRollback) = asked;
        var planned = isRollback ? step.RollbackDecision ?? step.Decision : step.Decision;
        if (planned.Verdict == Verdict.Deny)
            return planned.Reason;
        var question = isRollback ? PolicyQuestion.OfRollback(step, profile) : PolicyQuestion.Of(step, profile);
        if (question is null)
            return $"step {step.Number} has no rollback";
        var decision = PolicyEvaluator.Evaluate(question, data);
        if (decision.Verdict == Verdict.Deny)
            return decision.Reason;
        if (!isRollback && PolicyQuestion.OfPreview(step, profile) is { } preview
            && PolicyEvaluator.Evaluate(preview, data) is { Verdict: Verdict.Deny } denied)
            return $"the preview of step {step.Number} is denied: {denied.Reason}";
        if (step.Decision.Rules.Any(rule => rule.Id == RuleHit.Reads) && !ReadingProof.IsReadOnly(question, data))
            return $"step {step.Number} was approved automatically as read-only, but this worker cannot prove that its "
                + $"{(isRollback ? "rollback" : "command")} is read-only. Start a new run to request approval.";
        // Approving a step also approves its rollback. A rollback that needs one approval is allowed without it, unless it runs as another
        // user.
        var isUnasked = step.Decision.Verdict == Verdict.Allow && decision.Verdict == Verdict.RequireApproval && question.IsAsAnother;
        var exceeds = isRollback ? (decision.TwoKey && !step.Decision.TwoKey) || isUnasked
            : PolicyStrictness.Exceeds(decision, step, mode);
        return exceeds ? $"this worker's policy requires more approval than was given: {decision.Reason}" : null;
    }

    private sealed record Asked(PolicyData Data, EnvironmentProfile Profile, ValidationMode? Mode, bool IsRollback);
}

/// <summary>Recomputes the plan compiler's step digest from the data in the assignment.</summary>
public sealed class RecomputedDigest : IStepDigest
{
    private readonly StepMemory<(StepOrigin Origin, bool IsRollback)> _digests =
        new(static (step, of) => of.IsRollback ? StepDigest.OfRollback(step, of.Origin) : StepDigest.Of(step, of.Origin));

    /// <inheritdoc/>
    public string? Compute(AssignFrame assignment, PlannedStep step, bool isRollback)
    {
        if (assignment.RunbookId is null || assignment.RunbookDigest is null)
            return null;
        var origin = new StepOrigin(assignment.RunbookId, assignment.RunbookVersion, assignment.RunbookDigest, assignment.EnvironmentProfile);
        return _digests.Of(step, (origin, isRollback));
    }
}
