using Cavra.Actors.Runbooks.Hosts;

namespace Cavra.Actors.Importers.Inventories;

/// <summary>
/// Reads hosts from an OpenSSH client configuration. Each literal name after <c>Host</c> becomes a host, unless it is an alias for a
/// machine that is already listed.
/// </summary>
internal sealed class SshConfig
{
    private readonly SshBlocks _blocks;
    private readonly HostFileBuilder _found;

    private SshConfig(string text, HostFileBuilder found) => (_found, _blocks) = (found, SshBlocks.Read(text, found));

    public static void Read(string text, HostFileBuilder found) => new SshConfig(text, found).Read();

    private void Read()
    {
        var hosts = new List<ListedHost>();
        var others = new Dictionary<string, List<string>>(StringComparer.Ordinal);
        var machines = new Dictionary<(string, string, string?, string?), string>();
        foreach (var (name, line) in _blocks.Names)
        {
            var options = _blocks.Of(name);
            var address = AddressOf(name, options);
            var (port, user) = (options.GetValueOrDefault("port"), options.GetValueOrDefault("user"));
            var machine = (address, port ?? "22", user, options.GetValueOrDefault(SshBlocks.Proxy));
            // Record another name for the same destination as an alias. As a separate host, it would make selectors match the machine
            // twice.
            if (!machines.TryAdd(machine, name))
            {
                if (!others.TryGetValue(machines[machine], out var names)) others[machines[machine]] = names = [];
                names.Add(name);
                continue;
            }

            var way = Way(name, options, 0);
            hosts.Add(new ListedHost(name, line)
            {
                Address = address == name ? null : address,
                Port = _found.Port(port, line),
                User = user,
                JumpHost = way is null ? null : "",
                Way = way ?? default,
            });
        }

        foreach (var host in hosts) _found.Add(others.TryGetValue(host.Name, out var names) ? host with { Labels = Aliases(names) } : host);
    }

    private ImmutableSortedDictionary<string, string> Aliases(List<string> names) =>
        _found.Labels([new(LabelTerm.AliasKey, _found.Words(LabelTerm.AliasKey, names))]);

    private static string AddressOf(string name, Dictionary<string, string> options) => options.TryGetValue("hostname", out var address)
        ? address.Replace("%h", name, StringComparison.Ordinal).Replace("%%", "%", StringComparison.Ordinal) : name;

    /// <summary>
    /// Returns a host's jump chain, with each hop resolved against the same configuration. Returns null if the proxy option cannot be
    /// parsed.
    /// </summary>
    private ImmutableArray<ListedHost>? Way(string name, Dictionary<string, string> options, int depth)
    {
        if (options.GetValueOrDefault(SshBlocks.Proxy) is not { } proxy) return [];
        var isJump = proxy.StartsWith("jump ", StringComparison.Ordinal);
        if ((isJump ? Hop.ParseAll(proxy[5..]) : Hop.OfCommand(proxy[8..])) is not { } hops || depth > JumpHosts.Most)
        {
            _found.WarnOfProxy(name, isJump ? "ProxyJump" : "ProxyCommand");
            return null;
        }

        var way = ImmutableArray.CreateBuilder<ListedHost>();
        foreach (var hop in hops)
        {
            // ssh rejects a chain through the host itself, so the setting must be meant for other hosts.
            if (hop.Host == name) return [];
            var own = _blocks.Of(hop.Host);
            if (way.Count == 0 && Way(hop.Host, own, depth + 1) is { } before) way.AddRange(before);
            var address = AddressOf(hop.Host, own);
            way.Add(new ListedHost(hop.Host, 0)
            {
                Address = address == hop.Host ? null : address,
                Port = hop.Port ?? PortOf(own),
                User = hop.User ?? own.GetValueOrDefault("user"),
                IsExact = true,
            });
        }

        return way.ToImmutable();
    }

    private static int? PortOf(Dictionary<string, string> options) =>
        int.TryParse(options.GetValueOrDefault("port"), NumberStyles.None, CultureInfo.InvariantCulture, out var port) ? port : null;
}
