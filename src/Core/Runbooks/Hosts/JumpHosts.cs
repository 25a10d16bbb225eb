using Cavra.Actors.Hosts;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.Hosts;

/// <summary>Validates the chain of jump hosts that leads to a host.</summary>
public static class JumpHosts
{
    public const int Most = 8;

    /// <summary>Returns an error message if the host cannot be reached through its jump hosts, or null.</summary>
    public static string? Problem(InventoryHost host, IReadOnlyDictionary<string, InventoryHost> inventory)
    {
        var way = new List<string> { host.Name };
        for (var at = host; at.JumpHost is { } name;)
        {
            if (way.Contains(name, StringComparer.Ordinal))
                return $"The jump hosts of {host.Name} form a cycle: {string.Join(" -> ", way)} -> {name}.";
            if (way.Count > Most) return $"Host {host.Name} is behind more than {Most} jump hosts.";
            if (!inventory.TryGetValue(name, out var next)) return $"The jump host {name} of {at.Name} is not in the inventory.";
            if (next.MissingSince is not null) return $"The jump host {name} of {at.Name} is no longer listed by its inventory source {next.Source}.";
            // Logging in to a jump host counts as an action on that host, so it must be in the same environment as the target.
            if (next.Environment != host.Environment)
            {
                var (theirs, ours) = (next.Environment.WireName(), host.Environment.WireName());
                return $"The jump host {name} of {at.Name} belongs to {theirs}, but {at.Name} belongs to {ours}.";
            }

            way.Add(name);
            at = next;
        }

        return null;
    }
}
