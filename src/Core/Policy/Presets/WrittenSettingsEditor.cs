using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Policy.Presets;

/// <summary>Adds settings to a policy's text, or removes them, and keeps its layout and comments.</summary>
public static class WrittenSettingsEditor
{
    private const string Section = "settings";

    /// <summary>Returns the text with the policy's own values of its withheld settings.</summary>
    internal static string WriteWithheld(PolicyData policy)
    {
        var added = PolicySettingCatalog.ListValues(policy.Settings)
            .Where(setting => policy.WithheldSettings.Any(withheld => withheld.Name == setting.Name))
            .Select(setting => new RawField(1, setting.Name, new RawScalar(1, setting.Value))).ToList();
        return added.Count == 0 ? policy.Text : Edit(policy, PolicyYamlWriter.Read(policy.Text), added, []);
    }

    /// <summary>Returns the text without the <see cref="WrittenPresetSettings"/>.</summary>
    internal static string RemoveWritten(PolicyData policy)
    {
        var root = PolicyYamlWriter.Read(policy.Text);
        return Edit(policy, root, [], [.. GetSettings(root).Where(IsWritten)]);
    }

    private static string Edit(PolicyData policy, RawMap root, List<RawField> added, List<RawField> removed)
    {
        if (added.Count + removed.Count == 0)
            return policy.Text;

        var settings = new RawMap(1, [.. added, .. GetSettings(root).Except(removed)]);
        var expected = settings.Fields.Count > 0
            ? PolicyYamlWriter.WithField(root, Section, settings)
            : root with { Fields = [.. root.Fields.Where(field => field.Name != Section)] };
        var edited = EditLines(policy.Text, root, settings, added, removed);
        if (HasContent(edited, expected))
            return edited;
        // Only an unusual layout, such as JSON, is written anew.
        return string.Concat(expected.Fields.Select(field => PolicyYamlWriter.FormatSection(field.Name, field.Value)));
    }

    private static string EditLines(string text, RawMap root, RawMap settings, List<RawField> added, List<RawField> removed)
    {
        var newline = text.Contains("\r\n", StringComparison.Ordinal) ? "\r\n" : "\n";
        var lines = text.TrimEnd('\r', '\n').Split(["\r\n", "\n", "\r"], StringSplitOptions.None).ToList();
        var heading = root.Fields.FirstOrDefault(field => field.Name == Section);
        if (heading is null)
        {
            lines.InsertRange(root["preset"]!.Line, [Section + ":", .. FormatFields(added, 2)]);
        }
        else if (GetSettings(root) is [var first, ..] && first.Line > heading.Line)
        {
            lines = [.. lines.Where((_, index) => !removed.Exists(field => field.Line == index + 1))];
            lines.InsertRange(heading.Line, FormatFields(added, first.Mark.Column - 1));
        }
        else
        {
            var comment = lines[heading.Line - 1].Split('}', 2).ElementAtOrDefault(1);
            lines[heading.Line - 1] = $"{Section}: {PolicyYamlWriter.Format(settings)}{comment}";
        }

        if (settings.Fields.Count == 0)
            lines.RemoveAt(heading!.Line - 1);
        return string.Join(newline, lines) + newline;
    }

    private static bool HasContent(string text, RawMap expected) => PolicyData.LoadAllowingWarnings(text, out _) is not null
        && PolicyYamlWriter.FormatCanonical(PolicyYamlWriter.Read(text)) == PolicyYamlWriter.FormatCanonical(expected);

    private static IEnumerable<string> FormatFields(List<RawField> fields, int indent) =>
        fields.Select(field => $"{new string(' ', indent)}{field.Name}: {((RawScalar)field.Value).Text}");

    private static IReadOnlyList<RawField> GetSettings(RawMap root) => root[Section] is RawMap settings ? settings.Fields : [];

    private static bool IsWritten(RawField field) => WrittenPresetSettings.All.Any(setting => setting.Name == field.Name);
}
