using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Requirements;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.StepData;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>
/// Steps that are still to run, judged again when the policy data changed after the plan was made. What people agreed to stays what they
/// agreed to: new data that ask for more than that deny the step, and the session has to be started again under them; data that ask for less change
/// nothing.
/// </summary>
internal static class Redecided
{
    /// <summary>The decision that now stands against a step; null when the plan's holds.</summary>
    public static PolicyDecision? Denies(Session session, int number, PolicyData? policy)
    {
        var step = session.Plan.Steps[number - 1];
        // A step with values of earlier ones was planned without them.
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
    /// The denial of the run's first change, when a time without changes began while people decided. Once something was changed, neither the rest
    /// nor the way back is stopped.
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

    /// <summary>Returns the facts of a run that has not changed anything yet; null once it has, or when it has no recorded facts.</summary>
    public static ChangeRequest? DescribeUnchangedRun(Session session, PolicyData policy, DecisionContext context) =>
        session.Facts is not { } facts
        || session.Steps.Any(s => s.Dispatched && FirstChangeCheck.IsChange(policy, session.Plan, session.Plan.Steps[s.Number - 1]))
            ? null
            : ChangeRequest.Of(facts, session.RequestedBy, session.RequestedByOwner, session.TicketId, context.Wall ?? context.Now) with
            {
                Origin = session.Origin,
                HasOrigin = true,
            };

    /// <summary>The denial of a step for which policy asks for more, now that it is known what earlier steps found.</summary>
    public static PolicyDecision Found(PolicyDecision fresh) =>
        fresh with
        {
            Verdict = Verdict.Deny,
            Reason = "Policy was re-evaluated with the outputs of earlier steps, and the result is stricter than when the run was "
                + $"planned: {fresh.Reason}",
        };

    /// <summary>The same for a step's rollback; its two approvals are those of the step.</summary>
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

    // With a second judge the revision names both; only the data of the built-in one are at hand here.
    private static bool IsOf(PolicyDecision decision, PolicyData policy) => decision.Revision.StartsWith(policy.Revision, StringComparison.Ordinal);

    private static PolicyDecision Denied(PolicyDecision fresh) => fresh with
    {
        Verdict = Verdict.Deny,
        Reason = $"The policy changed after this run was planned: {fresh.Reason} Start a new run to evaluate it under the new policy.",
    };
}
