using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Requirements;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>
/// Re-evaluates pending steps when the policy has changed since planning. Approvals are never extended: a stricter policy denies the step,
/// and the session must be started again. A more lenient policy has no effect.
/// </summary>
internal static class PolicyReevaluator
{
    /// <summary>Returns a denial if the current policy is stricter for the step than its planned decision; otherwise null.</summary>
    public static PolicyDecision? FindStepDenial(Session session, int stepNumber, PolicyData? policy)
    {
        var step = session.Plan.Steps[stepNumber - 1];
        // Values from earlier steps were unknown at planning time, so a step that uses them is always re-evaluated.
        var isFilled = session.Steps[stepNumber - 1].IsFilled;
        if (policy is null || (HasSameRevision(step.Decision, policy) && !isFilled))
            return null;
        var current = PerHostOutputResolver
            .GetDistinctCommandVariants(step)
            .Select(s => PolicyEvaluator.Evaluate(PolicyQuestion.ForStep(s, session.Plan.EnvironmentProfile), policy))
            .MaxBy(DecisionStrictnessComparer.GetStrictnessLevel)!;
        return !DecisionStrictnessComparer.IsStricterThanApproved(current, step, session.Plan.ValidationMode)
                ? FindReadAssumptionDenial(step, session.Plan.EnvironmentProfile, policy)
                    ?? ShellStateVerifier.FindDenial(step, session.Plan.EnvironmentProfile, policy)
            : HasSameRevision(step.Decision, policy) ? CreateSubstitutionDenial(current)
            : CreatePolicyChangedDenial(current);
    }

    private static PolicyDecision? FindReadAssumptionDenial(PlannedStep step, EnvironmentProfile profile, PolicyData policy) =>
        PerHostOutputResolver.GetDistinctCommandVariants(step).Select(variant => DeferredReadChecker.FindViolation(variant, profile, policy))
            .FirstOrDefault(hit => hit is not null) is { } violation
            ? new PolicyDecision { Verdict = Verdict.Deny, Reason = violation.Reason, Rules = [violation], Revision = policy.Revision }
            : null;

    /// <summary>
    /// Returns a denial for the session's first change if the change window closed while approval was pending. After the first change,
    /// neither later steps nor rollbacks are blocked.
    /// </summary>
    public static PolicyDecision? FindClosedWindowDenial(Session session, int stepNumber, DecisionContext context)
    {
        if (context.Policy is not { HasRequirements: true } policy || BuildRequestIfUnchanged(session, policy, context) is not { } change)
            return null;
        return FirstChangeValidator.FindClosedWindow(policy, session.Plan, session.Plan.Steps[stepNumber - 1], change) is not { } hit ? null
            : new PolicyDecision
            {
                Verdict = Verdict.Deny,
                Reason = $"{hit.Reason} Start a new run when the policy allows the change.",
                Rules = [hit],
                Revision = policy.Revision,
            };
    }

    /// <summary>
    /// Returns the change request of a session that has not changed anything yet. Returns null after the first change, or if the session
    /// has no recorded facts.
    /// </summary>
    public static ChangeRequest? BuildRequestIfUnchanged(Session session, PolicyData policy, DecisionContext context) =>
        session.Facts is not { } facts
        || session.Steps.Any(s => s.Dispatched && FirstChangeValidator.IsMutatingStep(policy, session.Plan, session.Plan.Steps[s.Number - 1]))
            ? null
            : ChangeRequest.FromRecordedFacts(
                facts, session.RequestedBy, session.RequestedByOwner, session.TicketId, context.WallClockTime ?? context.Now) with
            {
                Origin = session.Origin,
                HasOrigin = true,
            };

    /// <summary>Creates the denial for a step whose policy result became stricter once values from earlier steps were substituted.</summary>
    public static PolicyDecision CreateSubstitutionDenial(PolicyDecision current) =>
        current with
        {
            Verdict = Verdict.Deny,
            Reason = "Policy was re-evaluated with the outputs of earlier steps, and the decision is now stricter than when the run was "
                + $"planned: {current.Reason}",
        };

    /// <summary>
    /// Returns a denial if the current policy denies the step's rollback or newly requires two approvals for it. The step's own two
    /// approvals also cover its rollback.
    /// </summary>
    public static PolicyDecision? FindRollbackDenial(Session session, int stepNumber, PolicyData? policy)
    {
        var step = session.Plan.Steps[stepNumber - 1];
        if (policy is null || step.RollbackDecision is not { } planned
            || (HasSameRevision(planned, policy) && !session.Steps[stepNumber - 1].IsFilled && step.Template?.Rollback is null
                && step.Terminal is null))
            return null;
        if (ShellStateVerifier.FindDenial(step, session.Plan.EnvironmentProfile, policy) is { } stateDenial)
            return stateDenial;
        return
            PerHostOutputResolver
                .GetDistinctCommandVariants(step)
                .Select(s => PolicyQuestion.ForRollback(s, session.Plan.EnvironmentProfile))
                .OfType<PolicyQuestion>()
                .Select(question => PolicyEvaluator.Evaluate(question, policy))
                .MaxBy(DecisionStrictnessComparer.GetStrictnessLevel)
                is { } current
            && (current.Verdict == Verdict.Deny || (current.TwoKey && !step.Decision.TwoKey))
            ? HasSameRevision(planned, policy)
                ? CreateSubstitutionDenial(current)
                : CreatePolicyChangedDenial(current)
            : null;
    }

    // Compare by prefix: with an external evaluator the revision names both policies, and only the built-in one is available here.
    private static bool HasSameRevision(PolicyDecision decision, PolicyData policy) =>
        decision.Revision.StartsWith(policy.Revision, StringComparison.Ordinal);

    private static PolicyDecision CreatePolicyChangedDenial(PolicyDecision current) => current with
    {
        Verdict = Verdict.Deny,
        Reason = $"The policy changed after this run was planned: {current.Reason} Start a new run to evaluate it under the new policy.",
    };
}
