using Cavra.Actors.Runbooks.Expressions;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Model;

/// <summary>Validates step conditions and the outputs that steps pass to later steps.</summary>
internal sealed partial class RunbookRules
{
    /// <summary>The output names of the steps validated so far, by step ID.</summary>
    private readonly Dictionary<string, HashSet<string>> _found = new(StringComparer.Ordinal);

    /// <summary>The IDs of the steps that run on inventory hosts. Their outputs have a separate value for each host.</summary>
    private readonly HashSet<string> _onHosts = new(StringComparer.Ordinal);

    /// <summary>The IDs of the steps in the rolling update that is being validated.</summary>
    private readonly List<string> _ofGroup = [];

    /// <summary>Reports conditions that can never be true. Pass the runbook as written, before host values are substituted.</summary>
    public void CheckImpossibleConditions(Runbook runbook)
    {
        foreach (var (path, problem) in StepValueDomains.ListImpossibleConditions(runbook))
            Add(path, problem, ImpossibleConditions.ErrorCode);
    }

    private void CheckCondition(string path, RunbookStep step)
    {
        if (step.When is not { } when)
            return;
        if (StepCondition.Parse(when, out var problem, out var column) is not { } condition)
        {
            Add(path + ".when", $"{problem} (character {column})");
            return;
        }

        foreach (var name in condition.Needs.SelectMany(n => n.Split('.') is ["inputs", var input] ? _decided.GetValueOrDefault(input, [n]) : [n]))
        {
            if (NameProblem(name, areFactsKnown: true) is { } unknown)
                Add(path + ".when", unknown);
            else if (name.Split('.') is ["steps", var id, var output] && _onHosts.Contains(id) && !StepCondition.Facts.Contains(output))
                Add(
                    path + ".when",
                    $"Step {id} produces {output} separately for each host, so a condition cannot use it. Use steps.{id}.state instead."
                );
        }
    }

    private void CheckRollback(string path, RunbookStep step)
    {
        if (step.Rollback is not { } rollback)
            return;
        if (step.Ask is null != rollback.Ask is null)
            Add(path + ".rollback", step.Ask is null ? "The rollback of a command step must be a command. Only a manual step can have a manual "
                + "rollback."
                : "The rollback of a manual step must also be manual. Use `ask` instead of a command.");
        CheckCommand(path + ".rollback", rollback.Command, StepConnectorTable.Find(step.Connector));
        CheckOther(path + ".rollback", step, rollback.Command);
        if (step.StepId is { } id && _onHosts.Contains(id) && StepTemplates.OwnNeeds(id, rollback.Command).FirstOrDefault() is { } own)
            Add(path + ".rollback.command", $"{own} has a separate value for each host, so the step's own rollback cannot use it.");
    }

    /// <summary>
    /// Validates a step in a rolling update and hides the update's outputs once it ends. Those outputs are per host, so steps outside the
    /// update cannot refer to them.
    /// </summary>
    private void CheckGroup(string path, RunbookStep step, RunbookStep? before)
    {
        if (before?.Wave is { } last && last.Key != step.Wave?.Key)
        {
            foreach (var id in _ofGroup)
                _found.Remove(id);
            _ofGroup.Clear();
        }

        if (step.Wave is not { } wave)
            return;
        if (wave.Hosts.IsEmpty)
            Add(Group(path), "A rolling update requires hosts.");
        if (step.StepId is { } own)
            _ofGroup.Add(own);
    }

    private static string Group(string path) =>
        path.LastIndexOf("." + StepWave.Field + "[", StringComparison.Ordinal) is var end and > 0 ? path[..end] : path;

    /// <summary>Validates <c>keep</c>. Only a step that runs a command, on the worker or on a host, can produce artifacts.</summary>
    private void CheckKeep(string path, RunbookStep step)
    {
        var kind = step.Ask is not null ? "that uses ask"
            : StepConnectorTable.Find(step.Connector) is { LeavesFiles: false } ? "with the connector " + step.Connector
            : null;
        if (!step.Keep.IsEmpty && kind is not null)
            Add(path + ".keep", $"A step {kind} does not produce artifacts. Use 'keep' on a step that runs a command.");
    }

    /// <summary>
    /// Applies the connector's command rules to a rollback or preview command. For example, an input in SQL text is as dangerous there as
    /// in the main command.
    /// </summary>
    private void CheckOther(string path, RunbookStep step, StepCommand command)
    {
        // Skip stored runbooks so that they continue to load.
        if (isStored || step.Ask is not null || StepConnectorTable.Find(step.Connector) is not { } connector)
            return;
        foreach (var (field, message) in connector.Problems(step with { Command = command }))
        {
            if (field == "command")
                Add($"{path}.command", message);
        }
    }

    /// <summary>Validates a step's preview. A preview runs once in advance, and again immediately before the step.</summary>
    private void CheckPreview(string path, RunbookStep step)
    {
        if (step.Preview is not { } preview)
            return;
        CheckCommand(path + ".preview", preview.Command, StepConnectorTable.Find(step.Connector));
        CheckOther(path + ".preview", step, preview.Command);
        for (var i = 0; i < preview.Ignore.Length; i++)
            CheckRegex($"{path}.preview.ignore[{i}]", preview.Ignore[i]);
        if (step.Wave is { } wave && !step.Hosts.SequenceEqual(wave.Hosts))
            Add(path + ".preview",
                "In a rolling update, only steps that run on the hosts being updated can have a preview, because all previews run once, before the "
                    + "first host is updated.");
        else if (StepTemplates.Needs(preview.Command).FirstOrDefault() is { } late)
            Add(path + ".preview", $"{late} is an output of an earlier step. A preview can use only inputs and values.");
    }

    /// <summary>Validates a step's outputs and registers them so that later steps can refer to them.</summary>
    private void CheckOutputs(string path, RunbookStep step)
    {
        var others = step.Ask is null ? StepParts.OfAnswers : StepParts.OfCommands;
        for (var i = 0; Find($"{path}.outputs[{i}]") is RawMap output; i++)
        {
            if (Array.Find(others, f => output[f.Name] is not null) is { } other)
                Add($"{path}.outputs[{i}].{other.Name}", step.Ask is null ? "This field is only allowed in the outputs of a manual step."
                    : "This field is not allowed in "
                    + "the outputs of a manual step.");
            if (step.Ask is not null && output["name"] is RawScalar { Text: StepQuestion.AnswerOutput })
                Add($"{path}.outputs[{i}].name", "The output name 'answer' is reserved in manual steps. Choose another name.");
        }

        if (step.Ask is { Values: not [] } && step.StepId is null)
            Add(path + ".outputs", "A step with outputs needs an id so that later steps can refer to them.");
        if (step.StepId is not { } id)
        {
            if (!step.Outputs.IsEmpty)
                Add(path + ".outputs", "A step with outputs needs an id so that later steps can refer to them.");
            return;
        }

        if (_found.ContainsKey(id) || _uses.Contains(id))
            Add(path + ".id", $"Two steps have the id {id}.");
        var isOnHosts = StepConnectorTable.Find(step.Connector) is { NeedsHosts: true };
        if (isOnHosts)
            _onHosts.Add(id);
        if (isOnHosts && step.Outputs.Length > HostData.MaxOutputs)
            Add(path + ".outputs", $"A step that runs on hosts can have at most {HostData.MaxOutputs} outputs.");
        var names = _found[id] = new HashSet<string>(StringComparer.Ordinal);
        for (var i = 0; i < step.Outputs.Length; i++)
        {
            var output = step.Outputs[i];
            var at = $"{path}.outputs[{i}]";
            if (isOnHosts && output.File is not null)
                Add(at + ".file",
                    "Output files can only be read on the worker. A step that runs on hosts must take its outputs from standard output.");
            if (StepCondition.Facts.Contains(output.Name))
                Add(at + ".name", $"The output name {output.Name} is reserved. Choose another name.");
            if (!names.Add(output.Name))
                Add(at + ".name", $"The output {output.Name} is declared twice.");
            if (CheckRegex(at + ".pattern", output.Pattern) && HarmlessInputs.Contains(output))
                _harmless = _harmless.Add($"steps.{id}.{output.Name}");
        }
    }

    /// <summary>
    /// Validates references to per-host outputs. Only a later step on the same hosts can use them, and each host receives its own value.
    /// </summary>
    private void CheckHostData(string path, RunbookStep step)
    {
        var commands = new[] { step.Command, step.Rollback?.Command }.OfType<StepCommand>();
        var ofHosts = StepConnectorTable.Find(step.Connector) is { NeedsHosts: true } found ? found : null;
        var needs = InputTemplate.Names(commands.SelectMany(c => ofHosts?.SharedWords(c) ?? c.Argv)).SelectMany(Decided);
        if (needs.Where(StepTemplates.IsOfStep).FirstOrDefault(n => _onHosts.Contains(n.Split('.')[1])) is { } name)
            Add(path + ".command", ofHosts is null
                ? $"{name} has a separate value for each host, so only a step on the same hosts can use it."
                : $"{name} has a separate value for each host, so it can only be passed as a variable here, such as -e "
                    + $"{name.Split('.')[2]}={{{{{name}}}}}.");
    }

    /// <summary>
    /// Returns an error message if a reference such as <c>steps.find.pid</c> or <c>inputs.mode</c> cannot be resolved at this point, or
    /// null.
    /// </summary>
    private string? NameProblem(string name, bool areFactsKnown)
    {
        if (name.Split('.') is ["inputs", var input])
            return _inputs.Contains(input) ? null : UnknownInput(input);
        if (name.Split('.') is not ["steps", var id, var output])
            return $"{name} is not a valid reference. Use inputs.NAME or steps.ID.NAME.";
        if (_uses.Contains(id))
            return StepCondition.Facts.Contains(output)
                ? $"{id} includes the steps of another runbook, so it has no single {output}. Use one of that runbook's outputs."
                : null;
        if (!_found.TryGetValue(id, out var names))
            return $"No earlier step has the id {id}." + Near(id, _found.Keys.Concat(_uses));
        return names.Contains(output) || (areFactsKnown && StepCondition.Facts.Contains(output))
            ? null
            : $"Step {id} has no output {output}." + Near(output, names);
    }

    private static string Near(string name, IEnumerable<string> known) => NearMiss.Find(name, known) is { } near ? $" Did you mean {near}?" : "";
}
