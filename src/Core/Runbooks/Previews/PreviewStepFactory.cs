using Cavra.Actors.Hosts.Terminals;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Previews;

/// <summary>
/// Converts a step's preview to a standalone step. The worker runs it immediately before the step, and SSH certificates for the preview are
/// issued from it.
/// </summary>
public static class PreviewStepFactory
{
    /// <summary>Returns the step's preview, or the one that its own inspection performs.</summary>
    public static PlannedPreview? FindPreview(PlannedStep step) =>
        step.InspectsItself ? new(step.Inspection!.Command, [], Found: "") { IsAuto = true } : step.Preview;

    /// <summary>Returns whether approvers get a diff, a list or the output of a preview command.</summary>
    public static bool ShowsEffect(PlannedStep step) =>
        step.Preview is not null || step is { InspectsItself: true, Inspection: { IsBinding: true } or { Items.IsEmpty: false } };

    /// <summary>Returns the ad hoc change whose inspection the step may run: the step itself, or the one that it previews.</summary>
    public static PlannedStep? FindInspected(PlannedStep step, IEnumerable<PlannedStep> plan)
    {
        if (step.TestsHost)
            return step;
        if (step.Inspection is not { IsForbidden: false })
            return null;
        return step.FindPreviewed(plan) ?? plan.FirstOrDefault(other => other.Number == step.Number);
    }

    /// <summary>
    /// Creates a step that runs the preview command with the original step's hosts, user and credentials. It saves no artifacts.
    /// An automatic preview gets only the access that its kind of change needs.
    /// </summary>
    public static PlannedStep CreateFromStep(PlannedStep step)
    {
        var preview = FindPreview(step) ?? throw new ArgumentException("the step has no preview", nameof(step));
        if (preview.IsAuto)
            step = TargetKinds.Get<IPreviewRules>(step).Restrict(step) with { IsDryRun = true };
        var listsInReceivedDirectory = step.HostChange?.Probe is not null && StepShellState.ReceivesOnlyDirectory(step);
        return step with
        {
            Command = preview.Command,
            Preview = null,
            Template = null,
            Terminal = listsInReceivedDirectory ? step.Terminal! with { Saves = [], ExpectedChanges = [], Changes = default } : null,
            Privacy = null,
            HostValues = default,
            Values = default,
            Keep = default,
            Copy = null,
            Guard = null,
            OnUnhealthy = null,
            Outputs = [new StepOutputRule(StepPreview.EffectOutputName, null, null, null) { Ignore = preview.Ignore }],
        };
    }
}
