using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Uses;

/// <summary>Gives the texts of a used runbook the names that its inputs and steps have where it is used.</summary>
/// <param name="inputs">Its inputs.</param>
/// <param name="prefix">What its steps' ids begin with from now on.</param>
internal sealed class UsedTexts(UsedInputs inputs, string prefix)
{
    /// <summary>A command: values stay in their templates, because only there they are kept data.</summary>
    public StepCommand Rename(StepCommand command) =>
        command.Argv.Any(InputTemplate.HasTemplate) ? command with { Argv = [.. command.Argv.Select(text => Rewrite(text, _ => null))] } : command;

    /// <summary>A text for people or a name of something; values that are known are put in, so that lists and searches show them.</summary>
    public string Fill(string text) => Rewrite(text, inputs.ConstantOf);

    /// <summary>The same of several, each once.</summary>
    public ImmutableArray<string> Fill(ImmutableArray<string> texts) => [.. texts.Select(Fill).Distinct(StringComparer.Ordinal)];

    /// <summary>A condition.</summary>
    public string Rename(string condition) => StepCondition.Rename(condition, inputs.NameOf, (id, output) => (prefix + id, output));

    private string Rewrite(string text, Func<string, string?> known) =>
        InputTemplate.Rewrite(text, name => StepTemplates.IsOfStep(name)
            ? InputTemplate.Written(OfStep(name))
            : known(name) ?? InputTemplate.Written(inputs.NameOf(name)));

    private string OfStep(string name) => name.Split('.') is [var steps, var id, var output] ? $"{steps}.{prefix}{id}.{output}" : name;
}
