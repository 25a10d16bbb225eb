using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Runbooks.StepConnectors;

namespace Cavra.Actors.Runbooks.Loading;

/// <summary>Validates loops, cleanups and the types of outputs.</summary>
internal sealed partial class RunbookValidator
{
    /// <summary>Makes <c>{{item}}</c> known for this step only.</summary>
    private void ValidateLoop(string path, RunbookStep step, StepConnector? connector)
    {
        _inputNames.Remove(StepLoop.Item);
        _safeValueNames = _safeValueNames.Remove(StepLoop.Item);
        if (step.ForEach.IsEmpty)
            return;

        var isNested = step.LoopKey is not null && !isStored;
        if (isNested && FindNode($"{path}.{StepLoop.Field}") is not null)
            AddError($"{path}.{StepLoop.Field}", "Loops do not nest. Pass the inner list to the command as arguments.");
        var stepPath = path;
        path = $"{(isNested ? GetWavePath(path) : path)}.{StepLoop.Field}";
        _inputNames.Add(StepLoop.Item);
        var sources = InputTemplateParser.GetReferencedNames(step.ForEach).ToList();
        if (sources.TrueForAll(IsInjectionSafe)
            && step.ForEach.All(text => ListInputExpander.IsSingleTemplate(text) || SafeInputClassifier.IsPlain(text)))
            _safeValueNames = _safeValueNames.Add(StepLoop.Item);
        if (FindNode(path) is RawScalar && sources.Find(name => !_listInputs.Contains(name) && IsDeclared(name)) is { } single)
            AddError(path, $"{InputTemplateParser.FormatTemplate(single)} is not a list. Declare it with `type: list`.");
        if (StepLoop.FindProblem(step, connector) is { } problem)
            AddError(isNested ? stepPath : path, problem);
    }

    private bool IsDeclared(string name) =>
        _inputNames.Contains(name) || (name.Split('.') is [_, var id, var output] && _outputsByStep.GetValueOrDefault(id)?.Contains(output) == true);

    private void ValidateCleanup(string path, RunbookStep step)
    {
        if (step.IsCleanup && step is not { Ask: null, Preview: null, Terminal: null })
            AddError(path + ".always", "A cleanup is approved in advance and runs unattended, so it cannot have `ask`, `preview` or `terminal`.");
    }

    private void ValidateOutputType(string path, RawMap output, RunbookStep step)
    {
        var isManual = step.Ask is not null;
        if (output["type"] is RawScalar { Text: var type } && (type == StepOutputFields.ListType) == isManual)
            AddError(path + ".type", "A command's output can only have the type list, and a manual step's output any other type.");
        if (output["grant"] is RawMap grant && ValidateRegex(path + ".grant.pattern", grant.GetText("pattern"))
            && output.GetText("type") == StepOutputFields.ListType != grant["max_items"] is not null)
            AddError(path + ".grant", "Set `max_items` for a list, and only for a list.");
        if (output["column"] is not null && !DatabaseStepFields.HasSql(step))
            AddError(path + ".column", "Only a step with `sql` has columns.");
    }
}
