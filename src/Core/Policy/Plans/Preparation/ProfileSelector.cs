using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Plans.Preparation;

/// <summary>The rule that selects the profile of a run in an environment.</summary>
public static class ProfileSelector
{
    private const string IdPrefix = "rb-";

    /// <summary>Returns the profile for a run whose requester named none.</summary>
    /// <param name="allowsStandardProfile">
    /// False for a prod-only runbook that was saved with <c>prod-critical</c> as its default, which a later policy must not weaken.
    /// </param>
    public static EnvironmentProfile Select(Runbook runbook, TargetEnvironment environment, PolicyData policy, bool allowsStandardProfile)
    {
        var isCriticalByDefault = IsProdOnly(runbook) && !(policy.Settings.IsCriticalProfileExplicit && allowsStandardProfile);
        return environment == TargetEnvironment.Prod && isCriticalByDefault
            ? EnvironmentProfile.ProdCritical
            : RaiseIfNamed(EnvironmentProfileCatalog.GetAdHocProfile(environment), runbook, policy);
    }

    /// <summary>Replaces <c>prod-standard</c> if the runbook or the policy names <c>prod-critical</c>, so that no requester can avoid it.</summary>
    public static EnvironmentProfile RaiseIfNamed(EnvironmentProfile profile, Runbook runbook, PolicyData policy) =>
        profile == EnvironmentProfile.ProdStandard && (runbook.NamesCriticalProfile || IsNamedByPolicy(runbook, policy))
            ? EnvironmentProfile.ProdCritical
            : profile;

    public static bool IsProdOnly(Runbook runbook) => runbook.Environments is [TargetEnvironment.Prod];

    private static bool IsNamedByPolicy(Runbook runbook, PolicyData policy) => runbook.Uses.Select(use => use.RunbookId).Append(runbook.RunbookId)
        // Ad hoc commands have an ID without the prefix, and are not runbooks.
        .Where(id => id.StartsWith(IdPrefix, StringComparison.Ordinal))
        .Any(id => policy.CriticalRunbooks.Any(pattern => Matches(pattern, id) || Matches(IdPrefix + pattern, id)));

    private static bool Matches(string pattern, string id) =>
        pattern.EndsWith('*') ? id.StartsWith(pattern[..^1], StringComparison.Ordinal) : id == pattern;
}
