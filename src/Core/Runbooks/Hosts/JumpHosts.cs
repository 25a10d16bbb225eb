using Cavra.Actors.Hosts;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.Hosts;

/// <summary>Checks the way to a host through its jump hosts.</summary>
public static class JumpHosts
{
    /// <summary>Most jump hosts on the way to a host.</summary>
    public const int Most = 8;

    /// <summary>A sentence that says why a host cannot be reached through its jump hosts, or null.</summary>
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
            // Logging in at a host is an action on it.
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
