using Cavra.Actors.Kubernetes;

namespace Cavra.Actors.Targets;

/// <summary>
/// Names the locks of the targets in the inventory, as <c>KIND:NAME</c>. A kind can have scopes: <c>kube:CLUSTER</c> covers every
/// <c>kube:CLUSTER/NAMESPACE</c>.
/// </summary>
public static class TargetLockNames
{
    public const string HostPrefix = "host:";
    private const string ClusterPrefix = "kube:";

    public static string ForTarget(PlannedWorkerTarget target) => $"{target.Kind}:{target.Name}";

    public static string ForHost(string name) => HostPrefix + name;

    /// <summary>Returns the locks that cover everything that a step can change in its cluster.</summary>
    public static IEnumerable<string> ForCluster(PlannedKubeCluster cluster) => cluster.WriteNamespaces.IsEmpty
        ? [ClusterPrefix + cluster.Name]
        : cluster.WriteNamespaces.Select(name => $"{ClusterPrefix}{cluster.Name}/{name}");

    public static string ForScope(string target, string scope) => $"{target}/{scope}";

    /// <summary>Returns whether the lock is of a kind that has scopes, so that it can conflict with a lock of another name.</summary>
    public static bool HasScopes(string target) => target.StartsWith(ClusterPrefix, StringComparison.Ordinal);

    /// <summary>Returns the whole target's lock for the lock of a scope, and any other lock unchanged.</summary>
    public static string GetOutermostTarget(string target) =>
        HasScopes(target) && target.IndexOf('/', StringComparison.Ordinal) is >= 0 and var slash ? target[..slash] : target;

    /// <summary>Returns whether two locks cannot be held by different runs at the same time.</summary>
    public static bool AreConflicting(string left, string right) => left == right || Contains(left, right) || Contains(right, left);

    private static bool Contains(string outer, string inner) =>
        inner.Length > outer.Length && inner[outer.Length] == '/' && HasScopes(outer) && inner.StartsWith(outer, StringComparison.Ordinal);
}
