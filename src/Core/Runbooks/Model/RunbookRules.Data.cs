using Cavra.Actors.Runbooks.Expressions;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Model;

/// <summary>What steps hand to later ones, and conditions.</summary>
internal sealed partial class RunbookRules
{
    /// <summary>Names of the outputs of the steps before, by step.</summary>
    private readonly Dictionary<string, HashSet<string>> _found = new(StringComparer.Ordinal);

    /// <summary>Steps on hosts of the inventory: what they find differs from host to host.</summary>
    private readonly HashSet<string> _onHosts = new(StringComparer.Ordinal);

    /// <summary>Ids of the steps of the group that is being read.</summary>
    private readonly List<string> _ofGroup = [];

    /// <summary>Reports conditions that can never be true. It needs the runbook as written, before host values are filled in.</summary>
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

    /// <summary>What steps of a group find belongs to their hosts: no step outside can ask for it.</summary>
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

    /// <summary>Only a command leaves files: on the worker, or on a host.</summary>
    private void CheckKeep(string path, RunbookStep step)
    {
        var kind = step.Ask is not null ? "that uses ask"
            : StepConnectorTable.Find(step.Connector) is { LeavesFiles: false } ? "with the connector " + step.Connector
            : null;
        if (!step.Keep.IsEmpty && kind is not null)
            Add(path + ".keep", $"A step {kind} does not produce artifacts. Use 'keep' on a step that runs a command.");
    }

    /// <summary>What its connector says of a step's command holds for the others too: an input in the text of SQL would be SQL there too.</summary>
    private void CheckOther(string path, RunbookStep step, StepCommand command)
    {
        // A released runbook stays readable.
        if (isStored || step.Ask is not null || StepConnectorTable.Find(step.Connector) is not { } connector)
            return;
        foreach (var (field, message) in connector.Problems(step with { Command = command }))
        {
            if (field == "command")
                Add($"{path}.command", message);
        }
    }

    /// <summary>It runs before the step, once, and again right before it.</summary>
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

    /// <summary>Checks what the step hands on, and makes it known to the steps after it.</summary>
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

    /// <summary>What a step finds on hosts only a later step on these hosts can use, each host its own value.</summary>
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

    /// <summary>Why a name such as <c>steps.find.pid</c> or <c>inputs.mode</c> means nothing here, or null.</summary>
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
