using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Runbooks.Undo;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Kubernetes;

/// <summary>Tells from a step's kubectl calls whether undoing it could lose data.</summary>
internal sealed class ClusterUndoRisks : IUndoRiskRules
{
    public bool MayHoldOnlyCopy(PlannedStep step)
    {
        if (step.OfferedUndo is null)
            return KubeEditFinder.ListEditedObjects(step.Command) is null;

        // An offered undo keeps the objects that hold data, but a created ConfigMap or Secret can be a backup.
        return KubeEditFinder.ListCalls(step.Command)?.Exists(MayCreateBackup) != false;
    }

    public bool MayShareObjects(PlannedStep step, PlannedStep other) => true;

    /// <summary>A controller replaces a deleted pod.</summary>
    public bool IsMaintenance(PlannedStep step) =>
        KubeEditFinder.DeletesOnlyPods(step.Command) || KubeCommandText.FindDeletedPod(step.Command) is not null;

    public IEnumerable<string> ListWrittenPlaces(PlannedStep step) => [];

    private static bool MayCreateBackup(AnalyzedCommand call) => call.Subcommand is { Verb.Text: "create", Operands: not [{ Text: "job" }, ..] };
}
