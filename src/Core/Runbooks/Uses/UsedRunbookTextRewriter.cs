using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Uses;

/// <summary>Rewrites the templates and conditions of a used runbook to use the prefixed names of its inputs and steps.</summary>
/// <param name="prefix">The prefix added to the step IDs of the used runbook.</param>
internal sealed class UsedRunbookTextRewriter(UsedRunbookInputBinder inputs, string prefix)
{
    /// <summary>
    /// Renames the references in a command. Values are never substituted, because only a template keeps a value from being interpreted as
    /// code.
    /// </summary>
    public StepCommand RewriteCommand(StepCommand command) =>
        command.Argv.Any(InputTemplateParser.HasTemplate)
            ? command with { Argv = [.. command.Argv.Select(text => RewriteTemplates(text, _ => null))] }
            : command;

    /// <summary>Rewrites display text or a resource name. Substitutes known values so that they appear in lists and searches.</summary>
    public string RewriteText(string text) => RewriteTemplates(text, inputs.FindConstantValue);

    /// <summary>Rewrites each text and removes duplicates.</summary>
    public ImmutableArray<string> RewriteTexts(ImmutableArray<string> texts) => [.. texts.Select(RewriteText).Distinct(StringComparer.Ordinal)];

    public string RewriteCondition(string condition) =>
        StepCondition.RenameReferences(condition, inputs.GetExpandedName, (id, output) => (prefix + id, output));

    private string RewriteTemplates(string text, Func<string, string?> findConstant) =>
        InputTemplateParser.ReplaceTemplates(text, name => StepOutputSubstitution.IsStepOutputReference(name) || name == StepLoop.Item
            ? InputTemplateParser.FormatTemplate(PrefixStepReference(name))
            : findConstant(name) ?? InputTemplateParser.FormatTemplate(inputs.GetExpandedName(name)));

    private string PrefixStepReference(string name) =>
        name.Split('.') is [var steps, not "0" and var id, var output] ? $"{steps}.{prefix}{id}.{output}" : name;
}
