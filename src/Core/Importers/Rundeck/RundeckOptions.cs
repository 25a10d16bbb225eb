using System.Text.RegularExpressions;
using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Importers.Rundeck;

/// <summary>Converts the options of a Rundeck job to runbook inputs, and secure options to credentials.</summary>
internal sealed partial class RundeckOptions
{
    private static readonly HashSet<string> Known = new(StringComparer.Ordinal)
    {
        "name",
        "description",
        "label",
        "value",
        "values",
        "enforced",
        "regex",
        "required",
        "secure",
        "valueExposed",
        "storagePath",
        "multivalued",
        "sortIndex",
        "delimiter",
        "multivalueAllSelected",
        "valuesListDelimiter",
        "hidden",
        "isDate",
        "dateFormat",
        "type",
        "optionValuesPluginType",
    };

    private readonly Dictionary<string, ScriptReference> _options = new(StringComparer.Ordinal);
    private readonly List<(string Name, string Delimiter, DraftInput Input)> _several = [];

    internal static RundeckOptions Read(RawNode? node, RunbookDraft draft)
    {
        var options = new RundeckOptions();
        // Older files use a mapping keyed by option name instead of a list.
        var fields = node switch
        {
            RawList list => list.Items.OfType<RawMap>().Select(o => (Name: o.Text("name") ?? "", Option: o)),
            RawMap map => map.Fields.Select(f => (f.Name, Option: f.Value as RawMap ?? new RawMap(f.Line, []))),
            _ => [],
        };
        foreach (var (name, option) in fields) options.Add(name, option, draft);
        return options;
    }

    /// <summary>Resolves a reference such as <c>${option.x}</c>, <c>@option.x@</c> or <c>$RD_OPTION_X</c> to an input or a secret.</summary>
    internal ScriptReference Resolve(Match match)
    {
        if (match.Groups["option"] is { Success: true, Value: var option })
            return _options.GetValueOrDefault(option) ?? new UnknownReference(match.Value, $"the job has no option {option}, so use a literal value");
        if (
            match.Groups["variable"] is { Success: true, Value: var variable }
            && _options.FirstOrDefault(o => VariableOf(o.Key) == variable) is { Value: { } found }
        )
            return found;
        return new UnknownReference(match.Value, match.Value.Contains("node.", StringComparison.Ordinal)
            ? "read the value on the host, for example with $(hostname)" : "use a literal value, or declare an input for it");
    }

    /// <summary>Matches every reference that Rundeck expands before it runs a script.</summary>
    [GeneratedRegex(
        @"\$\{option\.(?<option>[^}\s]+)\}|@option\.(?<option>[^@\s]+)@|\$\{(unquotedoption|node|job|data|export|globals|execution)\.[^}]*\}|@(node|job|data|export|globals|execution)\.[^@\s]+@|\$\{RD_OPTION_(?<variable>\w+)\}|\$RD_OPTION_(?<variable>\w+)|\$\{?RD_\w+",
        RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 30_000)]
    internal static partial Regex References();

    private static string VariableOf(string name) => string.Concat(name.Select(c => char.IsAsciiLetterOrDigit(c) ? char.ToUpperInvariant(c) : '_'));

    private void Add(string name, RawMap option, RunbookDraft draft)
    {
        var input = new DraftInput(option.Line, DraftInput.NameOf(name));
        if (name.Length == 0 || _options.ContainsKey(name) || draft.Inputs.Exists(i => i.Name == input.Name))
        {
            draft.Miss(option.Line, $"a duplicate option named {name}", "give each option a unique name");
            return;
        }

        if (option.IsYes("secure") || option.Text("storagePath") is not null)
        {
            _options[name] = Secrets.Reference(name, option.Line, draft);
            return;
        }

        _options[name] = new InputReference(input);
        draft.Inputs.Add(input);
        input.IsRequired = option.IsYes("required");
        input.Default = option.Text("value");
        input.Pattern = option.Text("regex");
        input.Description = option.Text("description") ?? option.Text("label");
        Values(option, input);
        Missing(name, option, draft);
        if (option.IsYes("multivalued")) _several.Add((name, option.Text("delimiter") ?? ",", input));
    }

    /// <summary>
    /// Converts multivalued options after all their uses are known. Rundeck joins the values into one string. The input becomes a list if a
    /// shell splits that string on whitespace or if it is passed to another job. A use that cannot accept a list becomes an open point.
    /// </summary>
    internal void SettleSeveral(RunbookDraft draft)
    {
        foreach (var (name, delimiter, input) in _several)
        {
            var (what, template) = ($"option {name}: multivalued", $"{{{{inputs.{input.Name}}}}}");
            var isSplit = input.IsBare || draft.Steps.Exists(s => s.With.ContainsValue(template));
            if (!isSplit || !string.IsNullOrWhiteSpace(delimiter))
            {
                draft.Miss(input.Line, what,
                    $"the command receives one string with the values separated by '{delimiter}'; check that 'enum' and 'pattern' allow this");
            }
            else if (draft.Steps.Exists(s => s.Hosts?.Contains(template, StringComparison.Ordinal) == true))
            {
                draft.Open(input.Line, what,
                    "the option both selects hosts and supplies command arguments; declare a separate input of type 'list' for the command");
            }
            else
            {
                input.Type = "list";
                input.Defaults = input.Default?.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries) ?? [];
                input.Default = null;
            }
        }
    }

    private static void Values(RawMap option, DraftInput input)
    {
        var values = option["values"] switch
        {
            RawList list => list.Items.OfType<RawScalar>().Select(v => v.Text).Distinct(StringComparer.Ordinal).ToList(),
            RawScalar text => [.. text.Text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)],
            _ => [],
        };
        if (values.Count == 0) return;
        // Values that are not enforced are only suggestions, and an enum would reject every other value.
        if (option.IsYes("enforced")) input.Enum = values;
        else input.Description = $"{input.Description} Examples: {string.Join(", ", values)}.".Trim();
    }

    private static void Missing(string name, RawMap option, RunbookDraft draft)
    {
        if (option.IsYes("isDate"))
            draft.Miss(option.Line, $"option {name}: isDate", "set a pattern such as [0-9]{4}-[0-9]{2}-[0-9]{2}");
        if (option.Text("type") is { } type && type != "text")
            draft.Miss(
                option.Line,
                $"option {name}: type {type}",
                type == "file" ? "set 'type: file' on the input; commands receive the file's path" : "inputs have no equivalent type"
            );
        if (option.Text("optionValuesPluginType") is not null)
            draft.Miss(option.Line, $"option {name}: values provided by a plugin", "list the allowed values under 'enum'");
        foreach (var part in option.Fields.Where(f => !Known.Contains(f.Name) && f.Value is not RawScalar { Text: "" or "false" }))
            draft.Miss(
                part.Line,
                $"option {name}: {part.Name}",
                part.Name == "valuesUrl" ? "list the allowed values under 'enum'" : "inputs have no equivalent field"
            );
    }
}
