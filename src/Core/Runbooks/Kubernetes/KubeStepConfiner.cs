using Cavra.Actors.CommandAnalysis.Kubernetes;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Runbooks.Planning;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Kubernetes;

/// <summary>
/// Restricts a step to reading, or to the namespaces that its commands change, which are then locked. The worker's proxy enforces both, so a
/// command that was misunderstood fails instead of changing something that is not locked.
/// </summary>
internal static class KubeStepConfiner
{
    public static PlannedStep Confine(PlannedStep planned, PlanningContext context)
    {
        if (planned.Cluster is not { } cluster || planned.Omitted is not null)
            return planned;
        // The proxy of a read-only step opens no stream to a pod, and reads no Secret.
        if (cluster.IsPrivilegedRead)
            return planned;
        if (planned.IsProvenReadOnly || context.Request.HasNoSideEffects(planned))
            return planned with { EnforceReadOnly = true };
        if (planned.Undo is not null || FindChangedNamespaces(planned, cluster, context.Request) is not { } changed)
            return planned;

        if (FindProblem(cluster, changed) is { } problem)
            StepClusterResolver.GetProblems(context).Set(planned.Number, problem);
        else if (cluster.WriteNamespaces.IsEmpty)
            cluster = cluster with { WriteNamespaces = [.. changed.DefaultIfEmpty(cluster.DefaultNamespace)] };
        return planned with { Cluster = cluster };
    }

    private static string? FindProblem(PlannedKubeCluster cluster, SortedSet<string> changed)
    {
        if (!cluster.Namespaces.IsEmpty && changed.FirstOrDefault(name => !cluster.Namespaces.Contains(name)) is { } forbidden)
            return StepClusterResolver.DescribeForbiddenNamespace(cluster.Name, cluster.Namespaces, forbidden);
        if (cluster.WriteNamespaces is not [var only] || changed.FirstOrDefault(name => name != only) is not { } other)
            return null;
        return $"The command modifies resources in the namespace {other}, but the step is limited to {only}. Set `namespace: {other}` on the step.";
    }

    /// <summary>Returns the namespaces that the step and its rollback change, or null if they could change anything in the cluster.</summary>
    private static SortedSet<string>? FindChangedNamespaces(PlannedStep planned, PlannedKubeCluster cluster, PlanningRequest request)
    {
        var changed = new SortedSet<string>(StringComparer.Ordinal);
        foreach (var facts in request.AnalyzeCommandAndRollback(planned))
        {
            if (KubeNamespaceFinder.FindChangedNamespaces(facts, request.ShellBuiltins, cluster.DefaultNamespace) is not { } names)
                return null;
            changed.UnionWith(names);
        }

        return changed;
    }
}
