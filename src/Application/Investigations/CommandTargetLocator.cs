using Cavra.Actors.Hosts;
using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Application.Investigations;

/// <summary>Finds the environments that have all of a command's targets.</summary>
public sealed class CommandTargetLocator(InventoryDirectory directory)
{
    /// <summary>Returns every environment for a command without targets.</summary>
    public async ValueTask<TargetEnvironment[]> FindEnvironmentsAsync(TenantId tenant, AdHocCommand command, CancellationToken cancellationToken)
    {
        if (FindEnvironments(tenant, command) is [_, ..] found) return found;
        // Another server may have just added the target.
        await directory.RefreshAsync(cancellationToken);
        return FindEnvironments(tenant, command);
    }

    private static bool HasTargets(TargetInventory inventory, AdHocCommand command, TargetEnvironment environment)
    {
        if (command.ListNamedTargets().Any(target => inventory.Find(target.Kind, target.Name)?.Environment != environment))
            return false;
        if (command.Hosts.IsEmpty)
            return true;
        return HostSelector.SelectHosts(string.Join(", ", command.Hosts), inventory.Get<InventoryHost>(), environment).HasMatches;
    }

    private TargetEnvironment[] FindEnvironments(TenantId tenant, AdHocCommand command)
    {
        var inventory = directory.GetSnapshot(tenant);
        return Array.FindAll(
            Enum.GetValues<TargetEnvironment>(), environment => command.GetAllCommands().All(part => HasTargets(inventory, part, environment)));
    }
}
