using Cavra.Actors.Application.Registries;
using Cavra.Actors.Application.Targets;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Credentials;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Registries;
using Cavra.Actors.Runbooks.Kubernetes;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Kubernetes;

/// <summary>Adds, updates and removes Kubernetes clusters in the inventory.</summary>
public sealed class KubeClusterEditor(
    IRegistryStore<KubernetesCluster> store,
    IRegistryDirectory<KubernetesCluster> directory,
    IRegistryDirectory<ImmutableArray<Credential>> credentials,
    TimeProvider time,
    TargetProposer proposer)
    : TargetEditor<KubernetesCluster>(KubeClusterFieldDefinitions.Schema, "kube_cluster", Messages, store, directory, credentials, time, proposer)
{
    private static readonly RegistryMessages Messages = new(
        "a cluster", "Cluster", KubernetesCluster.MaxClustersPerTenant,
        (ApiError.KubeClustersFull, $"The inventory has reached the limit of {KubernetesCluster.MaxClustersPerTenant} Kubernetes clusters."),
        "Another request is changing the Kubernetes clusters. Reload them");

    protected override string DescribeChange(string summary, KubernetesCluster? before, KubernetesCluster after) =>
        string.Join("; ", [summary, DescribeSettings(after), .. TargetAuditFormatter.ListAuditedValues(Schema, before, after)]);

    protected override string DescribeRemoval(KubernetesCluster target) => DescribeSettings(target);

    /// <summary>Formats the settings that decide what steps can do and which policy requirements apply, for the audit log.</summary>
    private static string DescribeSettings(KubernetesCluster cluster) => string.Join("; ", new[]
    {
        $"server {cluster.Server}",
        $"environment {cluster.Environment.ToWireName()}",
        cluster.Credential is { } id ? $"credential {id}" : "worker account",
        cluster.Namespaces.IsEmpty ? "all namespaces" : $"namespaces {string.Join(", ", cluster.Namespaces)}",
        cluster.Labels.IsEmpty ? null : $"labels {TargetValues.Format(cluster.Labels)}",
        cluster.AllowHelmSecrets ? "Helm Secrets allowed" : null,
        cluster.Impersonate ? "impersonation" : null,
    }.OfType<string>());
}
