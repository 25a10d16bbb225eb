using Cavra.Actors.Hosts;
using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Importers.Awx;

/// <summary>An inventory in an AWX export, with its hosts, host variables and groups.</summary>
internal sealed class AwxInventory
{
    private readonly RawMap _map;

    internal AwxInventory(AwxKey key, RawMap map, string group)
    {
        (Key, _map, GroupName) = (key, map, group);
        var related = map["related"] as RawMap;
        Groups = [.. GetRelatedObjects(related, "groups").Select(g => new AwxGroup(g.GetText("name") ?? "", g))];
        Hosts = [.. GetRelatedObjects(related, "hosts").Select(h => new AwxHost(h.GetText("name") ?? "", h, GetHostGroups(h)))];
        HostsByName = Hosts.DistinctBy(h => h.Name).ToDictionary(h => h.Name, StringComparer.Ordinal);
    }

    internal AwxKey Key { get; }

    internal int Line => _map.Line;

    internal RawNode? Variables => _map["variables"];

    /// <summary>
    /// The Cavra group that all hosts of this inventory join, in addition to their own groups. It is needed because a tenant has only one
    /// inventory.
    /// </summary>
    internal string GroupName { get; }

    internal IReadOnlyList<AwxHost> Hosts { get; }

    internal IReadOnlyList<AwxGroup> Groups { get; }

    internal IReadOnlyDictionary<string, AwxHost> HostsByName { get; }

    /// <summary>Whether this is a smart or constructed inventory, whose hosts are computed from other inventories.</summary>
    internal bool IsComputed => _map.GetText("kind") is not null;

    /// <summary>The host filter of a smart inventory, or null for any other kind.</summary>
    internal string? HostFilter => _map.GetText("kind") == "smart" ? _map.GetText("host_filter") : null;

    /// <summary>Whether the inventory has hosts and all of them are the AWX machine itself.</summary>
    internal bool IsLocal => Hosts.Count > 0 && Hosts.All(h => h.IsLocal);

    private static IEnumerable<RawMap> GetRelatedObjects(RawMap? related, string name) =>
        ((related?[name] as RawList)?.Items ?? []).OfType<RawMap>();

    /// <summary>Returns a host's groups. The export may record a membership on either the host or the group.</summary>
    private IReadOnlyList<string> GetHostGroups(RawMap host)
    {
        var name = host.GetText("name");
        var listedOnHost = GetRelatedObjects(host["related"] as RawMap, "groups").Select(g => g.GetText("name"));
        var listedOnGroups = Groups.Where(g => g.Hosts.Contains(name)).Select(g => g.Name);
        return [.. listedOnHost.OfType<string>().Union(listedOnGroups, StringComparer.Ordinal).Order(StringComparer.Ordinal)];
    }
}

internal sealed class AwxHost(string name, RawMap map, IReadOnlyList<string> groups)
{
    internal string Name { get; } = name;

    internal int Line => map.Line;

    internal IReadOnlyList<string> Groups { get; } = groups;

    internal IReadOnlyList<RawField>? Variables { get; } = AwxVariableParser.ParseVariables(map["variables"]);

    internal bool IsDisabled => map["enabled"] is RawScalar { IsFalsy: true };

    /// <summary>Whether plays that target this host run on the AWX machine itself.</summary>
    internal bool IsLocal => Name is "localhost" or "127.0.0.1" or "::1"
        || Variables?.Any(v => v is { Name: "ansible_connection", Value: RawScalar { Text: "local" } }) == true;

    internal bool HasValidName => InventoryHost.IsValidName(Name);

    /// <summary>Returns whether another inventory's entry for this host has the same groups, enabled state and variables.</summary>
    internal bool HasSameDefinition(AwxHost other) =>
        Groups.SequenceEqual(other.Groups, StringComparer.Ordinal) && IsDisabled == other.IsDisabled
        && (map["variables"] as RawScalar)?.Text.Trim() == (other.Map["variables"] as RawScalar)?.Text.Trim();

    private RawMap Map => map;
}

internal sealed class AwxGroup(string name, RawMap map)
{
    internal string Name { get; } = name;

    internal int Line => map.Line;

    internal RawNode? Variables => map["variables"];

    internal IReadOnlySet<string?> Hosts { get; } = GetRelatedNames(map, "hosts");

    internal IReadOnlySet<string?> Children { get; } = GetRelatedNames(map, "children");

    private static HashSet<string?> GetRelatedNames(RawMap map, string relation) =>
        (((map["related"] as RawMap)?[relation] as RawList)?.Items ?? []).Select(i => AwxKey.FromReference(i)?.Name)
            .ToHashSet(StringComparer.Ordinal);
}
