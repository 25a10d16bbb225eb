using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Importers.Inventories;

/// <summary>
/// Resolves each host's jump chain to a jump host name. A listed host is reused if its address, port and user match what ssh would use.
/// Otherwise a host is added.
/// </summary>
internal sealed class ListedWays
{
    private const int Deepest = 50;
    private readonly Dictionary<string, ListedHost> _hosts;
    private readonly ILookup<string, string> _byAddress;
    private readonly Dictionary<(string Name, string? Address, string? User, int? Port, string? Before, object? Environment), string> _known = [];

    private ListedWays(Dictionary<string, ListedHost> hosts) =>
        (_hosts, _byAddress) = (hosts, hosts.Values.ToLookup(AddressOf, h => h.Name, StringComparer.OrdinalIgnoreCase));

    /// <summary>Sets the jump host of every host that has a jump chain, and adds the jump hosts that are not listed.</summary>
    /// <exception cref="HostFileException">A jump chain is too long.</exception>
    public static void Resolve(Dictionary<string, ListedHost> hosts)
    {
        var behind = hosts.Values.Where(h => !h.Way.IsDefaultOrEmpty).Select(h => h.Name).ToList();
        var ways = behind.Count > 0 ? new ListedWays(hosts) : null;
        foreach (var name in behind) ways!.Resolve(name, 0);
    }

    private void Resolve(string name, int depth)
    {
        var host = _hosts[name];
        if (host.Way.IsDefaultOrEmpty) return;
        if (depth > Deepest) throw new HostFileException(host.Line, $"Host {name} is behind more than {JumpHosts.Most} jump hosts.");
        // Mark the host as resolved before recursing, to break cycles.
        _hosts[name] = host with { Way = default };
        string? before = null;
        foreach (var hop in host.Way)
        {
            var next = NameOf(hop, before, host, depth);
            // A jump host inherits its group's proxy setting, so stop when the chain reaches the host itself.
            if (next == name) break;
            before = next;
        }

        _hosts[name] = _hosts[name] with { JumpHost = before ?? "" };
    }

    private string NameOf(ListedHost hop, string? before, ListedHost behind, int depth)
    {
        var key = (hop.Name, hop.Address, hop.User, hop.Port, before, (object?)behind.Environment);
        if (_known.TryGetValue(key, out var name)) return name;
        return _known[key] = Listed(hop, before, depth)
            ?? Added(hop with { Line = behind.Line, JumpHost = before ?? "", Environment = behind.Environment, OtherUser = behind.User });
    }

    private string? Listed(ListedHost hop, string? before, int depth)
    {
        var names = _byAddress[AddressOf(hop)];
        // In an Ansible inventory, a hop usually refers to a host by its inventory name, so try that first.
        if (!hop.IsExact && _hosts.ContainsKey(hop.Name)) names = names.Prepend(hop.Name);
        foreach (var name in names)
        {
            Resolve(name, depth + 1);
            var host = _hosts[name];
            // An ssh config specifies everything that ssh uses. An Ansible inventory may omit the user or port, so a missing value matches
            // any value.
            var isSameUser = host.User == hop.User || (!hop.IsExact && (host.User is null || hop.User is null));
            var isSamePort = (host.Port ?? 22) == (hop.Port ?? 22) || (!hop.IsExact && (host.Port is null || hop.Port is null));
            if (!isSameUser || !isSamePort || (before is not null && (host.JumpHost ?? "") != before)) continue;
            // Fill in a user or port that the hop specifies but the host entry does not.
            _hosts[name] = host with { User = host.User ?? hop.User, Port = host.Port ?? hop.Port };
            return name;
        }

        return null;
    }

    private string Added(ListedHost hop)
    {
        var plain = hop.Name.Replace(':', '-');
        // If the base name is taken, append whatever distinguishes this host from the existing one.
        var taken = _hosts.GetValueOrDefault(plain);
        string?[] differences =
        [
            hop.User == taken?.User ? null : hop.User,
            hop.Port == taken?.Port ? null : hop.Port?.ToString(CultureInfo.InvariantCulture),
            hop.JumpHost,
            hop.Environment?.WireName(),
        ];
        var name = differences.Where(d => !string.IsNullOrEmpty(d)).Select(d => $"{plain}-{d}".Replace('\\', '-'))
            .Prepend(plain)
            .Concat(Enumerable.Range(2, _hosts.Count + 1).Select(n => $"{plain}-{n}"))
            .First(n => !_hosts.ContainsKey(n));
        _hosts[name] = hop with { Name = name, Address = AddressOf(hop) == name ? null : AddressOf(hop), IsImplied = true };
        return name;
    }

    private static string AddressOf(ListedHost host) => host.Address ?? host.Name;
}
