using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Importers.Awx;

/// <summary>Converts an AWX job template to a runbook with a single step that runs its playbook.</summary>
internal static class AwxJobTemplate
{
    private static readonly TimeSpan Longest = TimeSpan.FromHours(24);

    // Fields that are imported or that only the AWX UI uses.
    private static readonly HashSet<string> Known = new(StringComparer.Ordinal)
    {
        "name", "description", "organization", "natural_key", "related", "job_type", "inventory", "project", "playbook", "scm_branch", "limit",
        "verbosity", "extra_vars", "job_tags", "skip_tags", "start_at_task", "force_handlers", "become_enabled", "diff_mode", "timeout",
        "survey_enabled", "survey_spec", "ask_limit_on_launch", "ask_inventory_on_launch", "ask_tags_on_launch", "ask_skip_tags_on_launch", "id",
        "type", "url", "created", "modified", "status", "summary_fields",
    };

    internal static RunbookDraft Read(RawMap template, string id, AwxExport export)
    {
        var name = template.Text("name") ?? "Job template";
        var folder = export.Projects.Of(template);
        var origin = $"Imported from the AWX job template {name} in {export.File}.{(folder is null ? "" : $" To get its playbooks: {folder.Get}")}";
        var draft = new RunbookDraft(origin, export.File, name) { Id = id, Description = AwxSecrets.Prose(template.Text("description")) };
        var playbook = new AwxPlaybook(draft);
        if (template.Text("playbook") is { } file && folder is not null) playbook.Add(file);
        var variables = Variables(template, draft);
        AwxSurvey.Read(template, variables, playbook, draft);
        Options(template, playbook, draft);
        foreach (var variable in variables) Set(variable, template["extra_vars"]!.Line, playbook, draft);
        Credentials(template, playbook, export, draft);
        var hosts = export.Inventories.Hosts(template, draft);
        AwxRest.Report(template, Known, draft);
        if (folder is null || playbook.Words is not [var first, ..] || first != template.Text("playbook"))
        {
            draft.MissStep(template.Line, name, "the playbook, because the job template does not specify a playbook or a project",
                "set 'connector: ansible', then specify 'folder' and 'command'");
            return draft;
        }

        draft.Steps.Add(new DraftStep(template.Line, name)
        {
            Playbooks = folder.Path,
            Words = playbook.Words,
            Credentials = playbook.Credentials,
            Hosts = hosts,
            // Use a single wave, because Ansible runs each task on all hosts before it starts the next task.
            Rollout = new DraftRollout(AtOnce: "100%"),
            Become = template.IsYes("become_enabled") ? "root" : null,
            Timeout = Timeout(template, draft),
        });
        return draft;
    }

    private static List<RawField> Variables(RawMap template, RunbookDraft draft)
    {
        if (AwxVariables.Read(template["extra_vars"]) is { } read) return [.. read];
        draft.Open(template["extra_vars"]!.Line, "extra_vars that cannot be parsed", "pass each variable with -e NAME=VALUE");
        return [];
    }

    private static void Set(RawField variable, int line, AwxPlaybook playbook, RunbookDraft draft)
    {
        if (AwxSecrets.IsLikely(variable.Name, variable.Value))
            playbook.Secret(variable.Name, line);
        else if (AwxVariables.HasTemplate(variable.Name) || AwxVariables.HasTemplate(variable.Value))
            draft.Open(line, $"the variable {variable.Name}, which is an Ansible template",
                "templates in a command are not expanded; put the variable in a file in the playbook directory, such as vars.yml, and add -e "
                    + "@vars.yml");
        else if (variable.Value is RawScalar text && AwxVariables.IsText(text))
            playbook.Text(variable.Name, text.Text);
        else if (AwxVariables.Json(variable.Value) is { } json)
            playbook.Json(variable.Name, json);
        else
            draft.Open(line, $"the variable {variable.Name}, whose type is ambiguous (such as 0644 or a date)",
                "pass the intended value with -e '{\"NAME\": VALUE}'");
    }

    private static void Options(RawMap template, AwxPlaybook playbook, RunbookDraft draft)
    {
        if (template.Text("job_type") is { } type and not "run")
        {
            if (type == "check") playbook.Add("--check");
            else draft.Open(template["job_type"]!.Line, $"job_type: {type}", "add an equivalent command");
        }

        if (template.IsYes("diff_mode")) playbook.Add("--diff");
        if (int.TryParse(template.Text("verbosity"), CultureInfo.InvariantCulture, out var level) && level > 0)
            playbook.Add("-" + new string('v', Math.Min(level, 4)));
        if (template.IsYes("force_handlers")) playbook.Add("--force-handlers");
        Option(template, "job_tags", "ask_tags_on_launch", "--tags", "tags", "all", playbook, draft);
        Option(template, "skip_tags", "ask_skip_tags_on_launch", "--skip-tags", "skip_tags", null, playbook, draft);
        Option(template, "start_at_task", "", "--start-at-task", "", null, playbook, draft);
    }

    /// <summary>Adds a command-line option with a string value. The value becomes an input if the template prompts for it on launch.</summary>
    private static void Option(
        RawMap template, string field, string question, string option, string input, string? everything, AwxPlaybook playbook, RunbookDraft draft)
    {
        var value = template.Text(field);
        if (value is not null && AwxVariables.HasTemplate(value))
        {
            draft.Open(template[field]!.Line, $"{field}: {value}", $"add {option} with the intended values");
            return;
        }

        if (template.IsYes(question))
        {
            var name = draft.Inputs.Exists(i => i.Name == input) ? "job_" + input : input;
            draft.Inputs.Add(new DraftInput(template[question]!.Line, name)
            {
                Default = value ?? everything,
                Description = "Comma-separated task tags",
            });
            playbook.Add(option, $"{{{{inputs.{name}}}}}");
        }
        else if (value is not null)
        {
            playbook.Add(option, value);
        }
    }

    private static void Credentials(RawMap template, AwxPlaybook playbook, AwxExport export, RunbookDraft draft)
    {
        foreach (var credential in (((template["related"] as RawMap)?["credentials"] as RawList)?.Items ?? []).OfType<RawMap>())
        {
            var (name, type) = (credential.Text("name") ?? "", credential["credential_type"] as RawMap);
            switch (type?.Text("kind"))
            {
                case "vault":
                    playbook.Vault(name, credential.Line);
                    break;
                case "ssh":
                    if (template.IsYes("become_enabled") && export.BecomesOther(credential))
                        draft.Open(credential.Line, $"the become user of the credential {name}", "the user is not root, so specify the username in 'become'");
                    export.Miss(credential.Line, $"the login credential {name}",
                        "each host has its own user and key; use 'cavra credential put' to save the key, then import the hosts with that user and key");
                    break;
                default:
                    export.Miss(credential.Line, $"the credential {name} ({type?.Text("name") ?? "unknown type"})",
                        "use 'cavra credential put' to save the playbooks' secrets, then list them under 'credentials' in each step");
                    break;
            }
        }
    }

    /// <summary>Returns the step timeout. An AWX job without a timeout runs indefinitely, so the maximum is the default.</summary>
    private static string Timeout(RawMap template, RunbookDraft draft)
    {
        if (!int.TryParse(template.Text("timeout"), CultureInfo.InvariantCulture, out var seconds) || seconds <= 0)
            return DurationText.Format(Longest);
        var timeout = TimeSpan.FromSeconds(seconds);
        if (timeout <= Longest) return DurationText.Format(timeout);
        draft.Miss(template["timeout"]!.Line, $"timeout: {seconds} seconds", "the maximum step timeout is 24h");
        return DurationText.Format(Longest);
    }
}
