using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Planning;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Previews;

/// <summary>
/// Optionally plans the preview that tells approvers what a change will do (ADR 47). The step is held to it, or else it is a
/// <see cref="PreviewEstimate"/>.
/// </summary>
internal interface IPreviewPlanner
{
    /// <summary>Returns whether the step can be held to its preview. By default, no other change may run between the two.</summary>
    bool CanBind(PlannedStep step, RunbookStep source, PreviewContext context) =>
        context.CanBindSingleTarget(step, source) && !context.EarlierChanges.Any(earlier => earlier.IsChange);

    /// <summary>Returns the change with the preview that precedes its approval, or null if there is nothing to show.</summary>
    PlannedStep? PlanPreview(PlannedStep step, PreviewContext context);

    /// <summary>Returns whether a read gets an estimate too, which tells approvers if it would fail.</summary>
    bool ChecksRead(PlannedStep step) => false;

    /// <summary>Completes a step that is held to its preview.</summary>
    PlannedStep Bind(PlannedStep previewed, RunbookStep source, PlanningRequest request) => previewed;
}
