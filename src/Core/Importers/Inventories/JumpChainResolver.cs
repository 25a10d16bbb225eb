using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Importers.Inventories;

/// <summary>
/// Resolves each host's jump chain to a jump host name. A listed host is reused if its address, port and user match what ssh would use.
/// Otherwise a host is added.
/// </summary>
internal sealed class JumpChainResolver
{
    private const int MaxDepth = 50;
    private readonly Dictionary<string, ListedHost> _hosts;
    private readonly ILookup<string, string> _byAddress;
    private readonly Dictionary<(string Name, string? Address, string? User, int? Port, string? Before, object? Environment), string> _resolvedHops =
        [];

    private JumpChainResolver(Dictionary<string, ListedHost> hosts) =>
        (_hosts, _byAddress) = (hosts, hosts.Values.ToLookup(GetAddress, h => h.Name, StringComparer.OrdinalIgnoreCase));

    /// <summary>Sets the jump host of every host that has a jump chain, and adds the jump hosts that are not listed.</summary>
    /// <exception cref="HostFileException">A jump chain is too long.</exception>
    public static void ResolveAll(Dictionary<string, ListedHost> hosts)
    {
        var proxiedNames = hosts.Values.Where(h => !h.JumpChain.IsDefaultOrEmpty).Select(h => h.Name).ToList();
        var resolver = proxiedNames.Count > 0 ? new JumpChainResolver(hosts) : null;
        foreach (var name in proxiedNames) resolver!.ResolveHost(name, 0);
    }

    private void ResolveHost(string name, int depth)
    {
        var host = _hosts[name];
        if (host.JumpChain.IsDefaultOrEmpty) return;
        if (depth > MaxDepth)
            throw new HostFileException(host.Line, $"Host {name} is behind more than {JumpHostValidator.MaxChainLength} jump hosts.");
        // Mark the host as resolved before recursing, to break cycles.
        _hosts[name] = host with { JumpChain = default };
        string? previousHop = null;
        foreach (var hop in host.JumpChain)
        {
            var next = ResolveHopName(hop, previousHop, host, depth);
            // A jump host inherits its group's proxy setting, so stop when the chain reaches the host itself.
            if (next == name) break;
            previousHop = next;
        }

        _hosts[name] = _hosts[name] with { JumpHost = previousHop ?? "" };
    }

    private string ResolveHopName(ListedHost hop, string? previousHop, ListedHost target, int depth)
    {
        var key = (hop.Name, hop.Address, hop.User, hop.Port, previousHop, (object?)target.Environment);
        if (_resolvedHops.TryGetValue(key, out var name))
            return name;
        return _resolvedHops[key] = FindListedJumpHost(hop, previousHop, depth)
            ?? AddImpliedJumpHost(
                hop with { Line = target.Line, JumpHost = previousHop ?? "", Environment = target.Environment, FallbackUser = target.User });
    }

    private string? FindListedJumpHost(ListedHost hop, string? previousHop, int depth)
    {
        var names = _byAddress[GetAddress(hop)];
        // In an Ansible inventory, a hop usually refers to a host by its inventory name, so try that first.
        if (!hop.IsFullySpecified && _hosts.ContainsKey(hop.Name)) names = names.Prepend(hop.Name);
        foreach (var name in names)
        {
            ResolveHost(name, depth + 1);
            var host = _hosts[name];
            // An ssh config specifies everything that ssh uses. An Ansible inventory may omit the user or port, so a missing value matches
            // any value.
            var isSameUser = host.User == hop.User || (!hop.IsFullySpecified && (host.User is null || hop.User is null));
            var isSamePort = (host.Port ?? 22) == (hop.Port ?? 22) || (!hop.IsFullySpecified && (host.Port is null || hop.Port is null));
            if (!isSameUser || !isSamePort || (previousHop is not null && (host.JumpHost ?? "") != previousHop)) continue;
            // Fill in a user or port that the hop specifies but the host entry does not.
            _hosts[name] = host with { User = host.User ?? hop.User, Port = host.Port ?? hop.Port };
            return name;
        }

        return null;
    }

    private string AddImpliedJumpHost(ListedHost hop)
    {
        var baseName = hop.Name.Replace(':', '-');
        // If the base name is taken, append whatever distinguishes this host from the existing one.
        var existing = _hosts.GetValueOrDefault(baseName);
        string?[] differences =
        [
            hop.User == existing?.User ? null : hop.User,
            hop.Port == existing?.Port ? null : hop.Port?.ToString(CultureInfo.InvariantCulture),
            hop.JumpHost,
            hop.Environment?.ToWireName(),
        ];
        var name = differences.Where(d => !string.IsNullOrEmpty(d)).Select(d => $"{baseName}-{d}".Replace('\\', '-'))
            .Prepend(baseName)
            .Concat(Enumerable.Range(2, _hosts.Count + 1).Select(n => $"{baseName}-{n}"))
            .First(n => !_hosts.ContainsKey(n));
        _hosts[name] = hop with { Name = name, Address = GetAddress(hop) == name ? null : GetAddress(hop), IsImplied = true };
        return name;
    }

    private static string GetAddress(ListedHost host) => host.Address ?? host.Name;
}
