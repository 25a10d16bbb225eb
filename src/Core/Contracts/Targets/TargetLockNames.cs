using Cavra.Actors.Identity;
using Cavra.Actors.Kubernetes;

namespace Cavra.Actors.Targets;

/// <summary>
/// Names the locks of the targets in the inventory, as <c>KIND:NAME</c>. A kind can have scopes: <c>kube:CLUSTER</c> covers every
/// <c>kube:CLUSTER/NAMESPACE</c>, and <c>cloud:NAME</c> every <c>cloud:NAME (SCOPE)</c>. That in turn covers every
/// <c>cloud:NAME (SCOPE PART)</c>.
/// </summary>
public static class TargetLockNames
{
    public const string HostPrefix = "host:";

    /// <summary>The scope of a cloud that no other run shares. A run's ID completes it, because a plan does not know that.</summary>
    public const string OwnRun = "this run";

    private const string ClusterPrefix = "kube:";
    private const string CloudPrefix = "cloud:";

    // Not a slash, because runbooks use names such as cloud:aws-prod/dns for independent locks.
    private const string CloudSeparator = " (";

    public static string ForTarget(PlannedWorkerTarget target) => $"{target.Kind}:{target.Name}";

    public static string ForHost(string name) => HostPrefix + name;

    /// <summary>Returns the locks that cover everything that a step can change in its cluster.</summary>
    public static IEnumerable<string> ForCluster(PlannedKubeCluster cluster) => cluster.WriteNamespaces.IsEmpty
        ? [ClusterPrefix + cluster.Name]
        : cluster.WriteNamespaces.Select(name => $"{ClusterPrefix}{cluster.Name}/{name}");

    public static string ForScope(string target, string scope) => $"{target}/{scope}";

    public static string ForCloudScope(string cloud, string scope) => $"{cloud}{CloudSeparator}{scope})";

    /// <summary>Returns the name under which a run holds a planned lock.</summary>
    public static string ForRun(string target, SessionId run)
    {
        var isOwn = target.StartsWith(CloudPrefix, StringComparison.Ordinal) && target == ForCloudScope(GetOutermostTarget(target), OwnRun);
        return isOwn ? ForCloudScope(GetOutermostTarget(target), $"run {run}") : target;
    }

    /// <summary>Returns whether the lock is of a kind that has scopes, so that it can conflict with a lock of another name.</summary>
    public static bool HasScopes(string target) =>
        target.StartsWith(ClusterPrefix, StringComparison.Ordinal) || target.StartsWith(CloudPrefix, StringComparison.Ordinal);

    /// <summary>Returns the whole target's lock for the lock of a scope, and any other lock unchanged.</summary>
    public static string GetOutermostTarget(string target) =>
        HasScopes(target) && target.IndexOf(GetSeparator(target), StringComparison.Ordinal) is >= 0 and var end ? target[..end] : target;

    /// <summary>Returns whether two locks cannot be held by different runs at the same time.</summary>
    public static bool AreConflicting(string left, string right) => left == right || Contains(left, right) || Contains(right, left);

    private static string GetSeparator(string target) => target.StartsWith(CloudPrefix, StringComparison.Ordinal) ? CloudSeparator : "/";

    private static bool Contains(string outer, string inner)
    {
        if (!HasScopes(outer))
            return false;
        var isCloudScope = outer.StartsWith(CloudPrefix, StringComparison.Ordinal) && outer.EndsWith(')');
        return inner.StartsWith(isCloudScope ? outer[..^1] + " " : outer + GetSeparator(outer), StringComparison.Ordinal);
    }
}
