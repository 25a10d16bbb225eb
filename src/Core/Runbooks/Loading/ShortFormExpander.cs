using System.Text.RegularExpressions;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Runbooks.StepData;

namespace Cavra.Actors.Runbooks.Loading;

/// <summary>
/// Adds the fields that an author can omit: the ID and its prefix, the title, step names and <c>shell</c>. It runs before validation, so a
/// short runbook has the same canonical JSON as its long form. Malformed values are left for validation.
/// </summary>
internal static class ShortFormExpander
{
    private const int MaxNameLength = 80;
    private const string TimestampTemplate = "{{" + StepOutputSubstitution.Timestamp + "}}";
    private const string ItemTemplate = "{{" + StepLoop.Item + "}}";

    /// <param name="defaultId">The ID of a document that declares none, or null.</param>
    public static RawMap ExpandRunbook(RawMap root, string? defaultId)
    {
        root = AddPrefix(AddText(root, "runbook_id", defaultId), "runbook_id");
        root = AddText(root, "title", FormatTitle(root.GetText("runbook_id") ?? ""));
        return Rewrite(root, field => field.Name is "prechecks" or "steps" or "postchecks" ? ExpandSteps(field.Value) : field.Value);
    }

    /// <summary>Gives <c>{{run.timestamp}}</c> its stored name.</summary>
    public static string ExpandTimestamp(string text) => ReplaceValues(text, TimestampTemplate, item: null);

    private static RawNode ExpandSteps(RawNode steps, bool isLoop = false) =>
        steps is RawList list ? list with { Items = [.. list.Items.Select(item => item is RawMap step ? ExpandStep(step, isLoop) : item)] } : steps;

    private static RawMap ExpandStep(RawMap step, bool isLoop)
    {
        isLoop |= step[StepLoop.Field] is not null;
        // The other connectors take only lists of arguments.
        var runsScripts = step.GetText("connector") is not { } name || StepConnectorRegistry.FindByName(name) is { SupportsScripts: true };
        step = Rewrite(AddPrefix(step, "use"), field => field switch
        {
            { Name: StepWave.Field } => ExpandSteps(field.Value, isLoop),
            { Name: "rollback" or StepPreview.Field, Value: RawMap inner } when runsScripts => AddShell(inner),
            _ => field.Value,
        });
        step = runsScripts ? AddShell(step) : step;
        step = step["name"] is null ? AddText(step, "name", FormatStepName(step)) : step;
        return Rewrite(step, field => field.Name switch
        {
            "name" => ReplaceValues(field.Value, "TIMESTAMP", isLoop ? "ITEM" : null),
            "command" or "sql" or "rollback" or StepDirectory.Field => ReplaceValues(field.Value, TimestampTemplate, isLoop ? ItemTemplate : null),
            _ => field.Value,
        });
    }

    /// <summary>Gives the values that Cavra provides their stored names. In typed commands, the short ones belong to other tools.</summary>
    private static RawNode ReplaceValues(RawNode node, string timestamp, string? item) => node switch
    {
        RawScalar scalar => scalar with { Text = ReplaceValues(scalar.Text, timestamp, item) },
        RawList list => list with { Items = [.. list.Items.Select(each => ReplaceValues(each, timestamp, item))] },
        RawMap map => Rewrite(map, field => ReplaceValues(field.Value, timestamp, item)),
        _ => node,
    };

    private static string ReplaceValues(string text, string timestamp, string? item)
    {
        if (!text.Contains("{{", StringComparison.Ordinal))
            return text;
        return ProvidedValueRegex.Replace(text, GetValue);

        string GetValue(Match match)
        {
            if (!match.Groups["item"].Success)
                return timestamp;
            return item ?? match.Value;
        }
    }

    private static BoundedRegex ProvidedValueRegex => field ??= new(@"\{\{ *((?<item>item)|run\.timestamp) *\}\}", RegexOptions.ExplicitCapture);

    private static RawMap AddShell(RawMap map) =>
        map["command"] is RawScalar command && map["shell"] is null && map["ask"] is null && map["use"] is null && map[StepWave.Field] is null
            ? map with { Fields = [.. map.Fields, new(command.Mark, "shell", RawNodeFactory.CreateTrue(command.Mark))] }
            : map;

    private static RawMap AddText(RawMap map, string name, string? text) => text is null || map[name] is not null ? map
        : map with { Fields = [.. map.Fields, new(map.Mark, name, RawNodeFactory.CreateString(map.Mark, text))] };

    private static RawMap AddPrefix(RawMap map, string name) => Rewrite(map, field =>
        field.Name == name && field.Value is RawScalar { Scalar: ScalarKind.Text } id
            ? id with { Text = RunbookIds.Normalize(id.Text) }
            : field.Value);

    private static RawMap Rewrite(RawMap map, Func<RawField, RawNode> getValue) =>
        map with { Fields = [.. map.Fields.Select(field => field with { Value = getValue(field) })] };

    /// <summary>Turns <c>rb-restart-web</c> into "Restart web".</summary>
    private static string FormatTitle(string id)
    {
        var words = id.StartsWith(RunbookIds.Prefix, StringComparison.Ordinal) ? id[RunbookIds.Prefix.Length..] : "";
        words = words.Replace('-', ' ').Replace('_', ' ');
        return words.Length == 0 ? "Runbook" : Shorten(char.ToUpperInvariant(words[0]) + words[1..], hasMore: false) ?? "Runbook";
    }

    private static string FormatStepName(RawMap step)
    {
        if (step.GetText("use") is { } id)
            return FormatTitle(id);
        if (step[StepWave.Field] is not null)
            return step[StepLoop.Field] is null ? "Rolling update" : "Loop";
        var text = step.GetText("ask") ?? step.GetText("sql") ?? string.Join(' ', new RawMapReader(step).GetStringOrList("command"));
        var lines = text.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        // Shebangs, comments and shell options look alike in every script.
        var content = step["ask"] is null ? Array.FindAll(lines, l => l[0] != '#' && !l.StartsWith("set -", StringComparison.Ordinal)) : lines;
        return content is [var first, ..] ? Shorten(first.TrimEnd('\\'), hasMore: content.Length > 1) ?? "Step" : "Step";
    }

    /// <summary>Returns the text as one short line, or null if it is not valid as a name. Its own field reports that problem.</summary>
    private static string? Shorten(string text, bool hasMore)
    {
        var line = string.Join(' ', text.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries));
        if (line.Length > MaxNameLength)
        {
            (line, hasMore) = (line[..(char.IsHighSurrogate(line[MaxNameLength - 1]) ? MaxNameLength - 1 : MaxNameLength)], true);
            if (line.LastIndexOf("{{", StringComparison.Ordinal) is > 0 and var open && open > line.LastIndexOf("}}", StringComparison.Ordinal))
                line = line[..open];
        }

        return line.Length == 0 || UnsafeCharacterValidator.ValidateText(line, multiline: false) is not null ? null
            : hasMore ? line.TrimEnd() + " ..." : line;
    }
}
