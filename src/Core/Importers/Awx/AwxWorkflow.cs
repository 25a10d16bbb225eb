using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Importers.Awx;

/// <summary>
/// Converts a linear AWX workflow to a runbook whose steps use the runbooks of its templates. A workflow with branches must be converted
/// manually.
/// </summary>
internal static class AwxWorkflow
{
    // Fields with which a workflow or node overrides the settings of the templates that it starts.
    private static readonly string[] Given =
    [
        "inventory", "limit", "scm_branch", "job_type", "job_tags", "skip_tags", "diff_mode", "verbosity", "timeout", "forks",
        "execution_environment", "job_slice_count",
    ];

    private static readonly HashSet<string> Known =
    [
        "name", "description", "organization", "natural_key", "related", "extra_vars", "survey_enabled", "survey_spec", "id", "type", "url",
        "created", "modified", "status", "summary_fields", .. Given,
    ];

    /// <summary>
    /// Returns the keys of the workflows that a workflow starts. Keys are filtered by type because a job template may share a workflow's
    /// name.
    /// </summary>
    internal static IEnumerable<AwxKey> Uses(RawMap workflow) =>
        Nodes(workflow).Select(n => AwxKey.Of(n["unified_job_template"])).OfType<AwxKey>().Where(k => k.Type is "" or "workflow_job_template");

    /// <summary>Returns the draft for a workflow. If the workflow has branches or no nodes, reports that and returns null.</summary>
    internal static RunbookDraft? Read(RawMap workflow, string id, AwxExport export)
    {
        var name = workflow.Text("name") ?? "Workflow";
        if (Line(Nodes(workflow)) is not { Count: > 0 } nodes)
        {
            export.Miss(workflow.Line, $"the workflow {name}, because it contains branches or is empty",
                "create a runbook with one step for each node, set each step's 'use' field to the node's runbook ID, and add 'when' conditions for the branches");
            return null;
        }

        var draft = new RunbookDraft($"Imported from the AWX workflow {name} in {export.File}.", export.File, name)
        {
            Id = id,
            Description = AwxSecrets.Prose(workflow.Text("description")),
        };
        List<RawField> variables = [.. AwxVariables.Read(workflow["extra_vars"]) ?? []];
        AwxSurvey.Read(workflow, variables, null, draft);
        Overrides(workflow, $"the workflow {name}", draft);
        AwxRest.Report(workflow, Known, draft);
        foreach (var node in nodes) Add(node, variables, export, draft);
        if (draft.Steps.Count == 0)
            draft.MissStep(workflow.Line, name, "the workflow's steps, because none of its nodes could be imported as a runbook",
                "add the steps manually");
        return draft;
    }

    private static List<RawMap> Nodes(RawMap workflow) =>
        [.. (((workflow["related"] as RawMap)?["workflow_nodes"] as RawList)?.Items ?? []).OfType<RawMap>()];

    /// <summary>Returns the nodes in execution order, or null unless they form a single chain of success links.</summary>
    private static List<RawMap>? Line(List<RawMap> nodes)
    {
        var next = nodes.ToDictionary(n => n, n => Followers(n, "success_nodes"));
        if (nodes.Exists(n => next[n].Count > 1 || Followers(n, "failure_nodes").Count + Followers(n, "always_nodes").Count > 0)) return null;
        var followers = next.Values.SelectMany(f => f).ToList();
        var line = nodes.Where(n => !followers.Contains(IdOf(n))).ToList();
        if (line.Count != 1) return null;
        while (next[line[^1]] is [var follower] && line.Count <= nodes.Count)
        {
            if (nodes.Find(n => IdOf(n) == follower) is not { } node) return null;
            line.Add(node);
        }

        return line.Count == nodes.Count ? line : null;
    }

    private static List<string> Followers(RawMap node, string kind) =>
        [.. (((node["related"] as RawMap)?[kind] as RawList)?.Items ?? []).OfType<RawMap>().Select(n => n.Text("identifier") ?? "")];

    private static string IdOf(RawMap node) => node.Text("identifier") ?? (node["natural_key"] as RawMap)?.Text("identifier") ?? "";

    private static void Add(RawMap node, List<RawField> variables, AwxExport export, RunbookDraft draft)
    {
        if ((node["related"] as RawMap)?["create_approval_template"] is RawMap approval)
        {
            var question = AwxSecrets.Prose(approval.Text("description")) ?? "Continue with the workflow?";
            var within = long.TryParse(approval.Text("timeout"), CultureInfo.InvariantCulture, out var seconds) && seconds > 0 ? seconds : 0;
            draft.Steps.Add(new DraftStep(approval.Line, approval.Text("name") ?? "Approval")
            {
                Ask = question,
                Timeout = within > 0 ? DurationText.Format(TimeSpan.FromSeconds(within)) : null,
            });
            return;
        }

        var key = AwxKey.Of(node["unified_job_template"]);
        if (key?.Type is "project" or "inventory_source")
        {
            draft.Miss(node.Line, $"the workflow node that syncs {key.Name}", key.Type == "project"
                ? "playbooks are saved with their runbook; use 'cavra source add' to sync the repository"
                : "no step is needed, because Cavra syncs inventory sources automatically");
            return;
        }

        var title = key?.Name ?? IdOf(node);
        if (key is null || export.Find(key) is not { } used)
        {
            draft.MissStep(node.Line, title, $"the workflow node {title}, because its job template was not imported",
                "add the step manually, or set 'use' to a runbook ID");
            return;
        }

        var step = new DraftStep(node.Line, title) { Use = used.Id };
        Inputs(node, step, used, variables, draft);
        Overrides(node, $"the node {title}", draft);
        draft.Steps.Add(step);
    }

    /// <summary>Maps variables to the inputs of the runbook that a step uses. Workflow variables take precedence over node variables.</summary>
    private static void Inputs(RawMap node, DraftStep step, RunbookDraft used, List<RawField> variables, RunbookDraft draft)
    {
        List<RawField> given = [.. variables, .. AwxVariables.Read(node["extra_data"]) ?? []];
        foreach (var input in used.Inputs)
        {
            var value = given.Find(v => DraftInput.NameOf(v.Name) == input.Name);
            if (draft.Inputs.Find(i => i.Name == input.Name) is { } own && value is null)
            {
                if (own.Type == input.Type) step.With[input.Name] = $"{{{{inputs.{own.Name}}}}}";
                else draft.Open(step.Line,
                    $"{input.Name} for {used.Id}: an input of a different type has the same "
                        + "name", "declare a separate input and pass it under 'with'");
            }
            else if (value?.Value is RawScalar { Text.Length: > 0 } text
                && !AwxVariables.HasTemplate(text) && !AwxSecrets.IsLikely(value.Name, text))
            {
                step.With[input.Name] = text.Text;
            }
            else if (value is not null)
            {
                draft.Open(step.Line, $"{input.Name} for {used.Id}", "set its value under 'with'");
            }
            else if (input.IsRequired && input.Default is null)
            {
                draft.Inputs.Add(input.Copy());
                step.With[input.Name] = $"{{{{inputs.{input.Name}}}}}";
            }
        }

        foreach (var other in given.Where(v => !used.Inputs.Exists(i => i.Name == DraftInput.NameOf(v.Name))).DistinctBy(v => v.Name))
        {
            draft.Miss(step.Line, $"the variable {other.Name} for {used.Id}",
                "if the playbook uses it, declare an input in that runbook and set its value under 'with'");
        }
    }

    private static void Overrides(RawMap map, string owner, RunbookDraft draft)
    {
        foreach (var field in map.Fields.Where(f => Given.Contains(f.Name) && f.Value is RawMap or RawScalar { Text.Length: > 0, IsNo: false }))
        {
            draft.Open(field.Line, $"{field.Name} of {owner}",
                "the steps of another runbook cannot be overridden; declare an input in that runbook and set its value under 'with'");
        }
    }
}
