using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Rules;

/// <summary>Determines whether a value may end up in a change. A masked value must not, because it would replace the secret.</summary>
public static class WrittenValueAnalyzer
{
    /// <summary>Returns whether an ad hoc command may write the values in its text.</summary>
    public static bool MayWrite(string commandText)
    {
        var script = DefaultShell.Apply(commandText);
        return !ReadOnlyStepAnalyzer.AppearsReadOnly(new() { Argv = [script], Shell = true }, PolicyData.Default, isOnHosts: true);
    }

    /// <summary>Returns the first step that uses an output in a change or a rollback, also by way of other steps' outputs, or null.</summary>
    public static PlannedStep? FindWritingStep(PlannedStep producer, string output, IEnumerable<PlannedStep> laterSteps)
    {
        HashSet<string> references = [$"steps.{producer.StepId}.{output}"];
        foreach (var step in laterSteps.Prepend(producer))
        {
            if (step is not { Template: { } template, Omitted: null, Ask: null })
                continue;
            if (references.Overlaps(ListOutputs(template, template.Command)))
            {
                if (MayWrite(step))
                    return step;
                if (!step.Outputs.IsDefault)
                    references.UnionWith(step.Outputs.Select(rule => $"steps.{step.StepId}.{rule.Name}"));
            }

            if (references.Overlaps(ListOutputs(template, template.Rollback)))
                return step;
        }

        return null;
    }

    // Saved shell variables can reach any later step.
    private static bool MayWrite(PlannedStep step) => step.Terminal is { Saves.IsEmpty: false }
        || !ReadOnlyStepAnalyzer.IsRollbackUnnecessary(step with { Template = null }, EnvironmentProfile.DevFlex, PolicyData.Default);

    private static IEnumerable<string> ListOutputs(StepTemplate template, StepCommand? command)
    {
        var arguments = DeferredArgumentResolver.MapOutputDependencies(template.Arguments);
        return InputTemplateParser.GetReferencedNames(command?.Argv ?? []).SelectMany(name => arguments.GetValueOrDefault(name, [name]));
    }
}
