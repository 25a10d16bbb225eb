using Cavra.Actors.Access;
using Cavra.Actors.Digests;
using Cavra.Actors.Policy.Presets;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Policy.Teams;

/// <summary>Adds an access entry to a policy's text, or removes one, and keeps all other lines and comments.</summary>
public static class AccessListEditor
{
    private const string Section = AccessRuleReader.Section;

    private const string LayoutProblem =
        "Cavra cannot edit the layout of this policy. Edit the output of `cavra policy show`, and submit it with `cavra policy propose`.";

    /// <summary>Returns an unused ID that is derived from the group's name.</summary>
    public static string CreateId(PolicyData policy, string group)
    {
        var stem = string.Concat(group.ToLowerInvariant().Take(56).Select(c => char.IsAsciiLetterOrDigit(c) ? c : '-')).Trim('-');
        if (stem.Length == 0) stem = "team";
        return Enumerable.Range(2, policy.AccessRules.Length).Select(number => $"{stem}-{number}").Prepend(stem)
            .First(id => policy.AccessRules.All(rule => rule.Entry.Id != id));
    }

    public static (PolicyData? Policy, string? Problem) Add(PolicyData policy, AccessEntry entry)
    {
        if (policy.DenyAllReason is not null) return (null, LayoutProblem);
        // The strict preset equals the built-in policy, and keeps following it through upgrades.
        var text = policy.Revision == PolicyData.Default.Revision ? PresetSwitcher.FormatPolicy(PolicyPresetCatalog.Strict) : policy.ExplicitText;
        var root = PolicyYamlWriter.Read(text);
        var lines = text.TrimEnd('\n').Split('\n').ToList();
        var added = PolicyYamlWriter.FormatSection(Section, new RawList(1, [ToYaml(entry)])).TrimEnd('\n').Split('\n');
        if (PolicyYamlWriter.GetItems(root, Section) is [.., var last])
        {
            var indent = string.Concat(lines[last.Line - 1].TakeWhile(c => c == ' '));
            lines.Insert(FindEnd(root, lines, last), indent + added[1].TrimStart());
        }
        else
        {
            RemoveHeading(root, lines);
            lines.AddRange(added);
        }

        return Load(root, lines, policy.AccessRules.Length + 1);
    }

    /// <summary>Removes an entry that the policy has.</summary>
    public static (PolicyData? Policy, string? Problem) Remove(PolicyData policy, string id)
    {
        if (policy.DenyAllReason is not null) return (null, LayoutProblem);
        var root = PolicyYamlWriter.Read(policy.ExplicitText);
        var lines = policy.ExplicitText.TrimEnd('\n').Split('\n').ToList();
        var item = PolicyYamlWriter.GetItems(root, Section).OfType<RawMap>().First(map => map.GetText("id") == id);
        if (!lines[item.Line - 1].TrimStart().StartsWith('-')) return (null, LayoutProblem);
        lines.RemoveRange(item.Line - 1, FindEnd(root, lines, item) - item.Line + 1);
        if (policy.AccessRules.Length == 1) RemoveHeading(root, lines);
        return Load(root, lines, policy.AccessRules.Length - 1);
    }

    /// <summary>Repeats a change on a newer policy, if it only added one entry. Otherwise returns null.</summary>
    public static PolicyData? Rebase(PolicyData former, PolicyData proposed, PolicyData current)
    {
        if (proposed.AccessRules is not [.., { Entry: var added }]) return null;
        // A proposal does not record whether the text that it replaces had the whole preset.
        PolicyData[] readings = [former, PolicyData.LoadStored(former.Text, out _)!];
        return readings.Any(reading => Add(reading, added).Policy?.Revision == proposed.Revision) ? Add(current, added).Policy : null;
    }

    internal static string ComputeRevisionWithoutList(PolicyData policy)
    {
        using var digest = new DigestWriter("cavra.policy-without-access.v1");
        digest.WriteString(FormatOtherSections(PolicyYamlWriter.Read(policy.Text)));
        return digest.WriteString(policy.PresetDigest).ComputeDigest();
    }

    private static void RemoveHeading(RawMap root, List<string> lines)
    {
        if (root.Fields.FirstOrDefault(field => field.Name == Section) is { } heading) lines.RemoveAt(heading.Line - 1);
    }

    // Returns the number of the item's last line. Comments after it belong to whatever follows.
    private static int FindEnd(RawMap root, List<string> lines, RawNode item)
    {
        var starts = root.Fields.Select(field => field.Line).Concat(PolicyYamlWriter.GetItems(root, Section).Select(other => other.Line));
        var end = starts.Where(line => line > item.Line).DefaultIfEmpty(lines.Count + 1).Min() - 1;
        while (lines[end - 1].Trim() is "" or ['#', ..]) end--;
        return end;
    }

    private static RawMap ToYaml(AccessEntry entry)
    {
        List<RawField> fields = [new(1, "id", new RawScalar(1, entry.Id)), new(1, "group", new RawScalar(1, entry.Group))];
        if (entry.Targets is { } targets) fields.Add(new(1, "targets", new RawScalar(1, targets)));
        if (!entry.Runbooks.IsEmpty) fields.Add(new(1, "runbooks", PolicyYamlWriter.CreateList(entry.Runbooks)));
        fields.Add(new(1, "can", PolicyYamlWriter.CreateList(entry.Can.Select(permission => permission.ToWireName()))));
        return new(1, fields);
    }

    private static (PolicyData? Policy, string? Problem) Load(RawMap before, List<string> lines, int expectedCount)
    {
        var text = string.Join('\n', lines) + "\n";
        if (PolicyData.LoadAllowingWarnings(text, out var problems) is not { } edited)
            return (null, problems[0].Path.StartsWith(Section, StringComparison.Ordinal) ? problems[0].Message : LayoutProblem);
        var isExact = edited.AccessRules.Length == expectedCount && FormatOtherSections(before) == FormatOtherSections(PolicyYamlWriter.Read(text));
        return isExact ? (edited, null) : (null, LayoutProblem);
    }

    private static string FormatOtherSections(RawMap root) =>
        PolicyYamlWriter.FormatCanonical(root with { Fields = [.. root.Fields.Where(field => field.Name != Section)] });
}
