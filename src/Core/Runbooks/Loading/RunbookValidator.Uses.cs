using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.StepData;

namespace Cavra.Actors.Runbooks.Loading;

/// <summary>Validates <c>use</c> steps in source documents, and the arguments generated from them in canonical JSON.</summary>
internal sealed partial class RunbookValidator
{
    /// <summary>The IDs of the steps that use another runbook. Their outputs are not known until the runbooks are composed.</summary>
    private readonly HashSet<string> _useStepIds = new(StringComparer.Ordinal);

    /// <summary>Maps each argument that depends on step outputs to the outputs that it needs.</summary>
    private IReadOnlyDictionary<string, ImmutableArray<string>> _argumentDependencies = ImmutableDictionary<string, ImmutableArray<string>>.Empty;

    private void ValidateUseStep(string path, RunbookStep step, UseStepDeclaration use)
    {
        ValidateCondition(path, step);
        foreach (var argument in use.Inputs)
            ValidateArgumentValue($"{path}.with.{argument.Name}", argument.Values);
        if (step.StepId is { } id && (_outputsByStep.ContainsKey(id) || !_useStepIds.Add(id)))
            AddError(path + ".id", $"Two steps have the id {id}.");
    }

    private void ValidateArguments(Runbook runbook)
    {
        _argumentDependencies = DeferredArgumentResolver.MapOutputDependencies(runbook.Arguments);
        for (var i = 0; i < runbook.Arguments.Length; i++)
        {
            var (argument, path) = (runbook.Arguments[i], $"arguments[{i}]");
            ValidateRegex(path + ".pattern", argument.Pattern);
            ValidateArgumentValue(path + ".value", RunbookArgumentResolver.GetRawValues(argument));
            if (!_inputNames.Add(argument.Name))
                AddError(path + ".name", $"The input {argument.Name} is declared twice.");
        }
    }

    /// <summary>
    /// Validates a value passed to a used runbook. It may refer to this runbook's inputs and to outputs of earlier steps. In canonical
    /// JSON, output references are validated at the step that reads the argument instead.
    /// </summary>
    private void ValidateArgumentValue(string path, ImmutableArray<string> texts)
    {
        foreach (var part in texts.SelectMany(InputTemplateParser.Parse))
        {
            if (part is TemplatePart.UnknownTemplate unknown)
                AddError(path,
                    $"{ShapeValidator.QuoteForMessage(unknown.Text)} is not a valid template. Use {{{{inputs.name}}}} or {{{{steps.id.name}}}}.");
            else if (part is TemplatePart.InputReference output && StepOutputSubstitution.IsStepOutputReference(output.Name))
            {
                if (!isStored && ValidateReference(output.Name, allowBuiltInOutputs: false) is { } problem)
                    AddError(path, problem);
            }
            else if (part is TemplatePart.InputReference input && !_inputNames.Contains(input.Name))
                AddError(path, FormatUnknownInputError(input.Name));
        }

        if (ListInputExpander.ValidateListPlacement(texts, isScript: false, _listInputs.Contains) is { } placementError)
            AddError(path, char.ToUpperInvariant(placementError[0]) + placementError[1..] + ".");
    }

    /// <summary>Validates the outputs that the runbook returns to a runbook that uses it.</summary>
    private void ValidateRunbookOutputs(Runbook runbook)
    {
        foreach (var output in runbook.Outputs)
        {
            var path = "outputs." + output.Name;
            if (StepCondition.ReservedOutputNames.Contains(output.Name))
                AddError(path, $"The output name {output.Name} is reserved. Choose another name.");
            else if (InputTemplateParser.Parse(output.Value) is [TemplatePart.InputReference value]
                && ValidateReference(value.Name, allowBuiltInOutputs: false) is { } problem)
                AddError(path, problem);
        }
    }

    /// <summary>Returns the step outputs that an argument depends on, or the name itself if it has no such dependencies.</summary>
    private IEnumerable<string> ExpandArgumentDependencies(string name) => _argumentDependencies.GetValueOrDefault(name, [name]);

    /// <summary>
    /// Returns whether the named value can never run as code. Outputs of a used runbook pass here and are checked when the runbooks are
    /// composed.
    /// </summary>
    private bool IsInjectionSafe(string name) =>
        _safeValueNames.Contains(name) || (name.Split('.') is ["steps", var id, _] && _useStepIds.Contains(id));
}
