using Cavra.Actors.Runbooks.Model;

namespace Cavra.Actors.Runbooks.Inputs;

/// <summary>Finds the inputs that a step would receive as empty values, although the runbook does not say that they can be omitted.</summary>
internal sealed class OmittedInputFinder
{
    /// <summary>Maps an input or argument to the omitted inputs that its value lacks.</summary>
    private readonly Dictionary<string, InputDeclaration[]> _causes = new(StringComparer.Ordinal);

    public OmittedInputFinder(Runbook runbook, InputValidationResult inputs)
    {
        foreach (var input in runbook.Inputs.Where(input => inputs.Omitted.Contains(input.Name) && !runbook.OptionalInputs.Contains(input.Name)))
            _causes[input.Name] = [input];
        foreach (var argument in runbook.Arguments)
        {
            var texts = RunbookArgumentResolver.GetRawValues(argument);
            var isEmpty = texts.SelectMany(InputTemplateParser.Parse)
                .All(part => part is TemplatePart.InputReference reference && inputs.Values.GetValueOrDefault(reference.Name) is "" or "[]");
            if (isEmpty && (argument.Default is not null || runbook.OptionalInputs.Contains(argument.Name)))
                continue;
            InputDeclaration[] causes = argument.Value is null ? [argument] : [.. Find(texts)];
            if (causes.Length > 0)
                _causes[argument.Name] = causes;
        }
    }

    public bool HasOmittedInputs => _causes.Count > 0;

    /// <summary>Lists the omitted inputs in everything that decides a step's effect. Its name, description and condition do not.</summary>
    public IEnumerable<InputDeclaration> Find(RunbookStep step) => Find(
    [
        .. step.Command.Argv,
        .. step.Rollback is { Ask: null } rollback ? rollback.Command.Argv : [],
        .. StepFieldDefinitions.TemplatedFields.Where(field => field.Name != "description").SelectMany(field => field.GetValues(step)),
    ]);

    private IEnumerable<InputDeclaration> Find(ImmutableArray<string> texts) =>
        InputTemplateParser.GetReferencedNames(texts).SelectMany(name => _causes.GetValueOrDefault(name, [])).DistinctBy(input => input.Name);
}
