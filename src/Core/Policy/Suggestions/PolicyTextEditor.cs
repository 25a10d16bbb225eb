using System.Text.Encodings.Web;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Suggestions;

/// <summary>Inserts entries into the text of a policy. Comments and formatting are kept, so a diff shows only the new lines.</summary>
internal static class PolicyTextEditor
{
    public static string FormatTool(string program, IEnumerable<string> patterns, EnvironmentProfile profile) =>
        $"{{program: {Quote(program)}, reads: {FormatList(patterns)}, profiles: [{EnvironmentProfileCatalog.GetRules(profile).Name}]}}";

    public static string FormatAllowEntry(AllowListEntry entry)
    {
        string?[] fields =
        [
            "programs: " + FormatList(entry.Programs),
            entry.Subcommands.IsEmpty ? null : "subcommands: " + FormatList(entry.Subcommands),
            entry.Arguments.IsEmpty ? null : $"arguments: [{string.Join(", ", entry.Arguments.Select(patterns => FormatList(patterns)))}]",
            entry.IsReadOnly ? "reads: true" : null,
            entry.StepShell ? "step_shell: true" : null,
            entry.WritableFiles.IsEmpty ? null : "writes: " + FormatList(entry.WritableFiles),
            entry.Accounts.IsEmpty ? null : "accounts: " + FormatList(entry.Accounts),
            "profiles: " + FormatList(entry.Profiles.Select(profile => EnvironmentProfileCatalog.GetRules(profile).Name)),
        ];
        return $"{{{string.Join(", ", fields.OfType<string>())}}}";
    }

    public static string FormatSection(string section, IEnumerable<string> entries) =>
        $"{section}:\n" + string.Concat(entries.Select(entry => $"  - {entry}\n"));

    /// <summary>Returns the policy with the entries at the start of a section, or the same instance if the result would be invalid.</summary>
    public static PolicyData AddEntries(PolicyData policy, string section, IReadOnlyList<string> entries) =>
        entries.Count > 0 && RunbookDialect.ReadYaml(policy.ExplicitText, new RunbookProblemCollector()) is RawMap root
            ? PolicyData.LoadAllowingWarnings(InsertEntries(policy.ExplicitText, root, section, entries), out _, policy.Source) ?? policy
            : policy;

    private static string InsertEntries(string text, RawMap root, string section, IReadOnlyList<string> entries)
    {
        if (root[section] is not RawList list)
        {
            var rootStart = GetOffset(text, root.Mark);
            return text[rootStart] == '{'
                ? text.Insert(rootStart + 1, $"{section}: [{string.Join(", ", entries)}], ")
                : text.TrimEnd('\n') + "\n\n" + FormatSection(section, entries);
        }

        var start = GetOffset(text, list.Mark);
        if (text[start] == '[')
            return text.Insert(start + 1, string.Join(", ", entries) + (list.Items.Count > 0 ? ", " : ""));
        // Insert directly below the key, so that a comment stays with the entry that it describes.
        var firstItemLine = text.AsSpan(GetOffset(text, new SourcePosition(list.Line, 1)));
        var indent = new string(' ', firstItemLine.IndexOfAnyExcept(' '));
        var belowKey = GetOffset(text, new SourcePosition(root.Fields.First(field => field.Name == section).Line + 1, 1));
        return text.Insert(belowKey, string.Concat(entries.Select(entry => $"{indent}- {entry}\n")));
    }

    private static int GetOffset(string text, SourcePosition position) =>
        Math.Min(text.Length - 1, text.Split('\n').Take(position.Line - 1).Sum(line => line.Length + 1) + position.Column - 1);

    private static string FormatList(IEnumerable<string> values) => $"[{string.Join(", ", values.Select(Quote))}]";

    private static string Quote(string value) =>
        Subcommand.IsValidSubcommandName(value) && value.ToLowerInvariant() is not ("true" or "false" or "null" or "yes" or "no" or "on" or "off")
            ? value
            : $"\"{JsonEncodedText.Encode(value, JavaScriptEncoder.UnsafeRelaxedJsonEscaping)}\"";
}
