using Cavra.Actors.Importers.Rundeck;

namespace Cavra.Actors.Importers.Awx;

/// <summary>Names the fields of a template that have no counterpart, by name alone: one of them is a key by which hosts start jobs.</summary>
internal static class AwxRest
{
    /// <param name="template">A template or a workflow.</param>
    /// <param name="known">Fields that were read, or mean nothing outside AWX.</param>
    /// <param name="draft">Gets the others.</param>
    internal static void Report(SourceMap template, IReadOnlySet<string> known, RunbookDraft draft)
    {
        foreach (var part in template.Fields.Where(f => !known.Contains(f.Name) && IsSet(f))) draft.Miss(part.Line, part.Name, Instead(part.Name));
        foreach (var part in (template["related"] as SourceMap)?.Fields ?? [])
        {
            if (part.Name.StartsWith("notification_templates", StringComparison.Ordinal) && part.Value is SourceList { Items.Count: > 0 })
                draft.Miss(part.Line, part.Name, "notifications are set for the installation, not in a runbook");
        }
    }

    private static bool IsSet(SourceField field) =>
        !RundeckJob.IsEmpty(field.Value) && field.Value is not SourceText { IsNo: true }
        && field is not { Name: "job_slice_count", Value: SourceText { Text: "1" } };

    private static string Instead(string field) => field switch
    {
        "forks" => "a playbook works on up to 20 hosts at once; with at_once some finish the whole playbook before the next begin",
        "execution_environment" or "custom_virtualenv" => "the worker's Ansible runs it: put roles and collections into the folder",
        "allow_simultaneous" => "a run locks its hosts: write lock: false at the step if it may run twice at once",
        "ask_variables_on_launch" => "write an input for each variable that people give, and hand it over with -e",
        "ask_job_type_on_launch" => "write preview with --check, which shows beforehand what would change",
        "ask_scm_branch_on_launch" => "the folder has one state: make a runbook for each that is needed",
        "host_config_key" => "hosts start a run with a token of their own, by the API",
        "webhook_service" or "webhook_credential" => "let a hook start the runbook: cavra hook add",
        "job_slice_count" => "one run goes over all hosts",
        "use_fact_cache" => "facts are gathered in each run",
        _ => "a runbook has no such field: see what it decides, and write it into the step",
    };
}
