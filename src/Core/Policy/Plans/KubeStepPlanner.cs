using Cavra.Actors.CommandAnalysis.Kubernetes;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Kubernetes;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Policy.Plans;

/// <summary>Adds a step's Kubernetes cluster and its credential to the plan.</summary>
internal sealed class KubeStepPlanner(CompileRequest request, IReadOnlyDictionary<string, string> inputs)
{
    private readonly StepClusterResolver _resolver = new(request.KubeClusters, EnvironmentProfileCatalog.GetRules(request.Profile).Environment);

    /// <summary>A refusal that lists each step that cannot use its cluster, or null if there is no such step.</summary>
    public Refusal? Refusal => _resolver.Problems.ToRefusal();

    /// <summary>Adds the cluster. Its credential is leased like any other, but the worker keeps it out of the sandbox.</summary>
    public PlannedStep AddCluster(PlannedStep planned, RunbookStep step)
    {
        if (planned.Omitted is not null || _resolver.ResolveCluster(planned.Number, step, inputs) is not { } cluster)
            return planned;
        return planned with
        {
            Cluster = cluster,
            Credentials = cluster.Credential is { } id
                ? planned.Credentials.Add(new CredentialUse(id, null, (int)StepCredential.MaxTtl.TotalSeconds))
                : planned.Credentials,
        };
    }

    /// <summary>
    /// Restricts the step to reading, or to the namespaces that its commands change, which are then locked. The worker's proxy enforces
    /// both, so a command that was misunderstood fails instead of changing something that is not locked.
    /// </summary>
    public PlannedStep Confine(PlannedStep planned, bool isReadOnly)
    {
        if (planned.Cluster is not { } cluster || planned.Omitted is not null)
            return planned;
        if (isReadOnly || ReadOnlyStepAnalyzer.HasNoSideEffects(planned, request.Profile, request.Policy))
            return planned with { EnforceReadOnly = true };
        var changed = planned.Undo is null ? FindChangedNamespaces(planned, cluster) : null;
        if (changed?.FirstOrDefault(name => !cluster.Namespaces.IsEmpty && !cluster.Namespaces.Contains(name)) is { } forbidden)
            _resolver.Problems.Set(planned.Number, StepClusterResolver.DescribeForbiddenNamespace(cluster.Name, cluster.Namespaces, forbidden));
        else if (cluster.WriteNamespaces is [var only] && changed?.FirstOrDefault(name => name != only) is { } other)
            _resolver.Problems.Set(planned.Number, $"The command modifies resources in the namespace {other}, but the step is limited to {only}. "
                + $"Set `namespace: {other}` on the step.");
        else if (cluster.WriteNamespaces.IsEmpty && changed is not null)
            cluster = cluster with { WriteNamespaces = changed.Count == 0 ? [cluster.DefaultNamespace] : [.. changed] };
        return planned with { Cluster = cluster };
    }

    /// <summary>Returns the namespaces that the step and its rollback change, or null if they could change anything in the cluster.</summary>
    private SortedSet<string>? FindChangedNamespaces(PlannedStep planned, PlannedKubeCluster cluster)
    {
        var changed = new SortedSet<string>(StringComparer.Ordinal);
        PolicyQuestion?[] questions = [PolicyQuestion.ForStep(planned, request.Profile), PolicyQuestion.ForRollback(planned, request.Profile)];
        foreach (var question in questions.OfType<PolicyQuestion>())
        {
            var facts = question.AnalyzeCommand(request.Policy);
            if (KubeNamespaceFinder.FindChangedNamespaces(facts, request.Policy.ShellBuiltins, cluster.DefaultNamespace) is not { } names)
                return null;
            changed.UnionWith(names);
        }

        return changed;
    }
}
