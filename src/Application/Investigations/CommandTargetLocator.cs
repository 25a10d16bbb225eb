using Cavra.Actors.Databases;
using Cavra.Actors.Hosts;
using Cavra.Actors.Identity;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Registries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Application.Investigations;

/// <summary>Finds the environments that have all of a command's hosts, clusters and databases.</summary>
public sealed class CommandTargetLocator(
    IRegistryDirectory<InventoryHost> hosts, IRegistryDirectory<KubernetesCluster> clusters, IRegistryDirectory<InventoryDatabase> databases)
{
    /// <summary>Returns every environment for a command without targets.</summary>
    public async ValueTask<TargetEnvironment[]> FindEnvironmentsAsync(TenantId tenant, AdHocCommand command, CancellationToken cancellationToken)
    {
        if (FindEnvironments(tenant, command) is [_, ..] found) return found;
        // Another server may have just added the target.
        await Task.WhenAll(
            hosts.RefreshAsync(cancellationToken), clusters.RefreshAsync(cancellationToken), databases.RefreshAsync(cancellationToken));
        return FindEnvironments(tenant, command);
    }

    private TargetEnvironment[] FindEnvironments(TenantId tenant, AdHocCommand command) => Array.FindAll(
        Enum.GetValues<TargetEnvironment>(), environment => command.GetAllCommands().All(part => HasTargets(tenant, part, environment)));

    private bool HasTargets(TenantId tenant, AdHocCommand command, TargetEnvironment environment)
    {
        if (command.Cluster is { } cluster && clusters.GetItems(tenant).GetValueOrDefault(cluster)?.Environment != environment) return false;
        if (command.Database is { } database && databases.GetItems(tenant).GetValueOrDefault(database)?.Environment != environment) return false;
        return command.Hosts.IsEmpty || HostSelector.SelectHosts(string.Join(", ", command.Hosts), hosts.GetItems(tenant), environment).HasMatches;
    }
}
