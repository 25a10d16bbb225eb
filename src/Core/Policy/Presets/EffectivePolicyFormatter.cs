using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Policy.Presets;

/// <summary>Spells out a policy that builds on a preset: its own entries, followed by those that the preset supplies.</summary>
public static class EffectivePolicyFormatter
{
    private const string Header = "# The effective policy, for reading only. To change it, edit the output of `cavra policy show`.\n";

    /// <summary>Returns the complete policy in YAML. A stand-alone policy is complete already.</summary>
    public static string Format(PolicyData policy)
    {
        if (policy.Preset is null) return policy.Text;
        var own = PolicyYamlWriter.Read(policy.Text);
        var shipped = PolicyYamlWriter.Read(PolicyData.Default.Text);
        RawList Merge(string section) => new(1, [.. PolicyYamlWriter.GetItems(own, section), .. PolicyYamlWriter.GetItems(shipped, section)]);
        var settings = PolicySettingCatalog.ListValues(policy.Settings).Select(s => new RawField(1, s.Name, new RawScalar(1, s.Value)));
        (string Name, RawNode Value)[] sections =
        [
            ("settings", new RawMap(1, [.. settings])),
            ("credential_files", PolicyYamlWriter.CreateList(policy.Settings.ShouldAutoApproveReads ? policy.CredentialFiles : [])),
            ("trusted_folders", Merge("trusted_folders")),
            ("shell_builtins", Merge("shell_builtins")),
            ("denied_hosts", Merge("denied_hosts")),
            ("reading_asks_nobody", Merge("reading_asks_nobody")),
            ("blast_radius", MergeThresholds(own["blast_radius"] as RawMap, (RawMap)shipped["blast_radius"]!)),
            ("tools", Merge("tools")),
            ("allow", Merge("allow")),
            ("rules", new RawList(1, [.. PolicyYamlWriter.GetItems(own, "rules"), .. GetPresetRules(policy, shipped)])),
            ("requirements", Merge("requirements")),
            ("emergencies", Merge("emergencies")),
            ("access", Merge("access")),
        ];
        return Header + PresetSwitcher.FormatPolicy(policy.Preset)
            + string.Concat(sections.Select(section => PolicyYamlWriter.FormatSection(section.Name, section.Value)));
    }

    private static RawMap MergeThresholds(RawMap? own, RawMap shipped)
    {
        if (own is null) return shipped;
        var commands = new RawList(1, [.. PolicyYamlWriter.GetItems(shipped, "commands"), .. PolicyYamlWriter.GetItems(own, "commands")]);
        return PolicyYamlWriter.WithField(PolicyYamlWriter.WithField(own, "profiles", own["profiles"] ?? shipped["profiles"]!), "commands", commands);
    }

    // The settings can change a shipped rule's ID, effect, reason and profiles, but not its conditions.
    private static IEnumerable<RawNode> GetPresetRules(PolicyData policy, RawMap shipped)
    {
        var entries = PolicyYamlWriter.GetItems(shipped, "rules").OfType<RawMap>().ToDictionary(entry => entry.Line);
        foreach (var rule in policy.Rules.Where(rule => rule.IsFromPreset))
        {
            var effect = rule.Effect switch { RuleEffect.Deny => "deny", RuleEffect.TwoKeys => "two_keys", _ => "approval" };
            var entry = entries[rule.Line];
            foreach (var (name, value) in new[] { ("id", rule.Id), ("effect", effect), ("reason", rule.Reason) })
                entry = PolicyYamlWriter.WithField(entry, name, new RawScalar(1, value));
            var profiles = PolicyYamlWriter.CreateList(rule.Profiles.Select(profile => EnvironmentProfileCatalog.GetRules(profile).Name));
            yield return rule.Profiles.IsEmpty ? entry : PolicyYamlWriter.WithField(entry, "profiles", profiles);
        }
    }
}
