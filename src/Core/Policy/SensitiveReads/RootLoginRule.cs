using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.SensitiveReads;

/// <summary>Treats a read through a root login like one through sudo, under <c>root_logins: privileged</c>.</summary>
internal static class RootLoginRule
{
    public const string RuleId = "privilege.root-login";

    public static bool HasRootLogin(PlannedStep step) => step.AllHosts.Any(host => host.User == "root");

    public static bool AppliesTo(PlannedStep step, EnvironmentProfile profile, PolicyData data) =>
        data.GetApprovalSettings(profile).ProtectsRootLogins && HasRootLogin(step);

    public static bool IsReasonOf(PolicyDecision decision) => decision.Rules.Any(rule => rule.Id == RuleId);

    public static RuleHit? FindHit(PolicyQuestion question, PolicyData data)
    {
        if (!question.HasRootLogin || data.GetApprovalSettings(question.Profile) is not { ProtectsRootLogins: true } settings)
            return null;
        // The connection test reveals nothing.
        if ((question.IsDryRun && settings.CanPreviewWithPrivileges) || question.Command is { Shell: false, Argv: ["id" or "pwd"] })
            return null;
        return ReadOnlyStepAnalyzer.IsReadOnly(question, data) ? new(RuleId, "The host's login user is root, so a read needs approval.") : null;
    }
}
