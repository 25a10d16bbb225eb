using Cavra.Actors.Importers.Rundeck;
using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Importers.Awx;

/// <summary>
/// Reports template fields that have no runbook equivalent. Only the names are reported, because <c>host_config_key</c> is a secret that
/// lets hosts start jobs.
/// </summary>
internal static class AwxUnsupportedFieldReporter
{
    /// <summary>Adds the unsupported fields of a job template or workflow to the draft's missing parts.</summary>
    /// <param name="knownFields">The fields that were imported or that have no meaning outside AWX.</param>
    internal static void ReportFields(RawMap template, IReadOnlySet<string> knownFields, RunbookDraft draft)
    {
        foreach (var field in template.Fields.Where(f => !knownFields.Contains(f.Name) && HasNonDefaultValue(f)))
            draft.ReportMissing(field.Line, field.Name, GetWorkaround(field.Name));
        foreach (var field in (template["related"] as RawMap)?.Fields ?? [])
        {
            if (field.Name.StartsWith("notification_templates", StringComparison.Ordinal) && field.Value is RawList { Items.Count: > 0 })
                draft.ReportMissing(field.Line, field.Name, "notifications are configured on the server, not in runbooks");
        }
    }

    private static bool HasNonDefaultValue(RawField field) =>
        !RundeckJobImporter.IsEmpty(field.Value) && field.Value is not RawScalar { IsFalsy: true }
        && field is not { Name: "job_slice_count", Value: RawScalar { Text: "1" } };

    private static string GetWorkaround(string field) => field switch
    {
        "forks" => "a playbook runs on up to 20 hosts in parallel; to process the hosts in batches, set 'at_once' to the batch size",
        "execution_environment" or "custom_virtualenv" =>
            "playbooks run with the worker's Ansible, so put roles and collections in the playbook directory",
        "allow_simultaneous" => "a run locks its hosts; set 'lock: false' on the step to allow concurrent runs",
        "ask_variables_on_launch" => "declare an input for each variable that users provide, and pass it with -e",
        "ask_job_type_on_launch" => "add a preview with --check to show the changes before they are applied",
        "ask_scm_branch_on_launch" => "a runbook stores a single version of the playbook directory, so create a runbook for each branch",
        "host_config_key" => "to start a run from a host, call the API from that host with a token",
        "webhook_service" or "webhook_credential" => "use 'cavra hook add' to create a webhook that starts the runbook",
        "job_slice_count" => "a single Cavra run covers all hosts, so job slicing is not needed",
        "use_fact_cache" => "Ansible facts are not cached; each run gathers them again",
        _ => "runbooks have no equivalent setting; reproduce its effect in the step",
    };
}
