using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Presets;

/// <summary>A policy after a switch to a preset.</summary>
/// <param name="Policy">The new policy, or null if <paramref name="Problem"/> is set.</param>
/// <param name="Problem">Why the policy cannot be switched, and the fix.</param>
/// <param name="Warnings">Other effects of the switch.</param>
public sealed record PresetSwitch(PolicyData? Policy, string? Problem, ImmutableArray<string> Warnings);

/// <summary>Rewrites a policy so that it builds on a given preset and keeps everything that its authors added.</summary>
public static class PresetSwitcher
{
    private const int MaxListedNames = 12;

    private static readonly RawMap Shipped = PolicyYamlWriter.Read(PolicyData.Default.Text);

    // The previous default policy has this entry in place of the one for all reads.
    private static readonly RawMap ReplacedEntry = PolicyYamlWriter.Read(
        "{programs: [curl, kubectl, oc, helm, docker, podman, git, mysql, mariadb, sqlite3, redis-cli, ping], reads: true, "
        + "profiles: [staging-standard, prod-standard]}");

    /// <summary>Returns the text of a policy that consists of a preset.</summary>
    public static string FormatPolicy(string preset) => $"preset: {preset}\n";

    public static PresetSwitch Switch(PolicyData active, string preset)
    {
        var advice = $"Write a file with `preset: {preset}` and your own rules, and submit it with `cavra policy propose FILE --reason TEXT`.";
        if (active.DenyAllReason is not null) return new(null, $"Cavra cannot read the active policy. {advice}", []);
        var text = active.Preset is not null ? ReplacePreset(active, preset) : FormatPolicy(preset) + FormatAdditions(active.Text);
        if (preset != PolicyPresetCatalog.Team && PolicyData.LoadAllowingWarnings(text, out _) is { } renamed)
            text = WrittenSettingsEditor.RemoveWritten(renamed);
        return PolicyData.LoadAllowingWarnings(text, out var problems) is { } switched && switched.Preset == preset
            ? new(switched, null, DescribeOtherEffects(active, switched))
            : new(null, $"Cavra cannot convert the active policy. {string.Concat(problems.Take(1).Select(p => p.Message + " "))}{advice}", []);
    }

    /// <summary>Describes what a policy with a preset changes that the preset's description does not cover.</summary>
    public static ImmutableArray<string> DescribeOtherEffects(PolicyData before, PolicyData after)
    {
        var preset = PolicyPresetCatalog.Get(after.Preset!);
        var presetSettings = PolicySettingCatalog.ListValues(preset.Settings)
            .Union(PolicySettingCatalog.ListValues(preset.Settings with { ProtectsRootLogins = true }));
        var overrides = PolicySettingCatalog.ListValues(after.Settings).Except(presetSettings).Select(s => $"{s.Name}: {s.Value}");
        if (after.Preset == PolicyPresetCatalog.Strict && !after.ReadAutoApprovalProfiles.IsEmpty)
            overrides = overrides.Append("reading_asks_nobody");
        string?[] effects =
        [
            FormatNames("The policy's own settings still override the preset", overrides),
            FormatNames("These rules and requirements are removed", GetRestrictionIds(before).Except(GetRestrictionIds(after))),
            .. PresetDescriber.GetPreset(before) is null && before.DenyAllReason is null ? DescribeConversion(before) : [],
        ];
        return [.. effects.OfType<string>()];
    }

    private static IEnumerable<string> GetRestrictionIds(PolicyData policy) =>
        policy.Rules.Where(rule => !rule.IsFromPreset).Select(rule => rule.Id).Concat(policy.Requirements.Select(r => r.RuleId))
            .Except(PolicyData.Default.Rules.Select(rule => rule.Id));

    /// <summary>A preset includes the whole default policy, so whatever a stand-alone policy left out of it comes back.</summary>
    private static string?[] DescribeConversion(PolicyData before)
    {
        var own = PolicyYamlWriter.Read(before.Text);
        IEnumerable<RawNode> GetMissing(string section) => Subtract(Shipped, own, section);
        static IEnumerable<string> GetWords(IEnumerable<RawNode> nodes) => nodes.OfType<RawScalar>().Select(word => word.Text);
        var entries = GetMissing("allow").OfType<RawMap>().ToList();
        return
        [
            "Your stand-alone policy becomes additions to the preset. Entries that equal the default ones, and all comments, are left out.",
            FormatNames(
                $"Default allow-list entries that your policy lacks or narrows also apply ({entries.Count} in all)",
                GetWords(entries.SelectMany(entry => PolicyYamlWriter.GetItems(entry, "programs"))).Select(p => p == "*" ? "all known reads" : p)),
            FormatNames("These default folders and builtins are also trusted", GetWords(GetMissing("trusted_folders").Concat(GetMissing("shell_builtins")))),
            FormatNames(
                "Default rules that your policy lacks or changes also apply", GetMissing("rules").OfType<RawMap>().Select(rule => rule.GetText("id")!)),
            own["blast_radius"] is null ? "The default blast radius thresholds also apply." : null,
        ];
    }

    private static string? FormatNames(string subject, IEnumerable<string> names) => names.Distinct().ToList() switch
    {
        [] => null,
        { Count: > MaxListedNames } all => $"{subject}: {string.Join(", ", all.Take(MaxListedNames))} and {all.Count - MaxListedNames} more.",
        var all => $"{subject}: {string.Join(", ", all)}.",
    };

    // Replaces only the name, so that comments stay and the diff has one line.
    private static string ReplacePreset(PolicyData active, string preset)
    {
        var mark = PolicyYamlWriter.Read(active.Text)["preset"]!.Mark;
        var offset = active.Text.Split('\n').Take(mark.Line - 1).Sum(line => line.Length + 1) + mark.Column - 1;
        var start = active.Text.IndexOf(active.Preset!, Math.Min(offset, active.Text.Length), StringComparison.Ordinal);
        return start < 0 ? active.Text : active.Text[..start] + preset + active.Text[(start + active.Preset!.Length)..];
    }

    private static string FormatAdditions(string standaloneText)
    {
        var own = PolicyYamlWriter.Read(standaloneText);
        return string.Concat(own.Fields.Select(field => field.Value switch
        {
            RawList list => PolicyYamlWriter.FormatSection(
                field.Name, list with { Items = [.. Subtract(own, Shipped, field.Name).Where(item => !IsPreviousDefault(item))] }),
            var value when Shipped[field.Name] is { } shipped && AreEqual(value, shipped) => "",
            RawMap thresholds when field.Name == "blast_radius" => PolicyYamlWriter.FormatSection(field.Name, ConvertThresholds(thresholds)),
            var value => PolicyYamlWriter.FormatSection(field.Name, value),
        }));
    }

    /// <summary>Returns whether an item is an unchanged copy from the previous default policy, and therefore not an addition.</summary>
    private static bool IsPreviousDefault(RawNode item) => AreEqual(item, ReplacedEntry)
        || PolicyYamlWriter.GetItems(Shipped, "rules").OfType<RawMap>()
            .Any(rule => AreEqual(item, rule with { Fields = [.. rule.Fields.Where(field => field.Name != "except_reads")] }));

    // Without `profiles`, the thresholds of a stand-alone policy apply to all profiles, but those of an addition only to the default ones.
    private static RawMap ConvertThresholds(RawMap thresholds)
    {
        var commands = new RawList(1, [.. Subtract(thresholds, (RawMap)Shipped["blast_radius"]!, "commands")]);
        var profiles = thresholds["profiles"]
            ?? PolicyYamlWriter.CreateList(Enum.GetValues<EnvironmentProfile>().Select(p => EnvironmentProfileCatalog.GetRules(p).Name));
        return PolicyYamlWriter.WithField(PolicyYamlWriter.WithField(thresholds, "profiles", profiles), "commands", commands);
    }

    private static bool AreEqual(RawNode first, RawNode second) =>
        PolicyYamlWriter.FormatCanonical(first) == PolicyYamlWriter.FormatCanonical(second);

    /// <summary>Returns the items of a section that the other policy does not have in identical form.</summary>
    private static IEnumerable<RawNode> Subtract(RawMap policy, RawMap other, string section) =>
        PolicyYamlWriter.GetItems(policy, section)
            .ExceptBy(PolicyYamlWriter.GetItems(other, section).Select(PolicyYamlWriter.FormatCanonical), PolicyYamlWriter.FormatCanonical);
}
