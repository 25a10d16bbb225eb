using Cavra.Actors.Importers.Rundeck;
using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Importers.Awx;

/// <summary>
/// Builds a script of <c>cavra schedule add</c> commands from AWX schedules. A schedule with no exact equivalent is reported, never
/// approximated.
/// </summary>
internal sealed class AwxScheduleScriptBuilder(DateTimeOffset now, AwxInventoryResolver inventories)
{
    // Schedule fields that are not launch overrides. Older exports store a schedule's other overrides as additional fields.
    private static readonly HashSet<string> KnownFields = new(StringComparer.Ordinal)
    {
        "name", "description", "rrule", "enabled", "extra_data", "unified_job_template", "natural_key", "related", "dtstart", "dtend", "next_run",
        "limit", "timezone", "until", "id", "type", "url", "created", "modified", "summary_fields",
    };

    private const string ScriptHeader =
        "#!/bin/sh\n# Schedules from an AWX export. Save the runbooks first, then run: sh schedules.sh --profile PROFILE\nset -e\n";

    private readonly HashSet<(string Runbook, string Name)> _seen = [];
    private readonly HashSet<string> _usedNames = new(StringComparer.Ordinal);
    private readonly StringBuilder _commands = new();

    /// <summary>The generated script, or null if it has no commands.</summary>
    internal ImportedFile? ScriptFile => _commands.Length == 0 ? null : new("schedules.sh", ScriptHeader + _commands);

    /// <summary>Adds the command for a schedule of an imported runbook.</summary>
    internal void AddSchedule(RawMap schedule, RunbookDraft draft)
    {
        var runbookId = draft.Id;
        var title = schedule.GetText("name") ?? "schedule";
        // The export lists a schedule twice: under its template and in the top-level list.
        if (!_seen.Add((runbookId, title))) return;
        var description = $"the schedule {title}";
        if (schedule["enabled"] is RawScalar { IsFalsy: true })
        {
            draft.ReportMissing(schedule.Line, $"{description}, which is disabled", "if you need it, add it with 'cavra schedule add'");
            return;
        }

        if (RecurrenceRule.Parse(schedule.GetText("rrule") ?? "", now, out var problem) is not { } rule)
        {
            draft.ReportMissing(
                schedule.Line, $"{description}, which has no cron equivalent: {problem}", "add the schedule manually with 'cavra schedule add'");
            return;
        }

        if (BuildInputArguments(schedule, draft, out var unsupportedName) is not { } inputs)
        {
            draft.ReportMissing(schedule.Line, $"{description}, which overrides {unsupportedName}",
                "declare an input for that value, and add the schedule with --input");
            return;
        }

        _commands.Append("cavra schedule add ").Append(ReserveUniqueName($"{runbookId["rb-".Length..]} {title}")).Append(" --runbook ")
            .Append(runbookId)
            .Append(" --cron '").Append(rule.Cron).Append("' --zone ").Append(rule.Zone).Append(rule.RequiresBothDayFields ? " --cron-days both" : "")
            .Append(inputs).Append(" \"$@\"\n");
    }

    /// <summary>
    /// Returns the <c>--input</c> arguments for a schedule's launch overrides, or null if an override has no matching runbook input.
    /// </summary>
    private string? BuildInputArguments(RawMap schedule, RunbookDraft draft, out string unsupportedName)
    {
        var text = new StringBuilder();
        unsupportedName = schedule.Fields.FirstOrDefault(f => !KnownFields.Contains(f.Name) && !RundeckJobImporter.IsEmpty(f.Value))?.Name ?? "";
        if (unsupportedName.Length > 0) return null;
        if (schedule.GetText("limit")?.Trim() is { Length: > 0 } limit)
        {
            unsupportedName = "limit";
            var hosts = inventories.ConvertLimitToInput(draft, limit);
            if (hosts is null) return null;
            text.Append(" --input ").Append(ShellQuoting.Quote(hosts));
        }

        var answers = AwxVariableParser.ParseVariables(schedule["extra_data"]);
        unsupportedName = "extra_data";
        if (answers is null) return null;
        foreach (var answer in answers)
        {
            unsupportedName = answer.Name;
            // The runbook already reads this variable from a credential.
            if (draft.Steps.Exists(s => s.Credentials.Any(c => c.Credential == AwxPlaybookCommandBuilder.GetCredentialName(answer.Name)))) continue;
            if (AwxSecretDetector.IsLikelySecret(answer.Name, answer.Value)) return null;
            if (AwxVariableParser.HasTemplate(answer.Value)) return null;
            var input = draft.Inputs.Find(i => i.Name == DraftInput.SanitizeName(answer.Name));
            if (input is null) return null;
            List<RawScalar?> values = answer.Value is RawList list && input.Type == "list" ? [.. list.Items.Select(i => i as RawScalar)]
                : [answer.Value as RawScalar];
            if (values.Contains(null)) return null;
            foreach (var value in values) text.Append(" --input ").Append(ShellQuoting.Quote($"{input.Name}={value!.Text}"));
        }

        return text.ToString();
    }

    private string ReserveUniqueName(string title)
    {
        var name = ImportedRunbook.CreateIdFromTitle(title)["rb-".Length..];
        var uniqueName = name;
        for (var i = 2; !_usedNames.Add(uniqueName); i++) uniqueName = $"{name}-{i}";
        return uniqueName;
    }
}
