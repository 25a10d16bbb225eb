using Cavra.Actors.Policy.Rules;

namespace Cavra.Actors.Policy.Presets;

/// <summary>Describes the presets for the admins who choose between them.</summary>
public static class PresetDescriber
{
    /// <summary>Returns the policy's preset, or null for a stand-alone policy. The default policy is <c>strict</c>.</summary>
    public static string? GetPreset(PolicyData policy) =>
        policy.Preset ?? (policy.Revision == PolicyData.Default.Revision ? PolicyPresetCatalog.Strict : null);

    /// <summary>Describes a preset, one sentence for each subject.</summary>
    public static ImmutableArray<string> Describe(string preset) => preset == PolicyPresetCatalog.Team
        ?
        [
            "Proven reads and previews need no approval.",
            "Reading databases, credential files or as another user needs one.",
            "One approval covers a whole run.",
            "A program that is not on the allow-list needs approval.",
            "A command without a rollback is shown as irreversible.",
            "The prod-critical profile stays strict.",
        ]
        :
        [
            "Every step in prod needs approval, including reads.",
            "By default, each step in prod is approved separately.",
            "A program that is not on the allow-list is denied.",
            "A change in prod without a rollback needs two approvers.",
        ];
}
