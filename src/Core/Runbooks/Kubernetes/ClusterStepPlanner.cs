using Cavra.Actors.Operations;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Planning;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Kubernetes;

/// <summary>The part of clusters in the stages of planning.</summary>
internal sealed class ClusterStepPlanner : ITypedCommandRules, IChangePlanner
{
    public FormatLevelRequirement GetRequiredFormat(AdHocCommand command)
    {
        if (command.Files is not null)
            return new(FormatFeature.TypedKubernetesOptions, "files");
        if (command.DefaultNamespace is not null)
            return new(FormatFeature.TypedKubernetesOptions, "default_namespace");
        return default;
    }

    public AdHocCommand Arrange(AdHocCommand request, CommandScope scope) => request;

    public PlannedStep PlanChange(PlannedStep planned, RunbookStep step, PlanningContext context)
    {
        planned = KubeStepConfiner.Confine(planned, context);
        var lifetime = (int)context.Request.SavedCopyLifetime.TotalSeconds;
        var isTypedChange = planned is { Cluster.IsTyped: true, Rollback: null, IsProvenReadOnly: false, EnforceReadOnly: false };
        var hasNothingToSave = planned is { Copy: not null } or { Cluster.DeletesPods: true };
        if (!isTypedChange || hasNothingToSave || lifetime == 0 || step.TypedOptions!.DeclinesUndo)
            return planned;
        var reversal = KubeUndoForecast.ForOffer(planned.Command);
        return reversal == Reversal.None ? planned : planned with { OfferedUndo = new(reversal, lifetime) };
    }
}
