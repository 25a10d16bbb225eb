using Cavra.Actors.Runbooks.Hosts;

namespace Cavra.Actors.Importers.Inventories;

/// <summary>The hosts that an import leaves out, because it cannot tell how to connect to them.</summary>
internal sealed class SkippedHostList
{
    private const int MaxNamesPerMessage = 50;

    private readonly Dictionary<string, string?> _reasons = new(StringComparer.Ordinal);
    private readonly Dictionary<string, string> _namesByAddress = new(StringComparer.OrdinalIgnoreCase);
    private readonly List<string> _restoredMessages = [];

    public IReadOnlyCollection<string> Names => _reasons.Keys;

    public bool Contains(string name) => _reasons.ContainsKey(name);

    public void Add(string name, string reason, string? address)
    {
        _reasons.TryAdd(name, reason);
        if (address is not null) _namesByAddress.TryAdd(address, name);
    }

    public void Restore(IEnumerable<string> names, IEnumerable<string> messages)
    {
        foreach (var name in names) _reasons.TryAdd(name, null);
        _restoredMessages.AddRange(messages);
    }

    /// <summary>Also skips the hosts behind a skipped jump host, which would otherwise be added again with guessed settings.</summary>
    public void RemoveDependents(Dictionary<string, ListedHost> hosts)
    {
        var listedAddresses = hosts.Values.Select(host => host.Address ?? host.Name).ToHashSet(StringComparer.OrdinalIgnoreCase);
        for (var depth = 0; depth <= JumpHostValidator.MaxChainLength && _reasons.Count > 0; depth++)
        {
            foreach (var host in hosts.Values.Where(host => !host.JumpChain.IsDefault).ToList())
            {
                if (host.JumpChain.Select(FindSkippedHop).FirstOrDefault(name => name is not null) is not { } jump) continue;
                hosts.Remove(host.Name);
                listedAddresses.Remove(host.Address ?? host.Name);
                Add(host.Name, $"the jump host {HostSelector.SanitizeForMessage(jump)} was skipped", host.Address);
            }
        }

        string? FindSkippedHop(ListedHost hop) =>
            Contains(hop.Name) ? hop.Name : listedAddresses.Contains(hop.Name) ? null : _namesByAddress.GetValueOrDefault(hop.Name);
    }

    /// <summary>Names every host, grouped by reason.</summary>
    public IEnumerable<string> FormatMessages() => _restoredMessages.Concat(
        from host in _reasons
        where host.Value is not null
        group HostSelector.SanitizeForMessage(host.Key) by host.Value into hosts
        from names in hosts.Chunk(MaxNamesPerMessage)
        select names is [var only] ? $"Host {only} was skipped: {hosts.Key}." : $"Hosts {string.Join(", ", names)} were skipped: {hosts.Key}.");
}
