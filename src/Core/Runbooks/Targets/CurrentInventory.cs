using Cavra.Actors.Databases;
using Cavra.Actors.Hosts;
using Cavra.Actors.Kubernetes;

namespace Cavra.Actors.Runbooks.Targets;

/// <summary>A tenant's current targets, by name.</summary>
public sealed record CurrentInventory(IReadOnlyDictionary<string, InventoryHost> Hosts, IReadOnlyDictionary<string, KubernetesCluster> Clusters)
{
    public IReadOnlyDictionary<string, InventoryDatabase> Databases { get; init; } = ImmutableDictionary<string, InventoryDatabase>.Empty;
}
