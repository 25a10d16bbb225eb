using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Hosts.Paths;
using Cavra.Actors.Runbooks.Undo;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Hosts;

/// <summary>Tells from the paths in a command whether undoing it could lose data.</summary>
internal sealed class HostUndoRisks : IUndoRiskRules
{
    public bool MayHoldOnlyCopy(PlannedStep step) => BackupDetector.MayWriteCopy(step);

    public bool MayShareObjects(PlannedStep step, PlannedStep other) => BackupDetector.HaveCommonPath(step, other);

    public bool IsMaintenance(PlannedStep step) => false;

    public IEnumerable<string> ListWrittenPlaces(PlannedStep step) =>
        HostCommandAnalyzer.AnalyzeSaved(step, step.Command).Operations.Where(WritesContent)
            .Select(operation => HostPaths.RemoveParents(operation.Target));

    private static bool WritesContent(HostOperation operation) => operation.Kind
        is HostOperationKind.Write or HostOperationKind.Edit or HostOperationKind.Copy or HostOperationKind.Install or HostOperationKind.Extract;
}
