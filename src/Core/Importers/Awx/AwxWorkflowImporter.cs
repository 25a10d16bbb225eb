using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Importers.Awx;

/// <summary>
/// Converts a linear AWX workflow to a runbook whose steps use the runbooks of its templates. A workflow with branches must be converted
/// manually.
/// </summary>
internal static class AwxWorkflowImporter
{
    // Fields with which a workflow or node overrides the settings of the templates that it starts.
    private static readonly string[] OverrideFields =
    [
        "inventory", "limit", "scm_branch", "job_type", "job_tags", "skip_tags", "diff_mode", "verbosity", "timeout", "forks",
        "execution_environment", "job_slice_count",
    ];

    private static readonly HashSet<string> KnownFields =
    [
        "name", "description", "organization", "natural_key", "related", "extra_vars", "survey_enabled", "survey_spec", "id", "type", "url",
        "created", "modified", "status", "summary_fields", .. OverrideFields,
    ];

    /// <summary>
    /// Returns the keys of the workflows that a workflow starts. Keys are filtered by type because a job template may share a workflow's
    /// name.
    /// </summary>
    internal static IEnumerable<AwxKey> GetNestedWorkflowKeys(RawMap workflow) =>
        GetNodes(workflow).Select(n => AwxKey.FromReference(n["unified_job_template"])).OfType<AwxKey>()
            .Where(k => k.Type is "" or "workflow_job_template");

    /// <summary>Returns the draft for a workflow. If the workflow has branches or no nodes, reports that and returns null.</summary>
    internal static RunbookDraft? ImportWorkflow(RawMap workflow, string id, AwxExportImporter export)
    {
        var name = workflow.GetText("name") ?? "Workflow";
        if (GetLinearOrder(GetNodes(workflow)) is not { Count: > 0 } nodes)
        {
            export.ReportMissing(workflow.Line, $"the workflow {name}, because it contains branches or is empty",
                "create a runbook with one step for each node, set each step's 'use' field to the node's runbook ID, and add 'when' conditions for the branches");
            return null;
        }

        var draft = new RunbookDraft($"Imported from the AWX workflow {name} in {export.FileName}.", export.FileName, name)
        {
            Id = id,
            Description = AwxSecretDetector.OmitIfSecret(workflow.GetText("description")),
        };
        List<RawField> variables = [.. AwxVariableParser.ParseVariables(workflow["extra_vars"]) ?? []];
        AwxSurveyImporter.ImportQuestions(workflow, variables, null, draft);
        ReportOverrides(workflow, $"the workflow {name}", draft);
        AwxUnsupportedFieldReporter.ReportFields(workflow, KnownFields, draft);
        foreach (var node in nodes) ImportNode(node, variables, export, draft);
        if (draft.Steps.Count == 0)
            draft.AddPlaceholderStep(workflow.Line, name, "the workflow's steps, because none of its nodes could be imported as a runbook",
                "add the steps manually");
        return draft;
    }

    private static List<RawMap> GetNodes(RawMap workflow) =>
        [.. (((workflow["related"] as RawMap)?["workflow_nodes"] as RawList)?.Items ?? []).OfType<RawMap>()];

    /// <summary>Returns the nodes in execution order, or null unless they form a single chain of success links.</summary>
    private static List<RawMap>? GetLinearOrder(List<RawMap> nodes)
    {
        var successors = nodes.ToDictionary(n => n, n => GetSuccessorIds(n, "success_nodes"));
        if (nodes.Exists(n => successors[n].Count > 1 || GetSuccessorIds(n, "failure_nodes").Count + GetSuccessorIds(n, "always_nodes").Count > 0))
            return null;
        var successorIds = successors.Values.SelectMany(f => f).ToList();
        var chain = nodes.Where(n => !successorIds.Contains(GetNodeId(n))).ToList();
        if (chain.Count != 1) return null;
        while (successors[chain[^1]] is [var successorId] && chain.Count <= nodes.Count)
        {
            var node = nodes.Find(n => GetNodeId(n) == successorId);
            if (node is null) return null;
            chain.Add(node);
        }

        return chain.Count == nodes.Count ? chain : null;
    }

    private static List<string> GetSuccessorIds(RawMap node, string kind) =>
        [.. (((node["related"] as RawMap)?[kind] as RawList)?.Items ?? []).OfType<RawMap>().Select(n => n.GetText("identifier") ?? "")];

    private static string GetNodeId(RawMap node) => node.GetText("identifier") ?? (node["natural_key"] as RawMap)?.GetText("identifier") ?? "";

    private static void ImportNode(RawMap node, List<RawField> variables, AwxExportImporter export, RunbookDraft draft)
    {
        if ((node["related"] as RawMap)?["create_approval_template"] is RawMap approval)
        {
            var question = AwxSecretDetector.OmitIfSecret(approval.GetText("description")) ?? "Continue with the workflow?";
            var timeoutSeconds = long.TryParse(approval.GetText("timeout"), CultureInfo.InvariantCulture, out var seconds) && seconds > 0
                ? seconds
                : 0;
            draft.Steps.Add(new DraftStep(approval.Line, approval.GetText("name") ?? "Approval")
            {
                Question = question,
                Timeout = timeoutSeconds > 0 ? DurationFormat.Format(TimeSpan.FromSeconds(timeoutSeconds)) : null,
            });
            return;
        }

        var key = AwxKey.FromReference(node["unified_job_template"]);
        if (key?.Type is "project" or "inventory_source")
        {
            draft.ReportMissing(node.Line, $"the workflow node that syncs {key.Name}", key.Type == "project"
                ? "playbooks are saved with their runbook; use 'cavra source add' to sync the repository"
                : "no step is needed, because Cavra syncs inventory sources automatically");
            return;
        }

        var title = key?.Name ?? GetNodeId(node);
        if (key is null || export.FindDraft(key) is not { } usedRunbook)
        {
            draft.AddPlaceholderStep(node.Line, title, $"the workflow node {title}, because its job template was not imported",
                "add the step manually, or set 'use' to a runbook ID");
            return;
        }

        var step = new DraftStep(node.Line, title) { UsedRunbookId = usedRunbook.Id };
        MapStepInputs(node, step, usedRunbook, variables, draft);
        ReportOverrides(node, $"the node {title}", draft);
        draft.Steps.Add(step);
    }

    /// <summary>Maps variables to the inputs of the runbook that a step uses. Workflow variables take precedence over node variables.</summary>
    private static void MapStepInputs(RawMap node, DraftStep step, RunbookDraft usedRunbook, List<RawField> variables, RunbookDraft draft)
    {
        List<RawField> allVariables = [.. variables, .. AwxVariableParser.ParseVariables(node["extra_data"]) ?? []];
        foreach (var input in usedRunbook.Inputs)
        {
            var value = allVariables.Find(v => DraftInput.SanitizeName(v.Name) == input.Name);
            if (draft.Inputs.Find(i => i.Name == input.Name) is { } workflowInput && value is null)
            {
                if (workflowInput.Type == input.Type) step.InputValues[input.Name] = $"{{{{inputs.{workflowInput.Name}}}}}";
                else draft.AddOpenPoint(step.Line,
                    $"{input.Name} for {usedRunbook.Id}: an input with this name already exists and has a different "
                        + "type", "declare a separate input and pass it under 'with'");
            }
            else if (value?.Value is RawScalar { Text.Length: > 0 } text
                && !AwxVariableParser.HasTemplate(text) && !AwxSecretDetector.IsLikelySecret(value.Name, text))
            {
                step.InputValues[input.Name] = text.Text;
            }
            else if (value is not null)
            {
                draft.AddOpenPoint(step.Line, $"{input.Name} for {usedRunbook.Id}", "set its value under 'with'");
            }
            else if (input.IsRequired && input.Default is null)
            {
                draft.Inputs.Add(input.CopyDefinition());
                step.InputValues[input.Name] = $"{{{{inputs.{input.Name}}}}}";
            }
        }

        foreach (var unmapped in allVariables.Where(v => !usedRunbook.Inputs.Exists(i => i.Name == DraftInput.SanitizeName(v.Name)))
            .DistinctBy(v => v.Name))
        {
            draft.ReportMissing(step.Line, $"the variable {unmapped.Name} for {usedRunbook.Id}",
                "if the playbook uses it, declare an input in that runbook and set its value under 'with'");
        }
    }

    private static void ReportOverrides(RawMap map, string owner, RunbookDraft draft)
    {
        foreach (var field in map.Fields.Where(
            f => OverrideFields.Contains(f.Name) && f.Value is RawMap or RawScalar { Text.Length: > 0, IsFalsy: false }))
        {
            draft.AddOpenPoint(field.Line, $"{field.Name} of {owner}",
                "the steps of another runbook cannot be overridden; declare an input in that runbook and set its value under 'with'");
        }
    }
}
