using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Importers.Inventories;

/// <summary>
/// Gives each host of a file the name of its jump host. That is a host of the file if one has the address, port and account that ssh takes, else one
/// that is added.
/// </summary>
internal sealed class ListedWays
{
    private const int Deepest = 50;
    private readonly Dictionary<string, ListedHost> _hosts;
    private readonly ILookup<string, string> _byAddress;
    private readonly Dictionary<(string Name, string? Address, string? User, int? Port, string? Before, object? Environment), string> _known = [];

    private ListedWays(Dictionary<string, ListedHost> hosts) =>
        (_hosts, _byAddress) = (hosts, hosts.Values.ToLookup(AddressOf, h => h.Name, StringComparer.OrdinalIgnoreCase));

    /// <summary>Replaces the hosts that are behind others, and adds what is missing on their way.</summary>
    /// <exception cref="HostFileException">The way is too long.</exception>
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
        // From here on it counts as known, which ends a circle.
        _hosts[name] = host with { Way = default };
        string? before = null;
        foreach (var hop in host.Way)
        {
            var next = NameOf(hop, before, host, depth);
            // What is said for a whole group also stands at the jump host itself.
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
        // Ansible's hosts have names of their own, and a person means one of them.
        if (!hop.IsExact && _hosts.ContainsKey(hop.Name)) names = names.Prepend(hop.Name);
        foreach (var name in names)
        {
            Resolve(name, depth + 1);
            var host = _hosts[name];
            // ssh's own file says all that ssh takes; of Ansible's a part is elsewhere.
            var isSameUser = host.User == hop.User || (!hop.IsExact && (host.User is null || hop.User is null));
            var isSamePort = (host.Port ?? 22) == (hop.Port ?? 22) || (!hop.IsExact && (host.Port is null || hop.Port is null));
            if (!isSameUser || !isSamePort || (before is not null && (host.JumpHost ?? "") != before)) continue;
            // What the file does not say at the host, it says here.
            _hosts[name] = host with { User = host.User ?? hop.User, Port = host.Port ?? hop.Port };
            return name;
        }

        return null;
    }

    private string Added(ListedHost hop)
    {
        var plain = hop.Name.Replace(':', '-');
        // The name says in what it differs from the host that has the plain one.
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
