using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Importers.Awx;

/// <summary>Converts an AWX job template to a runbook with a single step that runs its playbook.</summary>
internal static class AwxJobTemplateImporter
{
    private static readonly TimeSpan MaxTimeout = TimeSpan.FromHours(24);

    // Fields that are imported or that only the AWX UI uses.
    private static readonly HashSet<string> KnownFields = new(StringComparer.Ordinal)
    {
        "name", "description", "organization", "natural_key", "related", "job_type", "inventory", "project", "playbook", "scm_branch", "limit",
        "verbosity", "extra_vars", "job_tags", "skip_tags", "start_at_task", "force_handlers", "become_enabled", "diff_mode", "timeout",
        "survey_enabled", "survey_spec", "ask_limit_on_launch", "ask_inventory_on_launch", "ask_tags_on_launch", "ask_skip_tags_on_launch", "id",
        "type", "url", "created", "modified", "status", "summary_fields",
    };

    internal static RunbookDraft Import(RawMap template, string id, AwxExportImporter export)
    {
        var name = template.GetText("name") ?? "Job template";
        var folder = export.Projects.GetOrAddFolder(template);
        var origin = $"Imported from the AWX job template {name} in {export.FileName}.{(folder is null ? "" : $" To get its playbooks: {folder.FetchInstruction}")}";
        var draft = new RunbookDraft(
            origin, export.FileName, name)
        { Id = id, Description = AwxSecretDetector.OmitIfSecret(template.GetText("description")) };
        var playbook = new AwxPlaybookCommandBuilder(draft);
        if (template.GetText("playbook") is { } file && folder is not null) playbook.AddArguments(file);
        var variables = ReadExtraVars(template, draft);
        AwxSurveyImporter.ImportQuestions(template, variables, playbook, draft);
        AddPlaybookOptions(template, playbook, draft);
        foreach (var variable in variables) AddExtraVar(variable, template["extra_vars"]!.Line, playbook, draft);
        AddCredentials(template, playbook, export, draft);
        var hosts = export.Inventories.ResolveHosts(template, draft);
        AwxUnsupportedFieldReporter.ReportFields(template, KnownFields, draft);
        if (folder is null || playbook.Arguments is not [var first, ..] || first != template.GetText("playbook"))
        {
            draft.AddPlaceholderStep(template.Line, name, "the playbook, because the job template does not specify a playbook or a project",
                "set 'connector: ansible', then specify 'folder' and 'command'");
            return draft;
        }

        draft.Steps.Add(new DraftStep(template.Line, name)
        {
            PlaybookFolder = folder.Path,
            Arguments = playbook.Arguments,
            Credentials = playbook.Credentials,
            Hosts = hosts,
            Inventory = export.Inventories.FindVisibleHosts(template, hosts),
            // Use a single wave, because Ansible runs each task on all hosts before it starts the next task.
            Rollout = new DraftRollout(AtOnce: "100%"),
            BecomeUser = template.IsFieldTruthy("become_enabled") ? "root" : null,
            Timeout = ReadTimeout(template, draft),
        });
        return draft;
    }

    private static List<RawField> ReadExtraVars(RawMap template, RunbookDraft draft)
    {
        var variables = AwxVariableParser.ParseVariables(template["extra_vars"]);
        if (variables is not null) return [.. variables];
        draft.AddOpenPoint(template["extra_vars"]!.Line, "extra_vars that cannot be parsed", "pass each variable with -e NAME=VALUE");
        return [];
    }

    private static void AddExtraVar(RawField variable, int line, AwxPlaybookCommandBuilder playbook, RunbookDraft draft)
    {
        if (AwxSecretDetector.IsLikelySecret(variable.Name, variable.Value))
            playbook.SetSecretVariable(variable.Name, line);
        else if (AwxVariableParser.HasTemplate(variable.Name) || AwxVariableParser.HasTemplate(variable.Value))
            draft.AddOpenPoint(line, $"the variable {variable.Name}, which is an Ansible template",
                "templates in a command are not expanded; put the variable in a file in the playbook directory, such as vars.yml, and add -e "
                    + "@vars.yml");
        else if (variable.Value is RawScalar text && AwxVariableParser.IsString(text))
            playbook.SetStringVariable(variable.Name, text.Text);
        else if (AwxVariableParser.ToJson(variable.Value) is { } json)
            playbook.SetJsonVariable(variable.Name, json);
        else
            draft.AddOpenPoint(line, $"the variable {variable.Name}, whose value (such as 0644 or a date) could be read as more than one type",
                "pass the intended value with -e '{\"NAME\": VALUE}'");
    }

    private static void AddPlaybookOptions(RawMap template, AwxPlaybookCommandBuilder playbook, RunbookDraft draft)
    {
        if (template.GetText("job_type") is { } type and not "run")
        {
            if (type == "check") playbook.AddArguments("--check");
            else draft.AddOpenPoint(template["job_type"]!.Line, $"job_type: {type}", "add an equivalent command");
        }

        if (template.IsFieldTruthy("diff_mode")) playbook.AddArguments("--diff");
        if (int.TryParse(template.GetText("verbosity"), CultureInfo.InvariantCulture, out var level) && level > 0)
            playbook.AddArguments("-" + new string('v', Math.Min(level, 4)));
        if (template.IsFieldTruthy("force_handlers")) playbook.AddArguments("--force-handlers");
        AddPromptableOption(template, "job_tags", "ask_tags_on_launch", "--tags", "tags", "all", playbook, draft);
        AddPromptableOption(template, "skip_tags", "ask_skip_tags_on_launch", "--skip-tags", "skip_tags", null, playbook, draft);
        AddPromptableOption(template, "start_at_task", "", "--start-at-task", "", null, playbook, draft);
    }

    /// <summary>Adds a command-line option with a string value. The value becomes an input if the template prompts for it on launch.</summary>
    private static void AddPromptableOption(
        RawMap template, string field, string promptField, string option, string inputName, string? defaultValue, AwxPlaybookCommandBuilder playbook,
        RunbookDraft draft)
    {
        var value = template.GetText(field);
        if (value is not null && AwxVariableParser.HasTemplate(value))
        {
            draft.AddOpenPoint(template[field]!.Line, $"{field}: {value}", $"add {option} with the intended values");
            return;
        }

        if (template.IsFieldTruthy(promptField))
        {
            var name = draft.Inputs.Exists(i => i.Name == inputName) ? "job_" + inputName : inputName;
            draft.Inputs.Add(new DraftInput(template[promptField]!.Line, name)
            {
                Default = value ?? defaultValue,
                Description = "Comma-separated task tags",
            });
            playbook.AddArguments(option, $"{{{{inputs.{name}}}}}");
        }
        else if (value is not null)
        {
            playbook.AddArguments(option, value);
        }
    }

    private static void AddCredentials(RawMap template, AwxPlaybookCommandBuilder playbook, AwxExportImporter export, RunbookDraft draft)
    {
        foreach (var credential in (((template["related"] as RawMap)?["credentials"] as RawList)?.Items ?? []).OfType<RawMap>())
        {
            var (name, type) = (credential.GetText("name") ?? "", credential["credential_type"] as RawMap);
            switch (type?.GetText("kind"))
            {
                case "vault":
                    playbook.AddVaultPassword(name, credential.Line);
                    break;
                case "ssh":
                    if (template.IsFieldTruthy("become_enabled") && export.HasNonRootBecomeUser(credential))
                        draft.AddOpenPoint(credential.Line, $"the become user of the credential {name}",
                            "set 'become' to that user's name, because the user is not root");
                    export.ReportMissing(credential.Line, $"the login credential {name}",
                        "Cavra sets the user and key per host; save the key with 'cavra credential put', then specify the user and key when you import the hosts");
                    break;
                default:
                    export.ReportMissing(credential.Line, $"the credential {name} ({type?.GetText("name") ?? "unknown type"})",
                        "use 'cavra credential put' to save the playbooks' secrets, then list them under 'credentials' in each step");
                    break;
            }
        }
    }

    /// <summary>Returns the step timeout. An AWX job without a timeout runs indefinitely, so the maximum is the default.</summary>
    private static string ReadTimeout(RawMap template, RunbookDraft draft)
    {
        if (!int.TryParse(template.GetText("timeout"), CultureInfo.InvariantCulture, out var seconds) || seconds <= 0)
            return DurationFormat.Format(MaxTimeout);
        var timeout = TimeSpan.FromSeconds(seconds);
        if (timeout <= MaxTimeout) return DurationFormat.Format(timeout);
        draft.ReportMissing(template["timeout"]!.Line, $"timeout: {seconds} seconds", "the maximum step timeout is 24h");
        return DurationFormat.Format(MaxTimeout);
    }
}
