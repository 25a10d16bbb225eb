using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Planning;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Kubernetes;

/// <summary>The part of clusters in the stages of planning.</summary>
internal sealed class ClusterStepPlanner : IChangePlanner
{
    public PlannedStep PlanChange(PlannedStep planned, RunbookStep step, PlanningContext context) => KubeStepConfiner.Confine(planned, context);
}
