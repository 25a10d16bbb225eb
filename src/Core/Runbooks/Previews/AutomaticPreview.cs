using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Runbooks.Targets;

namespace Cavra.Actors.Runbooks.Previews;

/// <summary>Validates <c>preview: auto</c>.</summary>
internal static class AutomaticPreview
{
    private const string NoPreviewMessage =
        "`preview: auto` works only on hosts, Kubernetes clusters and databases. Set `hosts`, `cluster` or `database`, or write a preview command.";

    /// <summary>Returns why the step cannot have an automatic preview, or null.</summary>
    public static string? FindProblem(RunbookStep step)
    {
        if (TargetKinds.Find<IPreviewRules>(step) is not { } rules)
            return NoPreviewMessage;
        if (step.Terminal is not null)
        {
            return "`preview: auto` cannot be used in a step that shares shell variables with other steps, because the preview "
                + "runs without them. Use inputs or values instead of shell variables.";
        }

        return rules.FindProblem(step);
    }

    /// <summary>Returns a problem if the command uses the output of an earlier step, which most previews cannot wait for.</summary>
    public static string? FindOutputProblem(RunbookStep step)
    {
        if (StepOutputSubstitution.GetReferencedOutputs(step.Command).FirstOrDefault() is not { } output)
            return null;
        return $"The command uses {output}, which is an output of an earlier step. With `preview: auto`, it can use only inputs and values.";
    }
}
