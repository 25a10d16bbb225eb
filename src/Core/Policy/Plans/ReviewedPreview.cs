using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Plans;

/// <summary>
/// Exempts a preview in prod from approval when its runbook came from a signed commit, because the signer has reviewed the command. Only a
/// single approval required by the built-in rules is waived. Two-person approval, organization requirements and decisions of an external
/// policy engine still apply.
/// </summary>
internal static class ReviewedPreview
{
    /// <summary>Adds the exemption to the decision if the step qualifies.</summary>
    /// <param name="own">The decision of the built-in rules.</param>
    /// <param name="decision">The decision including requirements and the external policy engine.</param>
    public static PolicyDecision With(CompileRequest request, PlannedStep planned, RunbookStep step, PolicyDecision own, PolicyDecision decision)
    {
        var isReviewed = step.IsPreview && request.Origin is { Signed: true }
            // The signature does not cover used runbooks or files that the operator supplies.
            && request.Runbook.Uses.IsEmpty && (planned.Files.IsDefault || planned.Files.All(f => f.Input == InputFile.OfStep));
        if (!isReviewed || EnvironmentProfiles.Of(request.Profile).Environment != TargetEnvironment.Prod
            || PolicyStrictness.Of(own) > 1 || PolicyStrictness.Of(decision) > PolicyStrictness.Of(own) || decision.Rules.Length > own.Rules.Length)
            return decision;
        var hit = new RuleHit(RuleHit.ReviewedPreview,
            $"The preview does not require approval because it comes from a signed commit ({request.Origin}).");
        return decision with { Reason = hit.Reason, Rules = [hit, .. decision.Rules] };
    }

    /// <summary>Returns the exemption's entry in the decision, or null if the exemption does not apply.</summary>
    public static RuleHit? Of(PolicyDecision decision) => decision.Rules.FirstOrDefault(r => r.Id == RuleHit.ReviewedPreview);
}
