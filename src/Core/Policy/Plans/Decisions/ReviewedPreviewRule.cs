using Cavra.Actors.Policy.Databases;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Policy.Plans.Decisions;

/// <summary>
/// Exempts a preview or a step with <c>login: read</c> in prod from approval when its runbook came from a signed commit, because the signer has
/// reviewed the command. Only a single approval required by the built-in rules is waived. Two-person approval, organization requirements and
/// decisions of an external policy engine still apply.
/// </summary>
internal static class ReviewedPreviewRule
{
    /// <summary>Adds the exemption to the decision if the step qualifies.</summary>
    /// <param name="builtInDecision">The decision of the built-in rules.</param>
    /// <param name="decision">The decision including requirements and the external policy engine.</param>
    public static PolicyDecision ApplyToDecision(
        CompileRequest request, PlannedStep planned, RunbookStep step, PolicyDecision builtInDecision, PolicyDecision decision)
    {
        var isDeclaredRead = step.IsPreview || step.Login == TargetLogins.Read;
        var isReviewed = isDeclaredRead && request.Origin is { Signed: true } && builtInDecision.Rules.All(r => r.Id != UnknownProgramRule.RuleId)
            && builtInDecision.Rules.All(r => r.Id != RowPreviewRule.FunctionRuleId)
            // The signature does not cover used runbooks or files that the operator supplies.
            && request.Runbook.Uses.IsEmpty && (planned.Files.IsDefault || planned.Files.All(f => f.Input == InputFile.StepFolderInputName));
        if (!isReviewed || EnvironmentProfileCatalog.GetRules(request.Profile).Environment != TargetEnvironment.Prod
            || DecisionStrictnessComparer.GetStrictnessLevel(builtInDecision) > 1 || DecisionStrictnessComparer.GetStrictnessLevel(
                decision) > DecisionStrictnessComparer.GetStrictnessLevel(builtInDecision) || decision.Rules.Length > builtInDecision.Rules.Length)
            return decision;
        var hit = new RuleHit(RuleHit.ReviewedPreviewRuleId,
            $"The {(step.IsPreview ? "preview" : "read")} does not require approval because it comes from a signed commit ({request.Origin}).");
        return decision with { Reason = hit.Reason, Rules = [hit, .. decision.Rules] };
    }

    /// <summary>Returns the exemption's entry in the decision, or null if the exemption does not apply.</summary>
    public static RuleHit? FindRuleHit(PolicyDecision decision) => decision.Rules.FirstOrDefault(r => r.Id == RuleHit.ReviewedPreviewRuleId);
}
