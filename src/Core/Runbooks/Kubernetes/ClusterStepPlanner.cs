using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Planning;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Kubernetes;

/// <summary>The part of clusters in the stages of planning.</summary>
internal sealed class ClusterStepPlanner : IChangePlanner
{
    public PlannedStep PlanChange(PlannedStep planned, RunbookStep step, PlanningContext context)
    {
        planned = KubeStepConfiner.Confine(planned, context);
        var lifetime = (int)context.Request.SavedCopyLifetime.TotalSeconds;
        var isTypedChange = planned is { Cluster.IsTyped: true, Rollback: null, IsProvenReadOnly: false, EnforceReadOnly: false };
        var hasNothingToSave = planned is { Copy: not null } or { Cluster.DeletesPods: true };
        if (!isTypedChange || hasNothingToSave || step.TypedOptions!.DeclinesUndo)
            return planned;
        var reversal = KubeUndoForecast.ForOffer(planned.Command);
        return reversal == Reversal.None ? planned : planned with { OfferedUndo = new(reversal, lifetime) };
    }
}
