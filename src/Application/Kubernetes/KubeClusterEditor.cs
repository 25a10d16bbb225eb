using Cavra.Actors.Application.Registries;
using Cavra.Actors.Credentials;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Operations;
using Cavra.Actors.Registries;
using Cavra.Actors.Runbooks.Kubernetes;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Kubernetes;

/// <summary>Adds, updates and removes Kubernetes clusters in the inventory.</summary>
public sealed class KubeClusterEditor(
    IRegistryStore<KubernetesCluster> store,
    IRegistryDirectory<KubernetesCluster> directory,
    IRegistryDirectory<ImmutableArray<Credential>> credentials,
    TimeProvider time,
    IClusterFormat? format = null) : RegistryEditor<KubernetesCluster>(store, directory, time, Messages)
{
    private static readonly RegistryMessages Messages = new(
        "a cluster", "Cluster", KubernetesCluster.MaxClustersPerTenant,
        (ApiError.KubeClustersFull, $"The inventory has reached the limit of {KubernetesCluster.MaxClustersPerTenant} Kubernetes clusters."),
        "Another request is changing the Kubernetes clusters. Reload them");

    /// <param name="cluster">The cluster, already validated by <see cref="KubeClusterValidator"/>.</param>
    public async Task<EditResult<KubernetesCluster>> PutClusterAsync(KubernetesCluster cluster, ChangeAuthor author)
    {
        // A server of an earlier release would run a cluster's commands without the cluster, and would pass its credential to steps.
        if (format is { Level: < FormatLevel.Seventh })
            return EditResult<KubernetesCluster>.FromRefusal(ApiError.ClusterUpgrading,
                "Kubernetes support is unavailable until all Cavra servers and workers are upgraded. Some still run an earlier release.");
        return await PutItemAsync(
            cluster.Name, author, "kube_cluster.put",
            (before, inventory) => ValidateCredential(cluster, inventory)
                ?? new(before is not null && !KubeClusterValidator.ListChangedFields(before, cluster).Any() ? before : cluster),
            (before, after) => (before is null ? "added" : string.Join(", ", KubeClusterValidator.ListChangedFields(before, after)))
                + "; " + DescribeSettings(after));
    }

    public Task<EditResult<KubernetesCluster>> RemoveClusterAsync(string name, ChangeAuthor author) =>
        RemoveItemAsync(name, author, "kube_cluster.remove", DescribeSettings);

    protected override Task RefreshReferencedItemsAsync() => credentials.RefreshAsync(CancellationToken.None);

    private EditResult<KubernetesCluster>? ValidateCredential(KubernetesCluster cluster, Registry<KubernetesCluster> inventory)
    {
        if (cluster.Credential is not { } id) return null;
        if (!credentials.GetItems(inventory.Tenant).TryGetValue(id, out var values))
            return EditResult<KubernetesCluster>.FromRefusal(ApiError.UnknownCredential, $"Credential {id} was not found.");
        return values.Any(c => c.Scope == cluster.Environment) ? null : EditResult<KubernetesCluster>.FromRefusal(
            ApiError.CredentialScope,
            $"Credential {id} has a value only for {string.Join(", ", values.Select(c => c.Scope.ToWireName()))}, but {cluster.Name} is in {cluster.Environment.ToWireName()}.");
    }

    /// <summary>Formats the settings that decide what steps can do and which policy requirements apply, for the audit log.</summary>
    private static string DescribeSettings(KubernetesCluster cluster) => string.Join("; ", new[]
    {
        $"server {cluster.Server}",
        $"environment {cluster.Environment.ToWireName()}",
        cluster.Credential is { } id ? $"credential {id}" : "worker account",
        cluster.Namespaces.IsEmpty ? "all namespaces" : $"namespaces {string.Join(", ", cluster.Namespaces)}",
        cluster.Labels.IsEmpty ? null : $"labels {string.Join(", ", cluster.Labels.Select(label => $"{label.Key}={label.Value}"))}",
        cluster.AllowHelmSecrets ? "Helm Secrets allowed" : null,
        cluster.Impersonate ? "impersonation" : null,
    }.OfType<string>());
}
