using System.Text.RegularExpressions;
using Cavra.Actors.Runbooks.Model;

namespace Cavra.Actors.Importers;

/// <summary>
/// Writes a draft as YAML in a hand-written style: unquoted plain strings, block scalars for scripts and a blank line between steps.
/// </summary>
internal sealed class DraftYamlWriter
{
    private static readonly HashSet<string> YamlKeywords = new(StringComparer.OrdinalIgnoreCase)
    {
        "true",
        "false",
        "null",
        "yes",
        "no",
        "on",
        "off",
        "y",
        "n",
    };
    private readonly StringBuilder _text = new();

    private readonly bool _includeOpenPoints;

    private DraftYamlWriter(bool includeOpenPoints) => _includeOpenPoints = includeOpenPoints;

    /// <summary>Returns the draft as YAML.</summary>
    /// <param name="includeOpenPoints">Whether to include the open points. The loader rejects a runbook that has any.</param>
    internal static string Serialize(RunbookDraft draft, bool includeOpenPoints)
    {
        var yaml = new DraftYamlWriter(includeOpenPoints);
        yaml.WriteHeader(draft);
        yaml._text.Append("\nsteps:\n");
        var (hosts, rollout) = GetSharedTarget(draft);
        foreach (var steps in draft.GetTopLevelEntries())
        {
            if (steps[0] != draft.Steps[0]) yaml._text.Append('\n');
            if (steps[0].Group is { } group) yaml.WriteStepGroup(group, steps);
            else yaml.WriteStep(steps[0], hosts, rollout);
        }

        return yaml._text.ToString();
    }

    /// <summary>Returns the hosts and rollout if all steps share them, so that they can be written once at the top level.</summary>
    private static (string? Hosts, DraftRollout? Rollout) GetSharedTarget(RunbookDraft draft)
    {
        if (draft.Steps.Exists(s => s.Group is not null)) return default;
        var targets = draft.Steps.Where(s => s is { ToDo: null, UsedRunbookId: null, Question: null }).Select(s => (s.Hosts, s.Rollout))
            .Distinct().ToList();
        return targets.Count == 1 ? targets[0] : default;
    }

    private void WriteHeader(RunbookDraft draft)
    {
        _text.Append("# ").Append(ToSingleLine(draft.Source, 300)).Append('\n');
        WriteField("", "runbook_id", draft.Id);
        WriteField("", "title", ToSingleLine(draft.Title, 200));
        if (draft.Description is { } description && !string.IsNullOrWhiteSpace(description)) WriteField("", "description", description.Trim());
        if (_includeOpenPoints && draft.MissingParts.Exists(m => m.IsOpenPoint))
            _text.Append("# Resolve and delete each entry in open_points before you save this runbook.\n");
        if (draft.OpenPoints.Count > 0) WriteOpenPoints("", draft.OpenPoints);
        if (draft.Inputs.Count > 0) _text.Append("inputs:\n");
        foreach (var input in draft.Inputs) WriteInput(input);
        var (hosts, rollout) = GetSharedTarget(draft);
        WriteHostsAndRollout("", hosts, rollout);
    }

    private void WriteOpenPoints(string indent, List<string> points)
    {
        if (!_includeOpenPoints) return;
        _text.Append(indent).Append(ImportOpenPoints.Field).Append(":\n");
        var shown = points.Count <= ImportOpenPoints.MaxCount ? points
            : [.. points.Take(ImportOpenPoints.MaxCount - 1),
                $"{points.Count - ImportOpenPoints.MaxCount + 1} more items are not listed: import the file again to see them"];
        foreach (var point in shown)
            _text.Append(indent).Append("  - ").Append(FormatInlineScalar(ToSingleLine(point, ImportOpenPoints.MaxLength))).Append('\n');
    }

    private void WriteInput(DraftInput input)
    {
        WriteField("  - ", "name", input.Name);
        if (input.Type is { } type) WriteField("    ", "type", type);
        if (input.IsRequired) _text.Append("    required: true\n");
        else if (input is { Default: null, DefaultItems.Count: 0 }) _text.Append("    required: false\n");
        if (input is { Type: "boolean", Default: { } flag }) _text.Append("    default: ").Append(flag).Append('\n');
        else if (input.Default is { } value) _text.Append("    default: ").Append(FormatExactValue(value, "      ")).Append('\n');
        if (input.DefaultItems.Count > 0)
            _text.Append("    default: [").AppendJoin(", ", input.DefaultItems.Select(FormatInlineScalar)).Append("]\n");
        if (input.Pattern is { } pattern) WriteField("    ", "pattern", pattern);
        if (input.MaxLength is { } length) _text.Append(CultureInfo.InvariantCulture, $"    max_length: {length}\n");
        if (input.Enum.Count > 0) _text.Append("    enum: [").AppendJoin(", ", input.Enum.Select(FormatInlineScalar)).Append("]\n");
        if (!string.IsNullOrWhiteSpace(input.Description)) WriteField("    ", "description", input.Description.Trim());
    }

    private void WriteStepGroup(DraftGroup group, List<DraftStep> steps)
    {
        WriteField("  - ", "name", "Rolling update");
        WriteHostsAndRollout("    ", group.Hosts, group.Rollout);
        _text.Append("    steps:\n");
        foreach (var step in steps)
        {
            var inner = new DraftYamlWriter(_includeOpenPoints);
            inner.WriteStep(step, group.Hosts, group.Rollout);
            foreach (var line in inner._text.ToString().TrimEnd('\n').Split('\n'))
                _text.Append(line.Length == 0 ? "" : "    ").Append(line).Append('\n');
        }
    }

    private void WriteStep(DraftStep step, string? hosts, DraftRollout? rollout)
    {
        if (step.ToDo is { } toDo)
        {
            WriteField("  - ", "name", ToSingleLine("TO DO: " + step.Name, 200));
            WriteOpenPoints("    ", [toDo]);
            if (step.When is { } condition) WriteField("    ", "when", condition);
            _text.Append("    connector: command\n    command: [\"false\"]\n");
            return;
        }

        WriteField("  - ", "name", ToSingleLine(step.Name, 200));
        if (step.When is { } when) WriteField("    ", "when", when);
        if (step.UsedRunbookId is { } usedRunbookId)
        {
            WriteField("    ", "use", usedRunbookId);
            if (step.InputValues.Count > 0) _text.Append("    with:\n");
            foreach (var (name, value) in step.InputValues) WriteField("      ", name, value);
            return;
        }

        if (step.Question is { } question)
        {
            WriteField("    ", "ask", question);
            if (step.Timeout is { } answerTimeout) WriteField("    ", "timeout", answerTimeout);
            return;
        }

        if (step.PlaybookFolder is { } folder)
        {
            _text.Append("    connector: ansible\n");
            WriteField("    ", "folder", folder);
            if (step.Inventory is { } inventory) WriteField("    ", "inventory", inventory);
        }

        if (step.Hosts != hosts || step.Rollout != rollout) WriteHostsAndRollout("    ", step.Hosts, step.Rollout);
        if (step.BecomeUser is { } account) WriteField("    ", "become", account);
        WriteCommand(step);
        if (step.Timeout is { } timeout) WriteField("    ", "timeout", timeout);
        if (step.IsIdempotent) _text.Append("    idempotent: true\n");
        if (step.ContinuesOnFailure) _text.Append("    on_failure: continue\n");
        if (step.Credentials.Count > 0)
            _text
                .Append("    credentials: [")
                .AppendJoin(", ", step.Credentials.Select(c => c.Variable.Length == 0 ? c.Credential : $"{{id: {c.Credential}, env: {c.Variable}}}"))
                .Append("]\n");
    }

    private void WriteCommand(DraftStep step)
    {
        if (step.Arguments.Count == 0)
        {
            _text.Append("    shell: true\n");
            WriteField("    ", "command", step.Script);
        }
        else if (step.Arguments.Any(w => w.Contains('\n', StringComparison.Ordinal)))
        {
            _text.Append("    command:\n");
            foreach (var word in step.Arguments)
                _text.Append("      - ").Append(step.PlaybookFolder is null ? FormatValue(word, "        ") : FormatExactValue(word, "        "))
                    .Append('\n');
        }
        else
        {
            _text.Append("    command: [").AppendJoin(", ", step.Arguments.Select(FormatInlineScalar)).Append("]\n");
        }
    }

    private void WriteHostsAndRollout(string indent, string? hosts, DraftRollout? rollout)
    {
        if (hosts is null) return;
        WriteField(indent, "hosts", hosts);
        (string Name, string? Value)[] parts = [("canary", rollout?.Canary), ("at_once", rollout?.AtOnce), ("stop_after", rollout?.StopAfter)];
        var settings = parts.Where(p => p.Value is not null).Select(p => $"{p.Name}: {p.Value}").ToList();
        if (settings.Count > 0) _text.Append(indent).Append("rollout: {").AppendJoin(", ", settings).Append("}\n");
    }

    private void WriteField(string indent, string name, string value) =>
        _text.Append(indent).Append(name).Append(": ").Append(FormatValue(value, new string(' ', indent.Length + 2))).Append('\n');

    /// <summary>Formats a value so that YAML neither adds nor removes a trailing line break.</summary>
    private static string FormatExactValue(string text, string indent)
    {
        if (text.EndsWith("\n\n", StringComparison.Ordinal) || text.Contains('\r', StringComparison.Ordinal)) return FormatInlineScalar(text);
        var value = FormatValue(text, indent);
        return value.StartsWith("|\n", StringComparison.Ordinal) && !text.EndsWith('\n') ? "|-" + value[1..] : value;
    }

    /// <summary>Formats multi-line text as a block scalar and other text as an inline scalar.</summary>
    private static string FormatValue(string text, string indent)
    {
        var lines = text.ReplaceLineEndings("\n").TrimEnd('\n').Split('\n');
        if (lines.Length == 1 || lines[0].Length == 0 || lines[0][0] is ' ' or '\t' || lines.Any(l => l.Any(c => c != '\t' && IsUnprintable(c))))
            return FormatInlineScalar(text);
        return "|\n" + string.Join('\n', lines.Select(l => l.Length == 0 ? l : indent + l));
    }

    /// <summary>Formats text on one line, quoted unless every YAML parser reads it as a string.</summary>
    private static string FormatInlineScalar(string text)
    {
        if (PlainScalarRegex.IsMatch(text) && !YamlKeywords.Contains(text)) return text;
        var quoted = new StringBuilder("\"");
        foreach (var c in text)
        {
            _ = c switch
            {
                '"' or '\\' => quoted.Append('\\').Append(c),
                '\n' => quoted.Append("\\n"),
                '\t' => quoted.Append("\\t"),
                _ when IsUnprintable(c) => quoted.Append(CultureInfo.InvariantCulture, $"\\u{(int)c:X4}"),
                _ => quoted.Append(c),
            };
        }

        return quoted.Append('"').ToString();
    }

    private static bool IsUnprintable(char c) => char.IsControl(c) || c is '\u2028' or '\u2029' or '\uFEFF';

    /// <summary>Collapses text to a single line and truncates it to the maximum length.</summary>
    private static string ToSingleLine(string text, int maxLength)
    {
        var line = string.Join(' ', text.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries));
        line = string.Concat(line.Where(c => !IsUnprintable(c) && c is not (>= '\u202A' and <= '\u202E' or >= '\u2066' and <= '\u2069')));
        if (line.Length <= maxLength) return line;
        var end = char.IsHighSurrogate(line[maxLength - 4]) ? maxLength - 4 : maxLength - 3;
        return line[..end] + "...";
    }

    private static BoundedRegex PlainScalarRegex => field ??= new(
        @"\A[A-Za-z/_][A-Za-z0-9/_.@%+=-]*( [A-Za-z0-9/_.@%+=-]+)*\z", RegexOptions.ExplicitCapture, limitMs: 30_000);
}
