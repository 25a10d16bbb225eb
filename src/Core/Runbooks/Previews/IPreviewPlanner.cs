using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Planning;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Previews;

/// <summary>Optionally plans the read that tells approvers what a change will do (ADR 47). The result is a <see cref="StepEstimate"/>.</summary>
internal interface IPreviewPlanner
{
    /// <summary>Returns the change with the inspection that precedes its approval, or null if there is nothing to inspect.</summary>
    PlannedStep? PlanPreview(PlannedStep step, PreviewContext scope);
}

/// <summary>An inspector that holds changes to their inspection, so that it is more than an estimate.</summary>
internal interface IBindingInspector : IPreviewPlanner
{
    /// <summary>Completes a command that is held to its inspection.</summary>
    PlannedStep Bind(PlannedStep inspected, RunbookStep source, PlanningRequest request);
}
