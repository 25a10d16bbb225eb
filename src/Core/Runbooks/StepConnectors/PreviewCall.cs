using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.StepConnectors;

/// <summary>The preview of a step as a step of its own: what a worker runs right before the step, and what a certificate allows for that.</summary>
public static class PreviewCall
{
    /// <summary>It has the step's hosts, account and credentials, and keeps no files.</summary>
    public static PlannedStep Of(PlannedStep step)
    {
        var preview = step.Preview ?? throw new ArgumentException("the step has no preview", nameof(step));
        return step with
        {
            Command = preview.Command,
            Preview = null,
            Template = null,
            HostValues = default,
            Values = default,
            Keep = default,
            Outputs = [new StepOutputRule(StepPreview.Effect, null, null, null) { Ignore = preview.Ignore }],
        };
    }
}
