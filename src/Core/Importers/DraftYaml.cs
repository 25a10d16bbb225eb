using System.Text.RegularExpressions;
using Cavra.Actors.Runbooks.Model;

namespace Cavra.Actors.Importers;

/// <summary>
/// Writes a draft as YAML in a hand-written style: unquoted plain strings, block scalars for scripts and a blank line between steps.
/// </summary>
internal sealed partial class DraftYaml
{
    private static readonly HashSet<string> NotText = new(StringComparer.OrdinalIgnoreCase)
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

    private readonly bool _withPoints;

    private DraftYaml(bool withPoints) => _withPoints = withPoints;

    /// <summary>Returns the draft as YAML.</summary>
    /// <param name="withPoints">Whether to include the open points. The loader rejects a runbook that has any.</param>
    internal static string Write(RunbookDraft draft, bool withPoints)
    {
        var yaml = new DraftYaml(withPoints);
        yaml.Head(draft);
        yaml._text.Append("\nsteps:\n");
        var (hosts, rollout) = Shared(draft);
        foreach (var steps in draft.Together())
        {
            if (steps[0] != draft.Steps[0]) yaml._text.Append('\n');
            if (steps[0].Group is { } group) yaml.Group(group, steps);
            else yaml.Step(steps[0], hosts, rollout);
        }

        return yaml._text.ToString();
    }

    /// <summary>Returns the hosts and rollout if all steps share them, so that they can be written once at the top level.</summary>
    private static (string? Hosts, DraftRollout? Rollout) Shared(RunbookDraft draft)
    {
        if (draft.Steps.Exists(s => s.Group is not null)) return default;
        var places = draft.Steps.Where(s => s is { ToDo: null, Use: null, Ask: null }).Select(s => (s.Hosts, s.Rollout)).Distinct().ToList();
        return places.Count == 1 ? places[0] : default;
    }

    private void Head(RunbookDraft draft)
    {
        _text.Append("# ").Append(Line(draft.Source, 300)).Append('\n');
        Field("", "runbook_id", draft.Id);
        Field("", "title", Line(draft.Title, 200));
        if (draft.Description is { } description && !string.IsNullOrWhiteSpace(description)) Field("", "description", description.Trim());
        if (_withPoints && draft.Missing.Exists(m => m.IsOpen))
            _text.Append("# Resolve and delete each entry in open_points before you save this runbook.\n");
        if (draft.OpenPoints.Count > 0) Points("", draft.OpenPoints);
        if (draft.Inputs.Count > 0) _text.Append("inputs:\n");
        foreach (var input in draft.Inputs) Input(input);
        var (hosts, rollout) = Shared(draft);
        Place("", hosts, rollout);
    }

    private void Points(string indent, List<string> points)
    {
        if (!_withPoints) return;
        _text.Append(indent).Append(OpenPoint.Field).Append(":\n");
        var shown = points.Count <= OpenPoint.Most ? points
            : [.. points.Take(OpenPoint.Most - 1),
                $"{points.Count - OpenPoint.Most + 1} more items are not listed: import the file again to see them"];
        foreach (var point in shown) _text.Append(indent).Append("  - ").Append(Word(Line(point, OpenPoint.MaxLength))).Append('\n');
    }

    private void Input(DraftInput input)
    {
        Field("  - ", "name", input.Name);
        if (input.Type is { } type) Field("    ", "type", type);
        if (input.IsRequired) _text.Append("    required: true\n");
        if (input is { Type: "boolean", Default: { } flag }) _text.Append("    default: ").Append(flag).Append('\n');
        else if (input.Default is { } value) _text.Append("    default: ").Append(Exact(value, "      ")).Append('\n');
        if (input.Defaults.Count > 0) _text.Append("    default: [").AppendJoin(", ", input.Defaults.Select(Word)).Append("]\n");
        if (input.Pattern is { } pattern) Field("    ", "pattern", pattern);
        if (input.MaxLength is { } length) _text.Append(CultureInfo.InvariantCulture, $"    max_length: {length}\n");
        if (input.Enum.Count > 0) _text.Append("    enum: [").AppendJoin(", ", input.Enum.Select(Word)).Append("]\n");
        if (!string.IsNullOrWhiteSpace(input.Description)) Field("    ", "description", input.Description.Trim());
    }

    private void Group(DraftGroup group, List<DraftStep> steps)
    {
        Field("  - ", "name", "Rolling update");
        Place("    ", group.Hosts, group.Rollout);
        _text.Append("    steps:\n");
        foreach (var step in steps)
        {
            var inner = new DraftYaml(_withPoints);
            inner.Step(step, group.Hosts, group.Rollout);
            foreach (var line in inner._text.ToString().TrimEnd('\n').Split('\n')) _text.Append(line.Length == 0 ? "" : "    ").Append(line).Append('\n');
        }
    }

    private void Step(DraftStep step, string? hosts, DraftRollout? rollout)
    {
        if (step.ToDo is { } toDo)
        {
            Field("  - ", "name", Line("TO DO: " + step.Name, 200));
            Points("    ", [toDo]);
            if (step.When is { } condition) Field("    ", "when", condition);
            _text.Append("    connector: command\n    command: [\"false\"]\n");
            return;
        }

        Field("  - ", "name", Line(step.Name, 200));
        if (step.When is { } when) Field("    ", "when", when);
        if (step.Use is { } used)
        {
            Field("    ", "use", used);
            if (step.With.Count > 0) _text.Append("    with:\n");
            foreach (var (name, value) in step.With) Field("      ", name, value);
            return;
        }

        if (step.Ask is { } question)
        {
            Field("    ", "ask", question);
            if (step.Timeout is { } answerWithin) Field("    ", "timeout", answerWithin);
            return;
        }

        if (step.Playbooks is { } folder)
        {
            _text.Append("    connector: ansible\n");
            Field("    ", "folder", folder);
        }

        if (step.Hosts != hosts || step.Rollout != rollout) Place("    ", step.Hosts, step.Rollout);
        if (step.Become is { } account) Field("    ", "become", account);
        Command(step);
        if (step.Timeout is { } timeout) Field("    ", "timeout", timeout);
        if (step.IsIdempotent) _text.Append("    idempotent: true\n");
        if (step.ContinuesOnFailure) _text.Append("    on_failure: continue\n");
        if (step.Credentials.Count > 0)
            _text
                .Append("    credentials: [")
                .AppendJoin(", ", step.Credentials.Select(c => c.Variable.Length == 0 ? c.Credential : $"{{id: {c.Credential}, env: {c.Variable}}}"))
                .Append("]\n");
    }

    private void Command(DraftStep step)
    {
        if (step.Words.Count == 0)
        {
            _text.Append("    shell: true\n");
            Field("    ", "command", step.Script);
        }
        else if (step.Words.Any(w => w.Contains('\n', StringComparison.Ordinal)))
        {
            _text.Append("    command:\n");
            foreach (var word in step.Words)
                _text.Append("      - ").Append(step.Playbooks is null ? Value(word, "        ") : Exact(word, "        ")).Append('\n');
        }
        else
        {
            _text.Append("    command: [").AppendJoin(", ", step.Words.Select(Word)).Append("]\n");
        }
    }

    private void Place(string indent, string? hosts, DraftRollout? rollout)
    {
        if (hosts is null) return;
        Field(indent, "hosts", hosts);
        (string Name, string? Value)[] parts = [("canary", rollout?.Canary), ("at_once", rollout?.AtOnce), ("stop_after", rollout?.StopAfter)];
        var given = parts.Where(p => p.Value is not null).Select(p => $"{p.Name}: {p.Value}").ToList();
        if (given.Count > 0) _text.Append(indent).Append("rollout: {").AppendJoin(", ", given).Append("}\n");
    }

    private void Field(string indent, string name, string value) =>
        _text.Append(indent).Append(name).Append(": ").Append(Value(value, new string(' ', indent.Length + 2))).Append('\n');

    /// <summary>Formats a value so that YAML neither adds nor removes a trailing line break.</summary>
    private static string Exact(string text, string indent)
    {
        if (text.EndsWith("\n\n", StringComparison.Ordinal) || text.Contains('\r', StringComparison.Ordinal)) return Word(text);
        var value = Value(text, indent);
        return value.StartsWith("|\n", StringComparison.Ordinal) && !text.EndsWith('\n') ? "|-" + value[1..] : value;
    }

    /// <summary>Formats multi-line text as a block scalar and other text as an inline scalar.</summary>
    private static string Value(string text, string indent)
    {
        var lines = text.ReplaceLineEndings("\n").TrimEnd('\n').Split('\n');
        if (lines.Length == 1 || lines[0].Length == 0 || lines[0][0] is ' ' or '\t' || lines.Any(l => l.Any(c => c != '\t' && IsSpecial(c))))
            return Word(text);
        return "|\n" + string.Join('\n', lines.Select(l => l.Length == 0 ? l : indent + l));
    }

    /// <summary>Formats text on one line, quoted unless every YAML parser reads it as a string.</summary>
    private static string Word(string text)
    {
        if (PlainWords().IsMatch(text) && !NotText.Contains(text)) return text;
        var quoted = new StringBuilder("\"");
        foreach (var c in text)
        {
            _ = c switch
            {
                '"' or '\\' => quoted.Append('\\').Append(c),
                '\n' => quoted.Append("\\n"),
                '\t' => quoted.Append("\\t"),
                _ when IsSpecial(c) => quoted.Append(CultureInfo.InvariantCulture, $"\\u{(int)c:X4}"),
                _ => quoted.Append(c),
            };
        }

        return quoted.Append('"').ToString();
    }

    private static bool IsSpecial(char c) => char.IsControl(c) || c is '\u2028' or '\u2029' or '\uFEFF';

    /// <summary>Collapses text to a single line and truncates it to the maximum length.</summary>
    private static string Line(string text, int most)
    {
        var line = string.Join(' ', text.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries));
        line = string.Concat(line.Where(c => !IsSpecial(c) && c is not (>= '\u202A' and <= '\u202E' or >= '\u2066' and <= '\u2069')));
        if (line.Length <= most) return line;
        var end = char.IsHighSurrogate(line[most - 4]) ? most - 4 : most - 3;
        return line[..end] + "...";
    }

    [GeneratedRegex(@"\A[A-Za-z/_][A-Za-z0-9/_.@%+=-]*( [A-Za-z0-9/_.@%+=-]+)*\z", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 30_000)]
    private static partial Regex PlainWords();
}
