using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Runbooks.Uses;

namespace Cavra.Actors.Runbooks.Model;

/// <summary>Validates <c>use</c> steps in source documents, and the arguments generated from them in canonical JSON.</summary>
internal sealed partial class RunbookRules
{
    /// <summary>The IDs of the steps that use another runbook. Their outputs are not known until the runbooks are composed.</summary>
    private readonly HashSet<string> _uses = new(StringComparer.Ordinal);

    /// <summary>Maps each argument that depends on step outputs to the outputs that it needs.</summary>
    private IReadOnlyDictionary<string, ImmutableArray<string>> _decided = ImmutableDictionary<string, ImmutableArray<string>>.Empty;

    private void CheckUse(string path, RunbookStep step, StepUse use)
    {
        CheckCondition(path, step);
        foreach (var given in use.Given)
            CheckGiven($"{path}.with.{given.Name}", given.Texts);
        if (step.StepId is { } id && (_found.ContainsKey(id) || !_uses.Add(id)))
            Add(path + ".id", $"Two steps have the id {id}.");
    }

    private void CheckArguments(Runbook runbook)
    {
        _decided = FoundArguments.Needs(runbook.Arguments);
        for (var i = 0; i < runbook.Arguments.Length; i++)
        {
            var (argument, path) = (runbook.Arguments[i], $"arguments[{i}]");
            CheckRegex(path + ".pattern", argument.Pattern);
            CheckGiven(path + ".value", ArgumentValues.Written(argument));
            if (!_inputs.Add(argument.Name))
                Add(path + ".name", $"The input {argument.Name} is declared twice.");
        }
    }

    /// <summary>
    /// Validates a value passed to a used runbook. It may refer to this runbook's inputs and to outputs of earlier steps. In canonical
    /// JSON, output references are validated at the step that reads the argument instead.
    /// </summary>
    private void CheckGiven(string path, ImmutableArray<string> texts)
    {
        foreach (var part in texts.SelectMany(InputTemplate.Parse))
        {
            if (part is TemplatePart.Unknown unknown)
                Add(path, $"{ShapeChecker.Shown(unknown.Text)} is not a valid template. Use {{{{inputs.name}}}} or {{{{steps.id.name}}}}.");
            else if (part is TemplatePart.Input found && StepTemplates.IsOfStep(found.Name))
            {
                if (!isStored && NameProblem(found.Name, areFactsKnown: false) is { } problem)
                    Add(path, problem);
            }
            else if (part is TemplatePart.Input input && !_inputs.Contains(input.Name))
                Add(path, UnknownInput(input.Name));
        }

        if (ListInputs.PlaceProblem(texts, isScript: false, _lists.Contains) is { } place)
            Add(path, char.ToUpperInvariant(place[0]) + place[1..] + ".");
    }

    /// <summary>Validates the outputs that the runbook returns to a runbook that uses it.</summary>
    private void CheckOutputs(Runbook runbook)
    {
        foreach (var output in runbook.Outputs)
        {
            var path = "outputs." + output.Name;
            if (StepCondition.Facts.Contains(output.Name))
                Add(path, $"The output name {output.Name} is reserved. Choose another name.");
            else if (InputTemplate.Parse(output.Value) is [TemplatePart.Input value] && NameProblem(value.Name, areFactsKnown: false) is { } problem)
                Add(path, problem);
        }
    }

    /// <summary>Returns the step outputs that an argument depends on, or the name itself if it has no such dependencies.</summary>
    private IEnumerable<string> Decided(string name) => _decided.GetValueOrDefault(name, [name]);

    /// <summary>
    /// Returns whether the named value can never run as code. Outputs of a used runbook pass here and are checked when the runbooks are
    /// composed.
    /// </summary>
    private bool IsHarmless(string name) => _harmless.Contains(name) || (name.Split('.') is ["steps", var id, _] && _uses.Contains(id));
}
