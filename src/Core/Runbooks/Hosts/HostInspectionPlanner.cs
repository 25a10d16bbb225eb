using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Planning;
using Cavra.Actors.Runbooks.Previews;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Hosts;

/// <summary>Inspects a change on its hosts before the approval.</summary>
internal sealed class HostInspectionPlanner : IBindingInspector
{
    public PlannedStep? PlanPreview(PlannedStep step, PreviewContext scope) =>
        step.Connector == StepConnectorRegistry.DefaultWithHosts ? new HostInspectionBuilder(step, scope).Build() : null;

    public PlannedStep Bind(PlannedStep inspected, RunbookStep source, PlanningRequest request) =>
        SudoPasswordPlanner.AddPasswordForInspection(OptionalUndoRule.ApplyToInspected(inspected, source, request), request);
}
