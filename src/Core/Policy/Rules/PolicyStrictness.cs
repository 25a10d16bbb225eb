using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Rules;

/// <summary>
/// Compares policy decisions by strictness. A later decision, from a newer policy or another engine, may only tighten an earlier one.
/// </summary>
public static class PolicyStrictness
{
    /// <summary>Returns the strictness of a decision: 0 for allow, 1 for one approval, 2 for two approvals and 3 for deny.</summary>
    public static int Of(PolicyDecision decision) =>
        decision.Verdict == Verdict.Deny ? 3 : decision.TwoKey ? 2 : decision.Verdict == Verdict.RequireApproval ? 1 : 0;

    /// <summary>Returns whether a re-evaluated decision is stricter than the one that the step was approved under.</summary>
    /// <param name="mode">
    /// The approval mode. With <c>final_only</c>, approval comes after the steps, so a planned approval has not been given yet. Critical
    /// steps and steps that run as another user are still approved in advance.
    /// </param>
    public static bool Exceeds(PolicyDecision fresh, PlannedStep step, ValidationMode? mode)
    {
        var planned = step.Decision;
        var isLater = mode == ValidationMode.FinalOnly && !step.Critical && planned is { Verdict: Verdict.RequireApproval, TwoKey: false }
            && !IsAsAnother(step);
        var given = isLater ? 0 : Of(planned);
        return Of(fresh) > given;
    }

    /// <summary>
    /// Returns whether a step or its rollback runs as a user other than the login user of its hosts. Such a step must be approved before it
    /// runs.
    /// </summary>
    public static bool IsAsAnother(PlannedStep step) =>
        PolicyQuestion.Of(step, EnvironmentProfile.DevFlex).IsAsAnother
        || PolicyQuestion.OfRollback(step, EnvironmentProfile.DevFlex)?.IsAsAnother == true;

    /// <summary>
    /// Merges two decisions on one command. The result has the stricter verdict, the restricting rules of both with the deciding rule
    /// first, and both revisions.
    /// </summary>
    public static PolicyDecision Stricter(PolicyDecision own, PolicyDecision other)
    {
        var (first, second) = Of(other) > Of(own) ? (other, own) : (own, other);
        return first with
        {
            Rules = second.Verdict == Verdict.Allow ? first.Rules : [.. first.Rules, .. second.Rules.Where(r => !first.Rules.Contains(r))],
            Revision = own.Revision + "+" + other.Revision,
        };
    }
}
