using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Model;

/// <summary>Enumerates and rewrites the strings of a step that can contain templates.</summary>
internal static class StepTexts
{
    /// <summary>Returns every string of the step that can contain templates, except its condition.</summary>
    public static IEnumerable<string> Of(RunbookStep step) =>
        [step.Name, .. step.Command.Argv, .. step.Rollback?.Command.Argv ?? [], .. step.Preview?.Command.Argv ?? [],
            .. StepFields.WithInputs.SelectMany(f => f.Get(step))];

    /// <summary>Replaces each template in the step. Modifies the step in place.</summary>
    /// <param name="template">Returns the replacement for a value name.</param>
    /// <param name="isOfScripts">Whether to also rewrite shell scripts.</param>
    public static void Rewrite(RunbookStep step, Func<string, string> template, bool isOfScripts)
    {
        step.Name = InputTemplate.Rewrite(step.Name, template);
        step.Command = Command(step.Command);
        if (step.Rollback is { } rollback)
            step.Rollback = rollback with { Command = Command(rollback.Command) };
        if (step.Preview is { } preview)
            step.Preview = preview with { Command = Command(preview.Command) };
        if (step.Wave is { } wave)
            step.Wave = wave with { Hosts = All(wave.Hosts) };
        foreach (var field in StepFields.WithInputs.Where(f => !f.Get(step).IsEmpty))
            field.Set(step, All(field.Get(step)));

        StepCommand Command(StepCommand command) => command.Shell && !isOfScripts ? command : command with { Argv = All(command.Argv) };

        ImmutableArray<string> All(ImmutableArray<string> texts) => [.. texts.Select(text => InputTemplate.Rewrite(text, template))];
    }
}
