using Cavra.Actors.Runbooks.Hosts;

namespace Cavra.Actors.Importers.Inventories;

/// <summary>
/// Reads hosts from an OpenSSH client configuration. Each literal name after <c>Host</c> becomes a host, unless it is an alias for a
/// machine that is already listed.
/// </summary>
internal sealed class SshConfigHostReader
{
    private readonly SshConfigDocument _blocks;
    private readonly HostFileBuilder _builder;

    private SshConfigHostReader(string text, HostFileBuilder builder) => (_builder, _blocks) = (builder, SshConfigDocument.Parse(text));

    public static void Read(string text, HostFileBuilder builder) => new SshConfigHostReader(text, builder).ReadHosts();

    private void ReadHosts()
    {
        var hosts = new List<ListedHost>();
        var aliasesByHost = new Dictionary<string, List<string>>(StringComparer.Ordinal);
        var machines = new Dictionary<(string, string, string?, string?), string>();
        foreach (var (name, line) in _blocks.HostNames)
        {
            var options = _blocks.GetHostOptions(name);
            var address = SshConfigDocument.ResolveAddress(name, options);
            var jumpChain = BuildJumpChain(name, options, 0);
            if (FindUnknownSetting(options, jumpChain) is { } reason)
            {
                _builder.SkipHost(name, reason);
                continue;
            }

            var (port, user) = (options.GetValueOrDefault("port"), options.GetValueOrDefault("user"));
            var machine = (address, port ?? "22", user, options.GetValueOrDefault(SshConfigDocument.ProxyKey));
            // Record another name for the same destination as an alias. As a separate host, it would make selectors match the machine
            // twice.
            if (!machines.TryAdd(machine, name))
            {
                if (!aliasesByHost.TryGetValue(machines[machine], out var names)) aliasesByHost[machines[machine]] = names = [];
                names.Add(name);
                continue;
            }

            hosts.Add(new ListedHost(name, line)
            {
                Address = address == name ? null : address,
                Port = _builder.ParsePort(port, line),
                User = user,
                JumpHost = "",
                JumpChain = jumpChain!.Value,
            });
        }

        foreach (var host in hosts)
            _builder.AddHost(aliasesByHost.TryGetValue(host.Name, out var names) ? host with { Labels = BuildAliasLabels(names) } : host);
    }

    private string? FindUnknownSetting(Dictionary<string, string> options, ImmutableArray<ListedHost>? jumpChain) =>
        options.GetValueOrDefault(SshConfigDocument.UnknownKey) ?? (jumpChain is not { } hops
            ? SshJumpHop.UnsupportedProxyReason
            : hops.Select(hop => _blocks.GetHostOptions(hop.Name).GetValueOrDefault(SshConfigDocument.UnknownKey)).OfType<string>()
                .Select(reason => $"for the jump host, {reason}").FirstOrDefault());

    private ImmutableSortedDictionary<string, string> BuildAliasLabels(List<string> names) =>
        _builder.BuildLabels([new(LabelSelectorTerm.AliasKey, _builder.JoinLabelValues(LabelSelectorTerm.AliasKey, names))]);

    /// <summary>
    /// Returns a host's jump chain, with each hop resolved against the same configuration. Returns null if the proxy option cannot be
    /// parsed.
    /// </summary>
    private ImmutableArray<ListedHost>? BuildJumpChain(string name, Dictionary<string, string> options, int depth)
    {
        var proxy = options.GetValueOrDefault(SshConfigDocument.ProxyKey);
        if (proxy is null) return [];
        var isJump = proxy.StartsWith("jump ", StringComparison.Ordinal);
        var hops = (isJump ? SshJumpHop.ParseList(proxy[5..]) : SshJumpHop.FromProxyCommand(proxy[8..]))
            ?.Select(hop => hop.ExpandTokens(name, SshConfigDocument.ResolveAddress(name, options), options.GetValueOrDefault("user")))
            .ToList();
        if (hops is null || hops.Contains(null) || depth > JumpHostValidator.MaxChainLength) return null;

        var jumpChain = ImmutableArray.CreateBuilder<ListedHost>();
        foreach (var hop in hops.OfType<SshJumpHop>())
        {
            // ssh rejects a chain through the host itself, so the setting must be meant for other hosts.
            if (hop.Host == name) return [];
            var hopOptions = _blocks.GetHostOptions(hop.Host);
            if ((jumpChain.Count == 0 ? BuildJumpChain(hop.Host, hopOptions, depth + 1) : []) is not { } earlierHops) return null;
            jumpChain.AddRange(earlierHops);
            var address = SshConfigDocument.ResolveAddress(hop.Host, hopOptions);
            jumpChain.Add(new ListedHost(hop.Host, 0)
            {
                Address = address == hop.Host ? null : address,
                Port = hop.Port ?? _builder.ParsePort(hopOptions.GetValueOrDefault("port"), _blocks.HostNames.GetValueOrDefault(hop.Host)),
                User = hop.User ?? hopOptions.GetValueOrDefault("user"),
                IsFullySpecified = true,
            });
        }

        return jumpChain.ToImmutable();
    }
}
