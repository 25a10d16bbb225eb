using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Model;

/// <summary>Enumerates and rewrites the strings of a step that can contain templates.</summary>
internal static class StepTemplateRewriter
{
    /// <summary>Returns every string of the step that can contain templates, except its condition.</summary>
    public static IEnumerable<string> GetTemplatedStrings(RunbookStep step) =>
        [step.Name, .. step.Command.Argv, .. step.Rollback?.Command.Argv ?? [], .. step.Preview?.Command.Argv ?? [],
            .. StepFieldDefinitions.TemplatedFields.SelectMany(f => f.GetValues(step))];

    /// <summary>Replaces each template in the step. Modifies the step in place.</summary>
    /// <param name="getReplacement">Returns the replacement for a value name.</param>
    /// <param name="includeScripts">Whether to also rewrite shell scripts.</param>
    public static void RewriteTemplates(RunbookStep step, Func<string, string> getReplacement, bool includeScripts)
    {
        step.Name = InputTemplateParser.ReplaceTemplates(step.Name, getReplacement);
        step.Command = RewriteCommand(step.Command);
        if (step.Rollback is { } rollback)
            step.Rollback = rollback with { Command = RewriteCommand(rollback.Command) };
        if (step.Preview is { } preview)
            step.Preview = preview with { Command = RewriteCommand(preview.Command) };
        if (step.Wave is { } wave)
            step.Wave = wave with { Hosts = RewriteAll(wave.Hosts) };
        foreach (var field in StepFieldDefinitions.TemplatedFields.Where(f => !f.GetValues(step).IsEmpty))
            field.SetValues(step, RewriteAll(field.GetValues(step)));

        StepCommand RewriteCommand(StepCommand command) =>
            command.Shell && !includeScripts ? command : command with { Argv = RewriteAll(command.Argv) };

        ImmutableArray<string> RewriteAll(ImmutableArray<string> texts) =>
            [.. texts.Select(text => InputTemplateParser.ReplaceTemplates(text, getReplacement))];
    }
}
