using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Plans;

/// <summary>
/// In prod a preview asks nobody when its runbook came by a signed commit: whoever signed has seen what it runs. That lifts what the built-in rules
/// ask one person for. Two approvals, and whatever the organisation or a second judge demands, stay.
/// </summary>
internal static class ReviewedPreview
{
    /// <summary>The decision with the rule, where it holds.</summary>
    /// <param name="planned">The step.</param>
    /// <param name="step">It as its runbook has it.</param>
    /// <param name="own">What the built-in rules say.</param>
    /// <param name="decision">The same with what others demand.</param>
    public static PolicyDecision With(CompileRequest request, PlannedStep planned, RunbookStep step, PolicyDecision own, PolicyDecision decision)
    {
        var isReviewed = step.IsPreview && request.Origin is { Signed: true }
            // What another runbook or the operator brings, nobody has signed.
            && request.Runbook.Uses.IsEmpty && (planned.Files.IsDefault || planned.Files.All(f => f.Input == InputFile.OfStep));
        if (!isReviewed || EnvironmentProfiles.Of(request.Profile).Environment != TargetEnvironment.Prod
            || PolicyStrictness.Of(own) > 1 || PolicyStrictness.Of(decision) > PolicyStrictness.Of(own) || decision.Rules.Length > own.Rules.Length)
            return decision;
        var hit = new RuleHit(RuleHit.ReviewedPreview,
            $"The preview does not require approval because it comes from a signed commit ({request.Origin}).");
        return decision with { Reason = hit.Reason, Rules = [hit, .. decision.Rules] };
    }

    /// <summary>The rule among those of a decision; null when it does not hold.</summary>
    public static RuleHit? Of(PolicyDecision decision) => decision.Rules.FirstOrDefault(r => r.Id == RuleHit.ReviewedPreview);
}
