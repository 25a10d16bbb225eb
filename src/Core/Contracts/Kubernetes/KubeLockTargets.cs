namespace Cavra.Actors.Kubernetes;

/// <summary>Names the lock targets of Kubernetes clusters: <c>kube:CLUSTER</c> covers every <c>kube:CLUSTER/NAMESPACE</c>.</summary>
public static class KubeLockTargets
{
    private const string Prefix = "kube:";

    /// <summary>Returns the targets that cover everything that a step can change in its cluster.</summary>
    public static IEnumerable<string> ForCluster(PlannedKubeCluster cluster) =>
        cluster.WriteNamespaces.IsEmpty ? [Prefix + cluster.Name] : cluster.WriteNamespaces.Select(name => $"{Prefix}{cluster.Name}/{name}");

    public static bool IsKubeTarget(string target) => target.StartsWith(Prefix, StringComparison.Ordinal);

    /// <summary>Returns the cluster's target for a namespace's target, and any other target unchanged.</summary>
    public static string GetOutermostTarget(string target) =>
        IsKubeTarget(target) && target.IndexOf('/', StringComparison.Ordinal) is >= 0 and var slash ? target[..slash] : target;

    /// <summary>Returns whether two targets cannot be locked by different runs at the same time.</summary>
    public static bool AreConflicting(string left, string right) => left == right || Contains(left, right) || Contains(right, left);

    private static bool Contains(string outer, string inner) =>
        inner.Length > outer.Length && inner[outer.Length] == '/' && IsKubeTarget(outer) && inner.StartsWith(outer, StringComparison.Ordinal);
}
