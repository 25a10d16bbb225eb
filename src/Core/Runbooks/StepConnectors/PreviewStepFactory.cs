using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.ReversibleChanges;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.StepConnectors;

/// <summary>
/// Converts a step's preview to a standalone step. The worker runs it immediately before the step, and SSH certificates for the preview are
/// issued from it.
/// </summary>
public static class PreviewStepFactory
{
    /// <summary>
    /// Creates a step that runs the preview command with the original step's hosts, user and credentials. It saves no artifacts.
    /// An automatic preview gets only the access that its kind of change needs.
    /// </summary>
    public static PlannedStep CreateFromStep(PlannedStep step)
    {
        var preview = step.Preview ?? throw new ArgumentException("the step has no preview", nameof(step));
        if (preview.IsAuto)
            step = ChangeKindRegistry.GetForStep(step).RestrictToPreview(step);
        return step with
        {
            Command = preview.Command,
            Preview = null,
            Template = null,
            Terminal = null,
            HostValues = default,
            Values = default,
            Keep = default,
            Copy = null,
            Guard = null,
            Outputs = [new StepOutputRule(StepPreview.EffectOutputName, null, null, null) { Ignore = preview.Ignore }],
        };
    }
}
