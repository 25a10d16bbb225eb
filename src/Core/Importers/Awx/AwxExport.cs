using System.Text.RegularExpressions;
using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Importers.Awx;

/// <summary>Imports the output of <c>awx export</c>, which contains some or all objects of an AWX instance.</summary>
internal sealed partial class AwxExport
{
    private static readonly HashSet<string> Lists = new(StringComparer.Ordinal)
    {
        "users", "organizations", "teams", "credential_types", "credentials", "notification_templates", "projects", "inventory", "inventory_sources",
        "job_templates", "workflow_job_templates", "execution_environments", "applications", "schedules",
    };

    private readonly RawMap _root;
    private readonly List<MissingPart> _missing = [];
    private readonly HashSet<string> _named = new(StringComparer.Ordinal);
    private readonly HashSet<string> _ids = new(StringComparer.Ordinal);
    private readonly List<(string Type, AwxKey Key, RawMap Map, RunbookDraft Draft)> _made = [];

    private AwxExport(RawMap root, string file)
    {
        (_root, File, Projects, Inventories) = (root, Path.GetFileName(file), new(root), new(root));
    }

    internal string File { get; }

    internal AwxProjects Projects { get; }

    internal AwxInventories Inventories { get; }

    /// <summary>Converts an AWX export to runbook, host and schedule files. Returns null if the text is not an AWX export.</summary>
    /// <param name="now">The current time, used for schedules that have not started yet.</param>
    /// <exception cref="ImportException">The export is malformed or contains nothing that can become a runbook.</exception>
    internal static ImportedFolder? Of(string file, string text, DateTimeOffset now)
    {
        if (!ImportDialect.IsJson(text) && !TopLevel().IsMatch(text)) return null;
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

        if (root is not RawMap { Fields.Count: > 0 } map) return null;
        // Other AWX versions may export additional lists, so allow unknown keys when `job_templates` is present.
        if (map["job_templates"] is not RawList && !map.Fields.All(f => Lists.Contains(f.Name))) return null;
        return new AwxExport(map, file).Read(now);
    }

    /// <summary>Reports an unsupported part that several runbooks share. Duplicate reports are ignored.</summary>
    internal void Miss(int line, string what, string instead)
    {
        if (_named.Add(what)) _missing.Add(new MissingPart(line, what, instead));
    }

    /// <summary>Returns the draft created from a job template or workflow, or null if there is none.</summary>
    internal RunbookDraft? Find(AwxKey key) => _made.Find(m => m.Key.Fits(key) && (key.Type.Length == 0 || m.Type == key.Type)).Draft;

    /// <summary>
    /// Returns whether a credential's become user is set to a user other than root. The username is never written to the output.
    /// </summary>
    internal bool BecomesOther(RawMap reference) => AwxKey.Of(reference) is { } key
        && Objects("credentials").Find(c => AwxKey.OfObject(c).Fits(key))?["inputs"] is RawMap inputs
        && inputs.Text("become_username") is { } account && account != "root";

    private ImportedFolder Read(DateTimeOffset now)
    {
        var (templates, workflows) = (Objects("job_templates"), Objects("workflow_job_templates"));
        if (templates.Count == 0)
        {
            throw new ImportException(ImportException.Empty, 0,
                "the export has no job templates. Run awx export without filters, or include --job_templates");
        }

        foreach (var template in templates) Add("job_template", template, AwxJobTemplate.Read(template, Free(template), this));
        // Import each workflow after the workflows that it uses.
        for (var left = workflows; left.Count > 0;)
        {
            var ready = left.Where(w => !AwxWorkflow.Uses(w).Any(u => left.Exists(o => AwxKey.OfObject(o).Fits(u)))).ToList();
            if (ready.Count == 0) ready = left;
            foreach (var workflow in ready)
            {
                if (AwxWorkflow.Read(workflow, Free(workflow), this) is { } draft) Add("workflow_job_template", workflow, draft);
            }

            left = [.. left.Except(ready)];
        }

        foreach (var source in Objects("inventory_sources"))
        {
            Miss(source.Line, $"the inventory source {source.Text("name")} (only the hosts that it listed at export time are included)",
                "to keep the inventory in sync, set CAVRA_HOSTS__SOURCES");
        }

        var schedules = Schedules(now);
        List<ImportedFile> files = [.. _made.Select(m => Settled(m.Draft)).OfType<ImportedFile>()];
        List<ImportedFile> hosts = [.. Inventories.All.Select(i => AwxHostFile.Write(i, this)).OfType<ImportedFile>()];
        List<string> next =
        [
            .. Projects.Folders.Select(f => f.Get),
            .. hosts.Select(h => $"cavra host import {h.Name} --environment ENVIRONMENT --user ACCOUNT --key CREDENTIAL"),
            "cavra runbook apply *.yaml",
        ];
        if (schedules is not null) next.Add($"sh {schedules.Name} --profile PROFILE");
        files.AddRange(hosts);
        if (schedules is not null) files.Add(schedules);
        return new ImportedFolder(files, [.. _missing.OrderBy(m => m.Line)], next);
    }

    private ImportedFile? Schedules(DateTimeOffset now)
    {
        var schedules = new AwxSchedules(now, Inventories);
        foreach (var (_, _, map, draft) in _made)
        {
            foreach (var schedule in (((map["related"] as RawMap)?["schedules"] as RawList)?.Items ?? []).OfType<RawMap>())
                schedules.Add(schedule, draft);
        }

        foreach (var schedule in Objects("schedules"))
        {
            if (AwxKey.Of(schedule["unified_job_template"]) is { } key && Find(key) is { } draft) schedules.Add(schedule, draft);
            else Miss(schedule.Line, $"the schedule {schedule.Text("name")}", "import the schedule's job template first");
        }

        return schedules.File;
    }

    private void Add(string type, RawMap map, RunbookDraft draft) => _made.Add((type, AwxKey.OfObject(map), map, draft));

    private ImportedFile? Settled(RunbookDraft draft)
    {
        try
        {
            var text = DraftCheck.Settle(draft);
            _missing.AddRange(draft.Missing.Select(m => m with { What = $"{draft.Id}: {m.What}" }));
            return new(draft.Id + ".yaml", text);
        }
        catch (ImportException e)
        {
            _missing.Add(new(draft.Steps[0].Line, $"{draft.Id}: {e.Message}", "split it into smaller runbooks manually"));
            return null;
        }
    }

    private List<RawMap> Objects(string name) => [.. ((_root[name] as RawList)?.Items ?? []).OfType<RawMap>()];

    /// <summary>Reserves and returns a runbook ID that is unique within the export.</summary>
    private string Free(RawMap map)
    {
        var id = ImportedRunbook.IdOf(map.Text("name") ?? "");
        var free = id;
        for (var i = 2; !_ids.Add(free); i++) free = $"{id}-{i}";
        return free;
    }

    [GeneratedRegex(@"^(job_templates|workflow_job_templates|inventory|projects|credentials|organizations|schedules):",
        RegexOptions.Multiline | RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 30_000)]
    private static partial Regex TopLevel();
}
