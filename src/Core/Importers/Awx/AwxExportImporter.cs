using System.Text.RegularExpressions;
using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Importers.Awx;

/// <summary>Imports the output of <c>awx export</c>, which contains some or all objects of an AWX instance.</summary>
internal sealed partial class AwxExportImporter
{
    private static readonly HashSet<string> TopLevelKeys = new(StringComparer.Ordinal)
    {
        "users", "organizations", "teams", "credential_types", "credentials", "notification_templates", "projects", "inventory", "inventory_sources",
        "job_templates", "workflow_job_templates", "execution_environments", "applications", "schedules",
    };

    private readonly RawMap _root;
    private readonly List<MissingPart> _missing = [];
    private readonly HashSet<string> _reportedParts = new(StringComparer.Ordinal);
    private readonly HashSet<string> _usedIds = new(StringComparer.Ordinal);
    private readonly List<(string Type, AwxKey Key, RawMap Map, RunbookDraft Draft)> _drafts = [];

    private AwxExportImporter(RawMap root, string file)
    {
        (_root, FileName, Projects, Inventories) = (root, Path.GetFileName(file), new(root), new(root));
    }

    internal string FileName { get; }

    internal AwxProjectResolver Projects { get; }

    internal AwxInventoryResolver Inventories { get; }

    /// <summary>Converts an AWX export to runbook, host and schedule files. Returns null if the text is not an AWX export.</summary>
    /// <param name="now">The current time, used for schedules that have not started yet.</param>
    /// <exception cref="ImportException">The export is malformed or contains nothing that can become a runbook.</exception>
    internal static ImportedFolder? ImportIfExport(string file, string text, DateTimeOffset now)
    {
        if (!ImportDialect.IsJson(text) && !TopLevelKeyRegex().IsMatch(text)) return null;
        RawNode? root;
        try
        {
            root = ImportDialect.Read(text);
        }
        catch (ImportException e) when (e.Code == ImportException.Malformed && !ImportDialect.IsJson(text))
        {
            // Drop the YAML parser's message: it may quote a secret from the file.
            throw new ImportException(e.Code, e.Line, "invalid YAML");
        }

        if (root is not RawMap { Fields.Count: > 0 } map)
            return null;
        // Other AWX versions may export additional lists, so allow unknown keys when `job_templates` is present.
        if (map["job_templates"] is not RawList && !map.Fields.All(f => TopLevelKeys.Contains(f.Name))) return null;
        return new AwxExportImporter(map, file).ImportAll(now);
    }

    /// <summary>Reports an unsupported part that several runbooks share. Duplicate reports are ignored.</summary>
    internal void ReportMissing(int line, string description, string workaround)
    {
        if (_reportedParts.Add(description)) _missing.Add(new MissingPart(line, description, workaround));
    }

    /// <summary>Returns the draft created from a job template or workflow, or null if there is none.</summary>
    internal RunbookDraft? FindDraft(AwxKey key) => _drafts.Find(m => m.Key.Matches(key) && (key.Type.Length == 0 || m.Type == key.Type)).Draft;

    /// <summary>
    /// Returns whether a credential's become user is set to a user other than root. The username is never written to the output.
    /// </summary>
    internal bool HasNonRootBecomeUser(RawMap reference) => AwxKey.FromReference(reference) is { } key
        && GetObjects("credentials").Find(c => AwxKey.FromObject(c).Matches(key))?["inputs"] is RawMap inputs
        && inputs.GetText("become_username") is { } account && account != "root";

    private ImportedFolder ImportAll(DateTimeOffset now)
    {
        var (templates, workflows) = (GetObjects("job_templates"), GetObjects("workflow_job_templates"));
        if (templates.Count == 0)
        {
            throw new ImportException(ImportException.Empty, 0,
                "the export has no job templates. Run awx export without filters, or include --job_templates");
        }

        foreach (var template in templates)
            AddDraft("job_template", template, AwxJobTemplateImporter.Import(template, ReserveUniqueId(template), this));
        // Import each workflow after the workflows that it uses.
        for (var remaining = workflows; remaining.Count > 0;)
        {
            var ready = remaining.Where(
                w => !AwxWorkflowImporter.GetNestedWorkflowKeys(w).Any(u => remaining.Exists(o => AwxKey.FromObject(o).Matches(u)))).ToList();
            if (ready.Count == 0) ready = remaining;
            foreach (var workflow in ready)
            {
                if (AwxWorkflowImporter.ImportWorkflow(workflow, ReserveUniqueId(workflow), this) is { } draft)
                    AddDraft("workflow_job_template", workflow, draft);
            }

            remaining = [.. remaining.Except(ready)];
        }

        foreach (var source in GetObjects("inventory_sources"))
        {
            ReportMissing(source.Line, $"the inventory source {source.GetText("name")} (its hosts are imported as they were at export time)",
                "to keep the inventory in sync, set CAVRA_HOSTS__SOURCES");
        }

        var schedules = BuildScheduleScript(now);
        List<ImportedFile> files = [.. _drafts.Select(m => FinalizeDraft(m.Draft)).OfType<ImportedFile>()];
        List<ImportedFile> hostFiles = [.. Inventories.All.Select(i => AwxHostFileWriter.CreateHostFile(i, this)).OfType<ImportedFile>()];
        List<string> nextCommands =
        [
            .. Projects.Folders.Select(f => f.FetchInstruction),
            .. hostFiles.Select(h => $"cavra host import {ShellQuoting.Quote(h.Name)} --environment ENVIRONMENT --user ACCOUNT --key CREDENTIAL"),
            "cavra runbook apply *.yaml",
        ];
        if (schedules is not null) nextCommands.Add($"sh {schedules.Name} --profile PROFILE");
        files.AddRange(hostFiles);
        if (schedules is not null) files.Add(schedules);
        return new ImportedFolder(files, [.. _missing.OrderBy(m => m.Line)], nextCommands);
    }

    private ImportedFile? BuildScheduleScript(DateTimeOffset now)
    {
        var schedules = new AwxScheduleScriptBuilder(now, Inventories);
        foreach (var (_, _, map, draft) in _drafts)
        {
            foreach (var schedule in (((map["related"] as RawMap)?["schedules"] as RawList)?.Items ?? []).OfType<RawMap>())
                schedules.AddSchedule(schedule, draft);
        }

        foreach (var schedule in GetObjects("schedules"))
        {
            if (AwxKey.FromReference(schedule["unified_job_template"]) is { } key && FindDraft(key) is { } draft)
                schedules.AddSchedule(schedule, draft);
            else ReportMissing(schedule.Line, $"the schedule {schedule.GetText("name")}", "import the schedule's job template first");
        }

        return schedules.ScriptFile;
    }

    private void AddDraft(string type, RawMap map, RunbookDraft draft) => _drafts.Add((type, AwxKey.FromObject(map), map, draft));

    private ImportedFile? FinalizeDraft(RunbookDraft draft)
    {
        try
        {
            var text = DraftRepairer.RepairAndSerialize(draft);
            _missing.AddRange(draft.MissingParts.Select(m => m with { Description = $"{draft.Id}: {m.Description}" }));
            return new(draft.Id + ".yaml", text);
        }
        catch (ImportException e)
        {
            _missing.Add(new(draft.Steps[0].Line, $"{draft.Id}: {e.Message}", "split it into smaller runbooks manually"));
            return null;
        }
    }

    private List<RawMap> GetObjects(string name) => [.. ((_root[name] as RawList)?.Items ?? []).OfType<RawMap>()];

    /// <summary>Reserves and returns a runbook ID that is unique within the export.</summary>
    private string ReserveUniqueId(RawMap map)
    {
        var id = ImportedRunbook.CreateIdFromTitle(map.GetText("name") ?? "");
        var uniqueId = id;
        for (var i = 2; !_usedIds.Add(uniqueId); i++) uniqueId = $"{id}-{i}";
        return uniqueId;
    }

    [GeneratedRegex(
        @"^(job_templates|workflow_job_templates|inventory|projects|credentials|organizations|schedules):",
        RegexOptions.Multiline | RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex TopLevelKeyRegex();
}
