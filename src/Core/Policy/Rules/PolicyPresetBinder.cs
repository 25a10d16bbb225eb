using System.Collections.Frozen;
using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Policy.Rules;

/// <summary>Combines a policy file that names a preset with the shipped policy and the preset's settings.</summary>
internal static class PolicyPresetBinder
{
    /// <summary>The ID of the rule that requires two approvals for code that cannot be analyzed.</summary>
    public const string UnanalyzableRule = "opaque.two-approvals";

    /// <summary>The reason of <see cref="UnanalyzableRule"/>, to which the cause is appended.</summary>
    public const string UnanalyzableReason = "Code that cannot be analyzed needs two approvals";

    private const string ShippedUnanalyzableRule = "opaque.allow-list";

    // Any other field counts as loosening, so that a field of a later release is never accepted by accident.
    private static readonly string[] TighteningFields =
        ["version", "preset", "settings", "credential_files", "denied_hosts", "rules", "requirements", "blast_radius", "critical_runbooks", "access"];

    /// <summary>Returns the complete policy. A file without a preset is returned unchanged.</summary>
    /// <param name="own">The entries of the file itself.</param>
    /// <param name="isStored">Whether the file is from release 1.3.0 or earlier.</param>
    public static PolicyData ApplyPreset(PolicyData own, RawMap root, RunbookProblemCollector problems, string source, bool isStored)
    {
        var file = new RawMapReader(root);
        if (file.GetString("preset") is not { } name)
        {
            foreach (var field in root.Fields.Where(f => f.Name is "settings" or "credential_files"))
                problems.Add(field.Mark, field.Name, $"The field {field.Name} requires a preset. Add `preset: team` or `preset: strict`.");
            return own;
        }

        var (shipped, preset) = (PolicyData.Default, PolicyPresetCatalog.Get(name));
        var wholeSettings = PolicySettingCatalog.ApplyOverrides(preset.Settings, file);
        var settings = isStored ? PolicySettingCatalog.ApplyOverrides(preset.StoredSettings, file) : wholeSettings;
        var thresholds = MergeThresholds(own.BlastThresholds, shipped.BlastThresholds!);
        var presetLine = root["preset"]!.Mark.Line;
        return new PolicyData(own.Revision)
        {
            Preset = name,
            PresetLine = presetLine,
            PresetDigest = PolicyPresetCatalog.ComputeDigest(preset, file, settings),
            Settings = settings,
            WithheldSettings = PolicySettingCatalog.ListLooser(settings, wholeSettings),
            OnlyTightensPreset = root.Fields.All(f => TighteningFields.Contains(f.Name))
                && PolicySettingCatalog.IsAtLeastAsStrict(settings, preset.LoosestSettings)
                && IsAtLeastAsStrict(thresholds, shipped.BlastThresholds!),
            Source = source,
            Text = own.Text,
            AllowListLine = file.HasField("allow") ? own.AllowListLine : presetLine,
            CredentialFiles = [.. preset.CredentialFiles, .. file.GetStringList("credential_files")],
            TrustedFolders = [.. shipped.TrustedFolders, .. own.TrustedFolders],
            ShellBuiltins = shipped.ShellBuiltins.Concat(own.ShellBuiltins).ToFrozenSet(StringComparer.Ordinal),
            DeniedHosts = shipped.DeniedHosts.Concat(own.DeniedHosts).ToFrozenSet(StringComparer.OrdinalIgnoreCase),
            // The file's entries come first, so that messages point to a line that its author can edit.
            AllowList = [.. own.AllowList, .. shipped.AllowList.Select(entry => entry with { IsFromPreset = true })],
            Tools = [.. own.Tools, .. shipped.Tools],
            // An ID that is in both lists is not an error, because a later release may ship an ID that a stored policy already uses.
            Rules = [.. own.Rules, .. shipped.Rules.SelectMany(rule => AdaptRule(rule with { IsFromPreset = true }, settings))],
            Requirements = own.Requirements,
            Emergencies = own.Emergencies,
            AccessRules = own.AccessRules,
            Warnings = own.Warnings,
            CriticalRunbooks = own.CriticalRunbooks,
            ReadAutoApprovalProfiles = own.ReadAutoApprovalProfiles,
            BlastThresholds = thresholds,
        };
    }

    /// <summary>The denial of code that cannot be analyzed upholds the allow list, which does not apply within a stored script.</summary>
    public static CommandRule AdaptToStoredScripts(CommandRule rule) =>
        rule.Id == ShippedUnanalyzableRule ? rule with { Id = UnanalyzableRule, Effect = RuleEffect.TwoKeys, Reason = UnanalyzableReason } : rule;

    private static IEnumerable<CommandRule> AdaptRule(CommandRule rule, PolicySettings settings) =>
        rule.Id != ShippedUnanalyzableRule || !settings.CanApproveUnanalyzableCode ? [rule] :
        [
            rule with { Profiles = [.. rule.Profiles.Except(PolicyPresetCatalog.Profiles)] },
            rule with { Id = UnanalyzableRule, Effect = RuleEffect.TwoKeys, Reason = UnanalyzableReason, Profiles = PolicyPresetCatalog.Profiles },
        ];

    private static BlastRadiusThresholds MergeThresholds(BlastRadiusThresholds? own, BlastRadiusThresholds shipped) => own is null ? shipped
        : own with { Profiles = own.Profiles.IsEmpty ? shipped.Profiles : own.Profiles, Commands = [.. shipped.Commands, .. own.Commands] };

    private static bool IsAtLeastAsStrict(BlastRadiusThresholds thresholds, BlastRadiusThresholds other) =>
        thresholds.Medium <= other.Medium && thresholds.High <= other.High && other.Profiles.All(thresholds.Profiles.Contains);
}
