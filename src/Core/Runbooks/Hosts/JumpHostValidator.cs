using Cavra.Actors.Databases;
using Cavra.Actors.Hosts;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.Hosts;

/// <summary>Validates the chain of jump hosts that leads to a host.</summary>
public static class JumpHostValidator
{
    public const int MaxChainLength = 8;

    /// <summary>Returns an error message if the host cannot be reached through its jump hosts, or null.</summary>
    public static string? ValidateChain(InventoryHost host, IReadOnlyDictionary<string, InventoryHost> inventory)
    {
        var chain = new List<string> { host.Name };
        for (var current = host; current.JumpHost is { } name;)
        {
            if (chain.Contains(name, StringComparer.Ordinal))
                return $"The jump hosts of {host.Name} form a cycle: {string.Join(" -> ", chain)} -> {name}.";
            if (chain.Count > MaxChainLength) return $"Host {host.Name} is behind more than {MaxChainLength} jump hosts.";
            if (!inventory.TryGetValue(name, out var next))
                return $"The jump host {name} of {current.Name} is not in the inventory.";
            if (next.MissingSince is not null)
                return $"The jump host {name} of {current.Name} is no longer listed by its inventory source {next.Source}.";
            // Logging in to a jump host counts as an action on that host, so it must be in the same environment as the target.
            if (next.Environment != host.Environment)
            {
                var (jumpEnvironment, hostEnvironment) = (next.Environment.ToWireName(), host.Environment.ToWireName());
                return $"The jump host {name} of {current.Name} belongs to {jumpEnvironment}, but {current.Name} belongs to {hostEnvironment}.";
            }

            chain.Add(name);
            current = next;
        }

        return null;
    }

    /// <summary>Returns an error message if the database cannot be reached through its jump hosts, or null.</summary>
    public static string? ValidateChain(InventoryDatabase database, IReadOnlyDictionary<string, InventoryHost> inventory)
    {
        var server = HostFieldDefinitions.Schema.CreateDefault($"the database {database.Name}");
        return ValidateChain(server with { Environment = database.Environment, JumpHost = database.JumpHost }, inventory);
    }
}
