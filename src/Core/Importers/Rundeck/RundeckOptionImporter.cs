using System.Text.RegularExpressions;
using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Importers.Rundeck;

/// <summary>Converts the options of a Rundeck job to runbook inputs, and secure options to credentials.</summary>
internal sealed class RundeckOptionImporter
{
    private static readonly HashSet<string> KnownFields = new(StringComparer.Ordinal)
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
    private readonly List<(string Name, string Delimiter, DraftInput Input)> _multivalued = [];

    internal static RundeckOptionImporter ImportOptions(RawNode? node, RunbookDraft draft)
    {
        var options = new RundeckOptionImporter();
        // Older files use a mapping keyed by option name instead of a list.
        var fields = node switch
        {
            RawList list => list.Items.OfType<RawMap>().Select(o => (Name: o.GetText("name") ?? "", Option: o)),
            RawMap map => map.Fields.Select(f => (f.Name, Option: f.Value as RawMap ?? new RawMap(f.Line, []))),
            _ => [],
        };
        foreach (var (name, option) in fields) options.ImportOption(name, option, draft);
        return options;
    }

    /// <summary>Resolves a reference such as <c>${option.x}</c>, <c>@option.x@</c> or <c>$RD_OPTION_X</c> to an input or a secret.</summary>
    internal ScriptReference ResolveReference(Match match)
    {
        if (match.Groups["option"] is { Success: true, Value: var option })
            return _options.GetValueOrDefault(option) ?? new UnknownReference(match.Value, $"the job has no option {option}, so use a literal value");
        if (
            match.Groups["variable"] is { Success: true, Value: var variable }
            && _options.FirstOrDefault(o => ToEnvironmentVariableName(o.Key) == variable) is { Value: { } reference }
        )
            return reference;
        return new UnknownReference(match.Value, match.Value.Contains("node.", StringComparison.Ordinal)
            ? "read the value on the host, for example with $(hostname)" : "use a literal value, or declare an input for it");
    }

    /// <summary>Matches every reference that Rundeck expands before it runs a script.</summary>
    internal static BoundedRegex ReferenceRegex => field ??= new(
        @"\$\{option\.(?<option>[^}\s]+)\}|@option\.(?<option>[^@\s]+)@|\$\{(unquotedoption|node|job|data|export|globals|execution)\.[^}]*\}|@(node|job|data|export|globals|execution)\.[^@\s]+@|\$\{RD_OPTION_(?<variable>\w+)\}|\$RD_OPTION_(?<variable>\w+)|\$\{?RD_\w+",
        RegexOptions.ExplicitCapture, limitMs: 30_000);

    private static string ToEnvironmentVariableName(string name) =>
        string.Concat(name.Select(c => char.IsAsciiLetterOrDigit(c) ? char.ToUpperInvariant(c) : '_'));

    private void ImportOption(string name, RawMap option, RunbookDraft draft)
    {
        var input = new DraftInput(option.Line, DraftInput.SanitizeName(name));
        if (name.Length == 0 || _options.ContainsKey(name) || draft.Inputs.Exists(i => i.Name == input.Name))
        {
            draft.ReportMissing(option.Line, $"a duplicate option named {name}", "give each option a unique name");
            return;
        }

        if (option.IsFieldTruthy("secure") || option.GetText("storagePath") is not null)
        {
            _options[name] = SecretReferenceFactory.CreateAndReport(name, option.Line, draft);
            return;
        }

        _options[name] = new InputReference(input);
        draft.Inputs.Add(input);
        input.IsRequired = option.IsFieldTruthy("required");
        input.Default = option.GetText("value");
        input.Pattern = option.GetText("regex");
        input.Description = option.GetText("description") ?? option.GetText("label");
        ApplyAllowedValues(option, input);
        ReportUnsupportedFields(name, option, draft);
        if (option.IsFieldTruthy("multivalued")) _multivalued.Add((name, option.GetText("delimiter") ?? ",", input));
    }

    /// <summary>
    /// Converts multivalued options after all their uses are known. Rundeck joins the values into one string. The input becomes a list if a
    /// shell splits that string on whitespace or if it is passed to another job. A use that cannot accept a list becomes an open point.
    /// </summary>
    internal void ConvertMultivaluedOptions(RunbookDraft draft)
    {
        foreach (var (name, delimiter, input) in _multivalued)
        {
            var (description, template) = ($"option {name}: multivalued", $"{{{{inputs.{input.Name}}}}}");
            var isSplit = input.IsUsedUnquoted || draft.Steps.Exists(s => s.InputValues.ContainsValue(template));
            if (!isSplit || !string.IsNullOrWhiteSpace(delimiter))
            {
                draft.ReportMissing(input.Line, description,
                    $"the command receives one string with the values separated by '{delimiter}'; check that 'enum' and 'pattern' allow this");
            }
            else if (draft.Steps.Exists(s => s.Hosts?.Contains(template, StringComparison.Ordinal) == true))
            {
                draft.AddOpenPoint(input.Line, description,
                    "the option is used both to select hosts and as a command argument; declare a separate input of type 'list' for the command");
            }
            else
            {
                input.Type = "list";
                input.DefaultItems = input.Default?.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries) ?? [];
                input.Default = null;
            }
        }
    }

    private static void ApplyAllowedValues(RawMap option, DraftInput input)
    {
        var values = option["values"] switch
        {
            RawList list => list.Items.OfType<RawScalar>().Select(v => v.Text).Distinct(StringComparer.Ordinal).ToList(),
            RawScalar text => [.. text.Text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)],
            _ => [],
        };
        if (values.Count == 0) return;
        // Values that are not enforced are only suggestions, and an enum would reject every other value.
        if (option.IsFieldTruthy("enforced")) input.Enum = values;
        else input.Description = $"{input.Description} Examples: {string.Join(", ", values)}.".Trim();
    }

    private static void ReportUnsupportedFields(string name, RawMap option, RunbookDraft draft)
    {
        if (option.IsFieldTruthy("isDate"))
            draft.ReportMissing(option.Line, $"option {name}: isDate", "set a pattern such as [0-9]{4}-[0-9]{2}-[0-9]{2}");
        if (option.GetText("type") is { } type && type != "text")
            draft.ReportMissing(
                option.Line,
                $"option {name}: type {type}",
                type == "file" ? "set 'type: file' on the input; commands receive the file's path" : "Cavra runbook inputs have no equivalent type"
            );
        if (option.GetText("optionValuesPluginType") is not null)
            draft.ReportMissing(option.Line, $"option {name}: values provided by a plugin", "list the allowed values under 'enum'");
        foreach (var field in option.Fields.Where(f => !KnownFields.Contains(f.Name) && f.Value is not RawScalar { Text: "" or "false" }))
            draft.ReportMissing(
                field.Line,
                $"option {name}: {field.Name}",
                field.Name == "valuesUrl" ? "list the allowed values under 'enum'" : "Cavra runbook inputs have no equivalent field"
            );
    }
}
