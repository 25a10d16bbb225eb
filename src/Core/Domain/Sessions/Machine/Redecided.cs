using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Requirements;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.StepData;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>
/// Re-evaluates pending steps when the policy has changed since planning. Approvals are never extended: a stricter policy denies the step,
/// and the session must be started again. A more lenient policy has no effect.
/// </summary>
internal static class Redecided
{
    /// <summary>Returns a denial if the current policy is stricter for the step than its planned decision; otherwise null.</summary>
    public static PolicyDecision? Denies(Session session, int number, PolicyData? policy)
    {
        var step = session.Plan.Steps[number - 1];
        // Values from earlier steps were unknown at planning time, so a step that uses them is always re-evaluated.
        var isFilled = session.Steps[number - 1].IsFilled;
        if (policy is null || (IsOf(step.Decision, policy) && !isFilled))
            return null;
        var fresh = HostData
            .Variants(step)
            .Select(s => PolicyEvaluator.Evaluate(PolicyQuestion.Of(s, session.Plan.EnvironmentProfile), policy))
            .MaxBy(PolicyStrictness.Of)!;
        return !PolicyStrictness.Exceeds(fresh, step, session.Plan.ValidationMode) ? null
            : IsOf(step.Decision, policy) ? Found(fresh)
            : Denied(fresh);
    }

    /// <summary>
    /// Returns a denial for the session's first change if the change window closed while approval was pending. After the first change,
    /// neither later steps nor rollbacks are blocked.
    /// </summary>
    public static PolicyDecision? Closed(Session session, int number, DecisionContext context)
    {
        if (context.Policy is not { HasRequirements: true } policy || DescribeUnchangedRun(session, policy, context) is not { } change)
            return null;
        return FirstChangeCheck.FindClosedWindow(policy, session.Plan, session.Plan.Steps[number - 1], change) is not { } hit ? null
            : new PolicyDecision
            {
                Verdict = Verdict.Deny,
                Reason = $"{hit.Reason} Start the run again at a time when policy allows the change.",
                Rules = [hit],
                Revision = policy.Revision,
            };
    }

    /// <summary>
    /// Returns the change request of a session that has not changed anything yet. Returns null after the first change, or if the session
    /// has no recorded facts.
    /// </summary>
    public static ChangeRequest? DescribeUnchangedRun(Session session, PolicyData policy, DecisionContext context) =>
        session.Facts is not { } facts
        || session.Steps.Any(s => s.Dispatched && FirstChangeCheck.IsChange(policy, session.Plan, session.Plan.Steps[s.Number - 1]))
            ? null
            : ChangeRequest.Of(facts, session.RequestedBy, session.RequestedByOwner, session.TicketId, context.Wall ?? context.Now) with
            {
                Origin = session.Origin,
                HasOrigin = true,
            };

    /// <summary>Creates the denial for a step whose policy result became stricter once values from earlier steps were substituted.</summary>
    public static PolicyDecision Found(PolicyDecision fresh) =>
        fresh with
        {
            Verdict = Verdict.Deny,
            Reason = "Policy was re-evaluated with the outputs of earlier steps, and the result is stricter than when the run was "
                + $"planned: {fresh.Reason}",
        };

    /// <summary>
    /// Returns a denial if the current policy denies the step's rollback or newly requires two approvals for it. The step's own two
    /// approvals also cover its rollback.
    /// </summary>
    public static PolicyDecision? DeniesRollback(Session session, int number, PolicyData? policy)
    {
        var step = session.Plan.Steps[number - 1];
        if (policy is null || step.RollbackDecision is not { } planned
            || (IsOf(planned, policy) && !session.Steps[number - 1].IsFilled && step.Template?.Rollback is null))
            return null;
        return
            HostData
                .Variants(step)
                .Select(s => PolicyQuestion.OfRollback(s, session.Plan.EnvironmentProfile))
                .OfType<PolicyQuestion>()
                .Select(question => PolicyEvaluator.Evaluate(question, policy))
                .MaxBy(PolicyStrictness.Of)
                is { } fresh
            && (fresh.Verdict == Verdict.Deny || (fresh.TwoKey && !step.Decision.TwoKey))
            ? IsOf(planned, policy)
                ? Found(fresh)
                : Denied(fresh)
            : null;
    }

    // Compare by prefix: with an external evaluator the revision names both policies, and only the built-in one is available here.
    private static bool IsOf(PolicyDecision decision, PolicyData policy) => decision.Revision.StartsWith(policy.Revision, StringComparison.Ordinal);

    private static PolicyDecision Denied(PolicyDecision fresh) => fresh with
    {
        Verdict = Verdict.Deny,
        Reason = $"The policy changed after this run was planned: {fresh.Reason} Start a new run to evaluate it under the new policy.",
    };
}
