using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Rules;

/// <summary>Which of two decisions asks for more. A later decision, under newer data or by another judge, may only ask for more.</summary>
public static class PolicyStrictness
{
    /// <summary>0 may run, 1 one person must agree, 2 two people, 3 may not run.</summary>
    public static int Of(PolicyDecision decision) =>
        decision.Verdict == Verdict.Deny ? 3 : decision.TwoKey ? 2 : decision.Verdict == Verdict.RequireApproval ? 1 : 0;

    /// <summary>Whether a fresh judgement of a planned step asks for more than was decided, and so for more than anyone agreed to.</summary>
    /// <param name="mode">
    /// With <c>final_only</c> people decide after the steps, so an approval that the plan shows was not given before; critical steps and those of
    /// another account are decided before.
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
    /// Whether a step, or its way back, runs as another account than the one that logs in to its hosts. People decide that before it runs.
    /// </summary>
    public static bool IsAsAnother(PlannedStep step) =>
        PolicyQuestion.Of(step, EnvironmentProfile.DevFlex).IsAsAnother
        || PolicyQuestion.OfRollback(step, EnvironmentProfile.DevFlex)?.IsAsAnother == true;

    /// <summary>
    /// Both judgements of one command as one decision: the stricter verdict, the rules of both that stand against it, the deciding one first. The
    /// revision names both.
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
