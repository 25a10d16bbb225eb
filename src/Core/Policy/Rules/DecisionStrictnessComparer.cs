using Cavra.Actors.Policy.Databases;
using Cavra.Actors.Policy.Folders;
using Cavra.Actors.Policy.Kubernetes;
using Cavra.Actors.Policy.SensitiveReads;
using Cavra.Actors.Policy.Targets;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Rules;

/// <summary>
/// Compares policy decisions by strictness. A later decision, from a newer policy or another engine, may only tighten an earlier one.
/// </summary>
public static class DecisionStrictnessComparer
{
    /// <summary>Returns the strictness of a decision: 0 for allow, 1 for one approval, 2 for two approvals and 3 for deny.</summary>
    public static int GetStrictnessLevel(PolicyDecision decision) =>
        decision.Verdict == Verdict.Deny ? 3 : decision.TwoKey ? 2 : decision.Verdict == Verdict.RequireApproval ? 1 : 0;

    /// <summary>Returns whether a re-evaluated decision is stricter than the one that the step was approved under.</summary>
    /// <param name="mode">
    /// The approval mode. With <c>final_only</c>, approval comes after the steps, so a planned approval has not been given yet. Critical
    /// steps and steps that run as another user are still approved in advance.
    /// </param>
    public static bool IsStricterThanApproved(PolicyDecision newDecision, PlannedStep step, ValidationMode? mode)
    {
        var planned = step.Decision;
        var isApprovedLater = mode == ValidationMode.FinalOnly && !step.Critical && planned is { Verdict: Verdict.RequireApproval, TwoKey: false }
            && !RunsAsAnotherUser(step) && !IsUnknownOrSensitive(planned) && !RootLoginRule.IsReasonOf(planned);
        var approvedLevel = isApprovedLater ? 0 : GetStrictnessLevel(planned);
        return GetStrictnessLevel(newDecision) > approvedLevel;
    }

    /// <summary>
    /// Returns whether a decision is about an unknown program or a read of sensitive data. Such a command must be approved before it runs,
    /// in every approval mode and also as a rollback.
    /// </summary>
    internal static bool IsUnknownOrSensitive(PolicyDecision decision) => decision.Rules.Any(IsUnknownOrSensitive);

    internal static bool IsUnknownOrSensitive(RuleHit rule) =>
        rule.Id is UnknownProgramRule.RuleId or SensitiveReadRule.CredentialRuleId or SensitiveReadRule.DatabaseRuleId
            or RowPreviewRule.FunctionRuleId or FileCopyRule.DownloadRuleId or KubeApprovalRules.SecretRuleId
            or TargetCommandRules.ReadRuleId or TargetCommandRules.ChangeRuleId or FolderScriptRule.RuleId;

    /// <summary>
    /// Returns whether a step or its rollback runs as a user other than the login user of its hosts. Such a step must be approved before it
    /// runs.
    /// </summary>
    public static bool RunsAsAnotherUser(PlannedStep step) =>
        PolicyQuestion.ForStep(step, EnvironmentProfile.DevFlex).RunsAsAnotherUser
        || PolicyQuestion.ForRollback(step, EnvironmentProfile.DevFlex)?.RunsAsAnotherUser == true;

    /// <summary>
    /// Merges two decisions on one command. The result has the stricter verdict, the restricting rules of both with the deciding rule
    /// first, and both revisions.
    /// </summary>
    public static PolicyDecision MergeDecisions(PolicyDecision builtIn, PolicyDecision external)
    {
        var (stricter, weaker) = GetStrictnessLevel(external) > GetStrictnessLevel(builtIn) ? (external, builtIn) : (builtIn, external);
        return stricter with
        {
            Rules = weaker.Verdict == Verdict.Allow ? stricter.Rules : [.. stricter.Rules, .. weaker.Rules.Where(r => !stricter.Rules.Contains(r))],
            Revision = builtIn.Revision + "+" + external.Revision,
        };
    }
}
