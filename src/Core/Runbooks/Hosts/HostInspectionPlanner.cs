using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Planning;
using Cavra.Actors.Runbooks.Previews;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Hosts;

/// <summary>Inspects a change on its hosts before the approval.</summary>
internal sealed class HostInspectionPlanner : IPreviewPlanner
{
    /// <summary>Each host's report says which of its parts bind the command.</summary>
    public bool CanBind(PlannedStep step, RunbookStep source, PreviewContext context) => true;

    public PlannedStep? PlanPreview(PlannedStep step, PreviewContext context) =>
        step.Connector == StepConnectorRegistry.DefaultWithHosts ? new HostInspectionBuilder(step, context).Build() : null;

    public PlannedStep Bind(PlannedStep previewed, RunbookStep source, PlanningRequest request) =>
        SudoPasswordPlanner.AddPasswordForInspection(OptionalUndoRule.ApplyToInspected(previewed, source, request), request);
}
