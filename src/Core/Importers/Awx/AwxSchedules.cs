using Cavra.Actors.Importers.Rundeck;
using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Importers.Awx;

/// <summary>
/// Builds a script of <c>cavra schedule add</c> commands from AWX schedules. A schedule with no exact equivalent is reported, never
/// approximated.
/// </summary>
internal sealed class AwxSchedules(DateTimeOffset now, AwxInventories inventories)
{
    // Schedule fields that are not launch overrides. Older exports store a schedule's other overrides as additional fields.
    private static readonly HashSet<string> Known = new(StringComparer.Ordinal)
    {
        "name", "description", "rrule", "enabled", "extra_data", "unified_job_template", "natural_key", "related", "dtstart", "dtend", "next_run",
        "limit", "timezone", "until", "id", "type", "url", "created", "modified", "summary_fields",
    };

    private const string Head =
        "#!/bin/sh\n# Schedules from an AWX export. Save the runbooks first, then run: sh schedules.sh --profile PROFILE\nset -e\n";

    private readonly HashSet<(string Runbook, string Name)> _seen = [];
    private readonly HashSet<string> _names = new(StringComparer.Ordinal);
    private readonly StringBuilder _text = new();

    /// <summary>The generated script, or null if it has no commands.</summary>
    internal ImportedFile? File => _text.Length == 0 ? null : new("schedules.sh", Head + _text);

    /// <summary>Adds the command for a schedule of an imported runbook.</summary>
    internal void Add(RawMap schedule, RunbookDraft draft)
    {
        var runbook = draft.Id;
        var title = schedule.Text("name") ?? "schedule";
        // The export lists a schedule twice: under its template and in the top-level list.
        if (!_seen.Add((runbook, title))) return;
        var what = $"the schedule {title}";
        if (schedule["enabled"] is RawScalar { IsNo: true })
        {
            draft.Miss(schedule.Line, $"{what}, which is disabled", "if you need it, add it with 'cavra schedule add'");
            return;
        }

        if (RecurrenceRule.Read(schedule.Text("rrule") ?? "", now, out var problem) is not { } rule)
        {
            draft.Miss(schedule.Line, $"{what}, which has no cron equivalent: {problem}", "add the schedule manually with 'cavra schedule add'");
            return;
        }

        if (Inputs(schedule, draft, out var unknown) is not { } inputs)
        {
            draft.Miss(schedule.Line, $"{what}, which overrides {unknown}", "declare an input for that value, and add the schedule with --input");
            return;
        }

        _text.Append("cavra schedule add ").Append(Name($"{runbook["rb-".Length..]} {title}")).Append(" --runbook ").Append(runbook)
            .Append(" --cron '").Append(rule.Cron).Append("' --zone ").Append(rule.Zone).Append(rule.IsBoth ? " --cron-days both" : "")
            .Append(inputs).Append(" \"$@\"\n");
    }

    /// <summary>
    /// Returns the <c>--input</c> arguments for a schedule's launch overrides, or null if an override has no matching runbook input.
    /// </summary>
    private string? Inputs(RawMap schedule, RunbookDraft draft, out string unknown)
    {
        var text = new StringBuilder();
        unknown = schedule.Fields.FirstOrDefault(f => !Known.Contains(f.Name) && !RundeckJob.IsEmpty(f.Value))?.Name ?? "";
        if (unknown.Length > 0) return null;
        if (schedule.Text("limit")?.Trim() is { Length: > 0 } limit)
        {
            unknown = "limit";
            if (inventories.Limit(draft, limit) is not { } hosts) return null;
            text.Append(" --input ").Append(ShellQuoting.Quote(hosts));
        }

        var answers = AwxVariables.Read(schedule["extra_data"]);
        unknown = "extra_data";
        if (answers is null) return null;
        foreach (var answer in answers)
        {
            unknown = answer.Name;
            // The runbook already reads this variable from a credential.
            if (draft.Steps.Exists(s => s.Credentials.Any(c => c.Credential == AwxPlaybook.CredentialOf(answer.Name)))) continue;
            if (AwxSecrets.IsLikely(answer.Name, answer.Value)) return null;
            if (AwxVariables.HasTemplate(answer.Value)) return null;
            if (draft.Inputs.Find(i => i.Name == DraftInput.NameOf(answer.Name)) is not { } input) return null;
            List<RawScalar?> values = answer.Value is RawList list && input.Type == "list" ? [.. list.Items.Select(i => i as RawScalar)]
                : [answer.Value as RawScalar];
            if (values.Contains(null)) return null;
            foreach (var value in values) text.Append(" --input ").Append(ShellQuoting.Quote($"{input.Name}={value!.Text}"));
        }

        return text.ToString();
    }

    private string Name(string title)
    {
        var name = ImportedRunbook.IdOf(title)["rb-".Length..];
        var free = name;
        for (var i = 2; !_names.Add(free); i++) free = $"{name}-{i}";
        return free;
    }
}
