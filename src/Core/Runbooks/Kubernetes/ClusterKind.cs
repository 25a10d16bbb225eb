using Cavra.Actors.Kubernetes;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Planning;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Runbooks.Kubernetes;

/// <summary>Kubernetes clusters, which steps reach through the worker's proxy. Start here to see how Cavra plans a step on one.</summary>
internal sealed class ClusterKind : ITargetKind
{
    private const string RuleId = TargetChange.RulePrefix + "cluster-changed";

    private const string UnsavableOutput =
        "Output is saved unmasked only if its command reads Secrets and does nothing else, and not in an emergency or a read-only run.";

    public string Name => TargetKindNames.Cluster;

    public ImmutableArray<object> Rules { get; } =
    [
        new ClusterStepPlanner(), new ClusterPreviews(), new ClusterPreviewPlanner(), new ClusterUndoRules(), new ClusterUndoRisks(),
        new ClusterInterruptionRules(),
    ];

    public bool AppliesTo(RunbookStep step) => step.Cluster is not null;

    public bool AppliesTo(PlannedStep step) => step.Cluster is not null;

    /// <summary>The cluster's credential is leased like any other, but the worker keeps it out of the sandbox.</summary>
    public PlannedStep Bind(PlannedStep planned, RunbookStep step, PlanningContext context)
    {
        if (planned.Omitted is not null || new StepClusterResolver(context).ResolveCluster(planned.Number, step) is not { } cluster)
            return planned;
        if (cluster.Credential is { } id)
            planned = planned with { Credentials = planned.Credentials.Add(new(id, null, (int)StepCredential.MaxTtl.TotalSeconds)) };
        planned = planned with { Cluster = cluster };
        if (step.TypedOptions is null)
            return planned;
        planned = MarkTyped(planned, context.Request);
        if (planned is { Copy.IsOutput: true, Cluster.ReadsSecrets: false })
            StepClusterResolver.GetProblems(context).Set(planned.Number, UnsavableOutput);
        return planned;
    }

    public TargetAccess DescribeAccess(PlannedStep step)
    {
        var cluster = step.Cluster!;
        return new()
        {
            Locks = step is { EnforceReadOnly: true } or { Copy.Upload: null } ? [] : TargetLockNames.ForCluster(cluster),
            Logins = StepFieldSchemas.ToArrayOrEmpty(cluster.Credential),
            Destinations = [new(cluster.ToStepTarget().DisplayName, cluster.NetworkSegment, IsIdentified: true)],
            Capabilities = cluster.Credential is null ? [KubernetesCluster.GetWorkerAccountCapability(cluster.Name)] : [],
        };
    }

    public TargetFacts DescribeToPolicy(PlannedStep step)
    {
        var cluster = step.Cluster!;
        return new(Name, cluster.ToStepTarget(), [("namespaces", cluster.Namespaces), ("write_namespaces", cluster.WriteNamespaces)]);
    }

    public TargetChange? FindChange(PlannedStep step, RecheckScope scope)
    {
        var cluster = step.Cluster!;
        var change = scope.DescribeChange(FormatSubject(cluster), KubeClusterFieldDefinitions.Schema, cluster.Name, cluster);
        return change is null ? null : new(RuleId, change);
    }

    public RelabeledTarget? FindNewLabels(PlannedStep step, TargetInventory inventory)
    {
        var cluster = step.Cluster!;
        if (!inventory.Get<KubernetesCluster>().TryGetValue(cluster.Name, out var current) || current.Labels.SequenceEqual(cluster.Labels))
            return null;
        return new(FormatSubject(cluster), step with { Cluster = cluster with { Labels = current.Labels } });
    }

    public RunbookStep AddRollbackTarget(RunbookStep undo, PlannedStep step)
    {
        var cluster = step.Cluster!;
        var isLimited = cluster.WriteNamespaces is [var only] && only == cluster.DefaultNamespace;
        return undo with { Cluster = cluster.Name, Namespace = isLimited ? cluster.DefaultNamespace : null };
    }

    public IEnumerable<string> ListCredentialIds(IInventoryTarget target) =>
        KubeClusterFieldDefinitions.Schema.ListCredentialIds((KubernetesCluster)target);

    private static string FormatSubject(PlannedKubeCluster cluster) => $"the Kubernetes cluster {cluster.Name}";

    private static PlannedStep MarkTyped(PlannedStep step, PlanningRequest request)
    {
        var isPlain = step is { IsDryRun: false, Rollback: null, Terminal: null };
        var mayAsk = isPlain && !request.IsReadOnly;
        var cluster = step.Cluster! with
        {
            IsTyped = true,
            ReadsPod = mayAsk && step.Copy is null && request.IsGrantablePodRead(step),
            ReadsSecrets = mayAsk && !request.IsEmergency && IsSecretRead(step, request),
            DeletesReplica = isPlain && request.CanDeleteReplicaAlone && KubeCommandText.FindDeletedPod(step.Command) is not null,
            DeletesPods = isPlain && request.CanDeleteEndedPodsAlone && KubeEditFinder.DeletesOnlyPods(step.Command),
        };
        return step with { Cluster = cluster, IsProvenReadOnly = cluster.IsPrivilegedRead };
    }

    private static bool IsSecretRead(PlannedStep step, PlanningRequest request)
    {
        return SecretReadFinder.ReplaceReads(step.Command) is { } harmless
            && request.HasNoSideEffects(step with { Command = harmless, Copy = null })
            && !request.HasNoSideEffects(step);
    }
}
