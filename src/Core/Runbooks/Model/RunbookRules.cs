using System.Text.RegularExpressions;
using Cavra.Actors.Runbooks.Approvals;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Model;

/// <summary>Validates the cross-field rules of a runbook that the schema cannot express.</summary>
/// <param name="problems">Collects the validation errors.</param>
/// <param name="root">The root node of the document.</param>
/// <param name="isStored">Whether the document is stored canonical JSON, whose source was already validated.</param>
internal sealed partial class RunbookRules(ProblemList problems, RawNode root, bool isStored)
{
    /// <summary>Whether the document is stored canonical JSON rather than an author's source.</summary>
    public bool IsStored => isStored;

    private HashSet<string> _inputs = [];
    private HashSet<string> _files = [];

    public void Check(Runbook runbook)
    {
        _inputs = [.. runbook.Inputs.Select(i => i.Name)];
        _files = [.. runbook.Inputs.Where(i => i.Type == InputType.File).Select(i => i.Name)];
        _harmless = HarmlessInputs.Of(runbook.Declared());
        _lists = [.. runbook.Declared().Where(i => i.Type == InputType.List).Select(i => i.Name)];
        if (runbook.Match is { TicketPrefix: null, Service: null })
            Add("match", "The match section must specify ticket_prefix or service.");
        CheckInputs(runbook);
        CheckArguments(runbook);
        CheckTemplates("targets", new RawReader((RawMap)root).Texts("targets"));
        if (runbook.Prechecks.Length + runbook.Steps.Length + runbook.Postchecks.Length is var count && count > RunbookShapes.MaxSteps)
            Add("steps", $"A runbook can have at most {RunbookShapes.MaxSteps} steps across all phases; this one has {count}.");
        CheckSteps("prechecks", runbook.Prechecks, runbook);
        CheckSteps("steps", runbook.Steps, runbook);
        CheckSteps("postchecks", runbook.Postchecks, runbook);
        CheckOutputs(runbook);
        foreach (var (path, text) in OpenPoint.Of((RawMap)root))
            Add(path, $"Unresolved: {text.TrimEnd('.')}. Resolve this item, then delete it.", OpenPoint.Code);
    }

    private void CheckInputs(Runbook runbook)
    {
        var seen = new HashSet<string>(StringComparer.Ordinal);
        for (var i = 0; i < runbook.Inputs.Length; i++)
        {
            var input = runbook.Inputs[i];
            var path = $"inputs[{i}]";
            if (!seen.Add(input.Name))
                Add(path + ".name", $"The input {input.Name} is declared twice.");
            var patternGood = CheckRegex(path + ".pattern", input.Pattern);
            var limits = patternGood ? input : input with { Pattern = null };
            if (input.Type == InputType.File && (input.Default is not null || input.Pattern is not null || !input.Enum.IsEmpty))
                Add(path, "A file input cannot have a default, pattern or enum.");
            if (input.Type == InputType.File && runbook.Inputs.Take(i + 1).Count(f => f.Type == InputType.File) > FileInputs.Most)
                Add(path, $"A runbook can have at most {FileInputs.Most} inputs of type file.");
            if (input.Type != InputType.List && Find(path + ".default") is RawList)
                Add(path + ".default", "Only an input of type list can have multiple values.");
            if (input.Default is not null && InputValues.Problem(limits, input.Default) is { } problem)
                Add(path + ".default", $"The default {problem}");
            for (var e = 0; e < input.Enum.Length; e++)
            {
                if (InputValues.ItemProblem(limits with { Enum = [] }, input.Enum[e]) is { } wrong)
                    Add($"{path}.enum[{e}]", $"The value {wrong}");
            }
        }
    }

    private void CheckSteps(string phase, IReadOnlyList<RunbookStep> steps, Runbook runbook)
    {
        for (var i = 0; i < steps.Count; i++)
        {
            var step = steps[i];
            var path = step.Path ?? $"{phase}[{i}]";
            CheckGroup(path, step, i > 0 ? steps[i - 1] : null);
            if (step.Use is { } use)
            {
                CheckUse(path, step, use);
                continue;
            }

            // Reserve the preview name prefix, because approvers trust a preview's output as a description of what they are approving.
            if (!isStored && step.Name.StartsWith(PlannedPreview.StepName, StringComparison.Ordinal))
                Add(path + ".name", $"Step names that start with '{PlannedPreview.StepName.TrimEnd()}' are reserved for previews.");

            var connector = StepConnectorTable.Find(step.Connector);
            CheckCommand(path, step.Command, connector);
            CheckRegex(path + ".expect.stdout_matches", step.Expect.StdoutMatches);
            CheckFailure(path, step, runbook);
            CheckReach(path, step);
            if (connector is { TakesLists: false }
                && ListInputs.Shapes(step.Command.Argv.RemoveAll(w => connector.HoldsLists(w, _lists.Contains)), _lists.Contains).Any())
                Add(path + ".command", $"A command with connector: {step.Connector} cannot use a list input.");
            foreach (var (field, message) in ConnectorRules.Problems(step))
                Add($"{path}.{field}", message);
            CheckCredentials(path, step);
            CheckHostData(path, step);
            CheckCondition(path, step);
            CheckOutputs(path, step);
            // Validate the rollback after the outputs, because a rollback may use its own step's outputs.
            CheckRollback(path, step);
            CheckKeep(path, step);
            CheckPreview(path, step);
            if (step.Quorum is not null && !QuorumExpression.TryParse(step.Quorum, out _, out var problem))
                Add(path + ".approval.quorum", problem);
            if (step.ActionBudget is not null && step.Targets.IsEmpty)
                Add(path + ".action_budget", "A step with action_budget must also set targets.");
        }
    }

    private void CheckFailure(string path, RunbookStep step, Runbook runbook)
    {
        if (step.RequiresRollback && step.Rollback is null)
            Add(path + ".requires_rollback", "A step with requires_rollback: true must define a rollback.");
        if (step.Irreversible && step.Rollback is not null)
            Add(path + ".irreversible", "An irreversible step cannot have a rollback.");
        if (
            step.OnFailure == OnFailure.Rollback
            && !runbook.Numbered().TakeWhile(s => !ReferenceEquals(s.Step, step)).Append((default, step))
                .Any(s => s.Step is { Rollback: not null } or { Use: not null })
        )
            Add(path + ".on_failure", "on_failure: rollback requires a rollback on this step or an earlier one.");
        // Reject this only if the author listed prod explicitly. Otherwise the prod profile overrides the setting (see FailureRules).
        // Canonical JSON always lists the environments, so skip it.
        if (!isStored && step.OnFailure == OnFailure.Fail && Find("environments") is not null && runbook.Environments.Contains(TargetEnvironment.Prod))
            Add(
                path + ".on_failure",
                "on_failure: fail is not allowed in prod, where rollback is mandatory. Use 'pause' or 'rollback', or remove prod from 'environments'."
            );
    }

    private void CheckReach(string path, RunbookStep step)
    {
        foreach (var field in StepFields.WithInputs)
            CheckTemplates($"{path}.{field.Name}", field.Get(step), single: field.Shape is TextShape);
        for (var i = 0; i < step.Writable.Length; i++)
        {
            if (!InputTemplate.HasTemplate(step.Writable[i]) && ReachRules.WritableProblem(step.Writable[i]) is { } problem)
                Add($"{path}.writable[{i}]", problem);
        }

        for (var i = 0; i < step.Network.Length; i++)
        {
            if (!InputTemplate.HasTemplate(step.Network[i]) && ReachRules.NetworkProblem(step.Network[i]) is { } problem)
                Add($"{path}.network[{i}]", problem);
        }

        if (step.Cwd.Split('/').Contains(".."))
            Add(path + ".cwd", "The working directory must not contain .. segments.");
    }

    private void CheckCredentials(string path, RunbookStep step)
    {
        var ids = new HashSet<string>(StringComparer.Ordinal);
        var names = new HashSet<string>(StringComparer.Ordinal);
        for (var i = 0; i < step.Credentials.Length; i++)
        {
            var credential = step.Credentials[i];
            if (!ids.Add(credential.Id))
                Add($"{path}.credentials[{i}]", $"The credential {credential.Id} is listed twice.");
            if (credential.Env is not { } name)
                continue;
            if (!names.Add(name))
                Add($"{path}.credentials[{i}].env", $"The variable {name} is used twice.");
            if (name is "PATH" or "HOME" or "IFS" or "ENV" or "BASH_ENV"
                || name.StartsWith("LD_", StringComparison.Ordinal) || name.StartsWith("CAVRA_", StringComparison.Ordinal))
                Add($"{path}.credentials[{i}].env", $"The variable {name} is reserved and cannot be set.");
        }
    }

    private void CheckTemplates(string path, IReadOnlyList<string> texts, bool single = false, StepConnector? connector = null)
    {
        for (var i = 0; i < texts.Count; i++)
        {
            var at = single ? path : $"{path}[{i}]";
            foreach (var part in InputTemplate.Parse(texts[i]))
            {
                if (part is TemplatePart.Unknown unknown)
                    Add(at, $"{ShapeChecker.Shown(unknown.Text)} is not a valid template. Use {{{{inputs.name}}}} or {{{{steps.id.name}}}}. For a Go "
                        + "template, write {{(json .Config)}} or {{- end}}.");
                else if (part is TemplatePart.Input found && StepTemplates.IsOfStep(found.Name))
                    CheckFound(path, at, found.Name);
                else if (part is TemplatePart.Input decided && _decided.TryGetValue(decided.Name, out var needs))
                    foreach (var need in needs) CheckFound(path, at, need);
                else if (part is TemplatePart.Input input && !_inputs.Contains(input.Name))
                    Add(at, UnknownInput(input.Name));
                else if (part is TemplatePart.Input file && _files.Contains(file.Name) && !path.EndsWith("command", StringComparison.Ordinal))
                    Add(at, $"{file.Name} is a file input, which can only be used in commands.");
            }
        }

        var places = texts.Where(text => connector?.HoldsLists(text, _lists.Contains) != true);
        if (!single && ListInputs.PlaceProblem([.. places], isScript: false, _lists.Contains) is { } problem)
            Add(path, char.ToUpperInvariant(problem[0]) + problem[1..] + ".");
    }

    private void CheckFound(string path, string at, string name)
    {
        var problem = path.EndsWith("command", StringComparison.Ordinal) ? NameProblem(name, areFactsKnown: false)
            : "Step outputs can only be used in commands. This field must be known before the run starts.";
        if (problem is not null)
            Add(at, problem);
    }

    /// <summary>Validates the runbook's per-environment values. All other rules are checked separately for each environment.</summary>
    public void CheckValues(Runbook runbook)
    {
        foreach (var value in runbook.Values)
        {
            var path = IsStored ? EnvironmentValue.StoredField : $"{EnvironmentValue.Field}.{value.Name[EnvironmentValue.Prefix.Length..]}";
            if (runbook.Inputs.Any(i => i.Name == value.Name))
                Add(path, $"The input name {value.Name} conflicts with this entry under `values`. Rename one of them.");
            if (value.Problem(runbook.Environments) is { } problem)
                Add(path, problem);
        }
    }

    private string UnknownInput(string name) => name.StartsWith(StepWave.HostPrefix, StringComparison.Ordinal)
        ? $"{{{{{name}}}}} can only be used in the nested `{StepWave.Field}` of a rolling update."
        : name.StartsWith(EnvironmentValue.Prefix, StringComparison.Ordinal)
        ? $"The value {name[EnvironmentValue.Prefix.Length..]} is not defined under `values`."
            + (NearMiss.Find(name, _inputs) is { } meant ? $" Did you mean {meant[(meant.IndexOf('_') + 1)..]}?" : "")
        : $"The template refers to the input {name}, which is not declared."
            + (NearMiss.Find(name, _inputs) is { } near ? $" Did you mean {near}?" : "");

    private bool CheckRegex(string path, string? pattern)
    {
        if (pattern is null)
            return true;
        try
        {
            _ = InputValues.Whole(pattern);
            return true;
        }
        catch (Exception error) when (error is ArgumentException or NotSupportedException)
        {
            var reason = error is NotSupportedException ? "lookarounds, backreferences and atomic groups are not supported" : error.Message;
            Add(path, $"Invalid regular expression: {reason}");
            return false;
        }
    }

    /// <summary>
    /// Reports an error at the deepest node of the path that exists in the document. Only the first error for each path is kept.
    /// </summary>
    public void Add(string path, string message, string? code = null)
    {
        if (!problems.Has(path))
            problems.Add(Locate(path), path, message, code);
    }

    /// <summary>Returns the 1-based source line for a document path.</summary>
    public int LineOf(string path) => Locate(path).Line;

    /// <summary>Returns the source position of the deepest node of the path that exists in the document.</summary>
    private Mark Locate(string path)
    {
        for (var rest = path; rest.Length > 0; rest = rest[..Math.Max(0, rest.LastIndexOfAny(['.', '[']))])
        {
            if (Find(rest) is { } node)
                return node.Mark;
        }

        return root.Mark;
    }

    private RawNode? Find(string path)
    {
        RawNode? node = root;
        foreach (Match part in PathPart().Matches(path))
        {
            node = node switch
            {
                RawMap map when part.Groups["name"].Success => map[part.Groups["name"].Value],
                RawList list when part.Groups["index"].Success && int.Parse(part.Groups["index"].ValueSpan) is var i && i < list.Items.Count =>
                    list.Items[i],
                _ => null,
            };
        }

        return node;
    }

    [GeneratedRegex(@"(?<name>[A-Za-z_][A-Za-z0-9_]*)|\[(?<index>\d{1,9})\]", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1000)]
    private static partial Regex PathPart();
}
