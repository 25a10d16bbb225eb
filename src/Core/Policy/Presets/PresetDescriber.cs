using Cavra.Actors.Policy.Rules;

namespace Cavra.Actors.Policy.Presets;

/// <summary>Describes the presets for the admins who choose between them.</summary>
public static class PresetDescriber
{
    /// <summary>Returns the policy's preset, or null for a stand-alone policy. The default policy is <c>strict</c>.</summary>
    public static string? GetPreset(PolicyData policy) =>
        policy.Preset ?? (policy.Revision == PolicyData.Default.Revision ? PolicyPresetCatalog.Strict : null);

    /// <summary>Describes a change for its reviewers. A diff does not show the settings that the preset supplies.</summary>
    public static ImmutableArray<string> DescribeChange(PolicyData before, PolicyData after)
    {
        List<string> effects = [];
        if (after.Preset is { } preset && preset != before.Preset)
            effects.AddRange([.. Describe(preset), .. PresetSwitcher.DescribeOtherEffects(before, after)]);
        if (PolicySettingCatalog.ListLooser(before.Settings, after.Settings) is [_, ..] looser)
            effects.Add($"These settings become looser: {string.Join(", ", looser.Select(s => $"{s.Name}: {s.Value}"))}.");
        return [.. effects];
    }

    /// <summary>Describes a preset, one sentence for each subject.</summary>
    public static ImmutableArray<string> Describe(string preset) => preset == PolicyPresetCatalog.Team
        ?
        [
            "Proven reads and previews need no approval.",
            "Reading databases, credential files or as root or another user needs one.",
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
