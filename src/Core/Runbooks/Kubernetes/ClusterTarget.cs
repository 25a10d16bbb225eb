using Cavra.Actors.Kubernetes;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Runbooks.Kubernetes;

/// <summary>The Kubernetes cluster that a step reaches through the worker's proxy.</summary>
internal sealed class ClusterTarget(PlannedStep step, PlannedKubeCluster cluster) : StepTarget
{
    private const string RuleId = TargetChange.RulePrefix + "cluster-changed";

    public override IEnumerable<Destination> Destinations => [new($"cluster {cluster.Name}", cluster.NetworkSegment, IsIdentified: true)];

    internal override IEnumerable<string> LockNames => step.EnforceReadOnly ? [] : TargetLockNames.ForCluster(cluster);

    private string Subject => $"the Kubernetes cluster {cluster.Name}";

    internal override TargetChange? FindChange(RecheckScope scope)
    {
        var current = scope.Inventory.Clusters.GetValueOrDefault(cluster.Name);
        if (DescribeChange(Subject, KubeClusterFieldDefinitions.Kind, cluster, current, scope) is { } change)
            return new(RuleId, change);
        return base.FindChange(scope);
    }

    internal override RelabeledTarget? FindNewLabels(CurrentInventory inventory)
    {
        if (!inventory.Clusters.TryGetValue(cluster.Name, out var current) || current.Labels.SequenceEqual(cluster.Labels))
            return null;
        return new(Subject, step with { Cluster = cluster with { Labels = current.Labels } });
    }
}
