using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Policy.Workers;

/// <summary>Keeps runs under the <c>team</c> preset away from workers whose operators have not agreed to it.</summary>
public static class WorkerPresetRules
{
    /// <summary>The capability of a worker that accepts the <c>team</c> preset.</summary>
    public const string Capability = "preset-team";

    /// <summary>What is wrong with a worker that lacks <see cref="Capability"/>, and the fix. The text follows the worker's name.</summary>
    public const string Problem = "does not accept the team preset; restart it with `--policy team` (CAVRA_WORKER__POLICY=team)";

    private const string LoosestTeamPolicy = "preset: team\nsettings: {root_logins: ordinary}\n";

    private static readonly Lazy<PolicyData> TeamPolicy = new(() => PolicyData.Load(LoosestTeamPolicy, out _)!);

    /// <summary>Returns whether the policy has any of the approval settings of <c>team</c>, whichever preset it names.</summary>
    public static bool IsConsentRequired(PolicyData policy) =>
        policy.Settings with { ShouldGenerateTickets = false, IsCriticalProfileExplicit = false, ProtectsRootLogins = false, FollowsAuthors = false }
            != PolicySettings.Strict;

    /// <summary>Returns the capabilities that a run needs because of the preset, which changes no approvals in dev and prod-critical.</summary>
    public static ImmutableArray<string> GetRequiredCapabilities(PolicyData policy, EnvironmentProfile profile) =>
        PolicyPresetCatalog.Profiles.Contains(profile) && IsConsentRequired(policy) ? [Capability] : [];

    /// <summary>Returns why the policy excludes the worker from runs that it could otherwise take, or null.</summary>
    public static string? FindProblem(WorkerView worker, PolicyData policy) =>
        IsConsentRequired(policy) && !worker.Capabilities.Contains(Capability) && worker.Environments.Any(e => e != TargetEnvironment.Dev)
            ? $"Worker {worker.WorkerId} {Problem}."
            : null;

    /// <summary>Returns whether a worker enforces the active policy because it accepts the preset and the policy only tightens that.</summary>
    /// <param name="label">The worker's <see cref="WorkerPolicyLabel"/>.</param>
    public static bool FollowsPreset(string? label, ImmutableArray<string> capabilities, PolicyData active) =>
        label == WorkerPolicyLabel.Default && active.OnlyTightensPreset && capabilities.Contains(Capability);

    /// <summary>Returns whether a worker's own policy file gets the whole preset, as the same file does on the server.</summary>
    /// <param name="label">The worker's <see cref="WorkerPolicyLabel"/>.</param>
    public static bool UsesWholePreset(string? label, PolicyData active, bool isNewInstallation) =>
        WorkerPolicyLabel.IsForFile(label) && (isNewInstallation || (label == WorkerPolicyLabel.ForFile(active) && active.WithheldSettings.IsEmpty));

    /// <summary>Returns the policy that a worker without a policy file applies to a run that it has accepted.</summary>
    public static PolicyData GetShippedPolicy(WorkerRequirements requirements) =>
        requirements.Capabilities.Contains(Capability) ? TeamPolicy.Value : PolicyData.Default;
}
