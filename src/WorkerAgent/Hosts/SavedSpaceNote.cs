using Cavra.Actors.Hosts.Inspections;
using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.WorkerAgent.Hosts;

/// <summary>Tells approvers that a deletion which is saved by default frees no space yet.</summary>
internal static class SavedSpaceNote
{
    internal static bool AppliesToList(PlannedStep step) =>
        step is { HostChange: { IsExpandedOnHost: true } change } && (change.IsDiffOptional || change.IsUndoOptional)
        && change.Items.Any(item => item.Action == "remove");

    internal static bool AppliesToDiff(PlannedStep step) =>
        step is { HostChange: { Probe: null, IsUndoOptional: true }, Inspection.ChecksUndo: true }
        && (AppliesToList(step) || DiffOperations.List(step).Any(operation => operation.Kind == HostOperationKind.Remove));

    internal static string Format(PlannedStep step)
    {
        var isTyped = step is { Inspection.OnlyWarns: false, Inspection.IsEstimate: false } or { Inspection: null, HostChange.IsDiffOptional: true };
        var remedy = isTyped ? "use --no-rollback" : "set irreversible: true";
        return $"The host keeps deleted files for the undo, so their space stays in use. To free it, {remedy}.\n";
    }
}
