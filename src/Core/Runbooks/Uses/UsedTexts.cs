using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Uses;

/// <summary>Rewrites the templates and conditions of a used runbook to use the prefixed names of its inputs and steps.</summary>
/// <param name="prefix">The prefix added to the step IDs of the used runbook.</param>
internal sealed class UsedTexts(UsedInputs inputs, string prefix)
{
    /// <summary>
    /// Renames the references in a command. Values are never substituted, because only a template keeps a value from being interpreted as
    /// code.
    /// </summary>
    public StepCommand Rename(StepCommand command) =>
        command.Argv.Any(InputTemplate.HasTemplate) ? command with { Argv = [.. command.Argv.Select(text => Rewrite(text, _ => null))] } : command;

    /// <summary>Rewrites display text or a resource name. Substitutes known values so that they appear in lists and searches.</summary>
    public string Fill(string text) => Rewrite(text, inputs.ConstantOf);

    /// <summary>Rewrites each text and removes duplicates.</summary>
    public ImmutableArray<string> Fill(ImmutableArray<string> texts) => [.. texts.Select(Fill).Distinct(StringComparer.Ordinal)];

    public string Rename(string condition) => StepCondition.Rename(condition, inputs.NameOf, (id, output) => (prefix + id, output));

    private string Rewrite(string text, Func<string, string?> known) =>
        InputTemplate.Rewrite(text, name => StepTemplates.IsOfStep(name)
            ? InputTemplate.Written(OfStep(name))
            : known(name) ?? InputTemplate.Written(inputs.NameOf(name)));

    private string OfStep(string name) => name.Split('.') is [var steps, var id, var output] ? $"{steps}.{prefix}{id}.{output}" : name;
}
