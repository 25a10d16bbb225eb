using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Importers.Inventories;

/// <summary>
/// Reads tree-structured Ansible inventories: YAML files, and the JSON from <c>ansible-inventory --list</c> or inventory scripts.
/// </summary>
internal static class AnsibleTree
{
    private const string Meta = "_meta";

    /// <summary>Reads an inventory tree. Hosts and child groups are either a mapping (YAML) or a list of names (JSON).</summary>
    public static void Read(RawNode root, AnsibleGroups groups, HostFileBuilder found)
    {
        if (root is not RawMap map) throw new HostFileException(root.Mark.Line, "An Ansible inventory must be a mapping of groups, such as 'all:'.");
        foreach (var group in map.Fields.Where(f => f.Name != Meta)) Group(group, groups, found);
        if (map[Meta] is not RawMap meta || meta["hostvars"] is not RawMap hosts) return;
        // A host that appears only under `hostvars` belongs to no group.
        foreach (var host in hosts.Fields) Host("ungrouped", host, groups, found);
    }

    private static void Group(RawField group, AnsibleGroups groups, HostFileBuilder found)
    {
        var line = group.Mark.Line;
        groups.AddGroup(group.Name, line);
        // In the oldest JSON format, a group is just a list of hosts.
        if (group.Value is RawList old) Hosts(group.Name, old, groups, found);
        if (group.Value is not RawMap parts)
        {
            if (group.Value is not (RawList or RawScalar { Scalar: ScalarKind.Null })) throw Wrong(group);
            return;
        }

        foreach (var part in parts.Fields)
        {
            switch (part.Name)
            {
                case "hosts":
                    Hosts(group.Name, part.Value, groups, found);
                    break;
                case "vars" when part.Value is RawMap variables:
                    foreach (var (key, value) in Variables(variables, found)) groups.SetVariable(group.Name, key, value, part.Mark.Line);
                    break;
                case "children" when part.Value is RawMap children:
                    foreach (var child in children.Fields)
                    {
                        groups.AddChild(group.Name, child.Name, child.Mark.Line);
                        Group(child, groups, found);
                    }

                    break;
                case "children" when part.Value is RawList names:
                    foreach (var child in names.Items.OfType<RawScalar>()) groups.AddChild(group.Name, child.Text, child.Mark.Line);
                    break;
                case "vars" or "children" when part.Value is RawScalar { Scalar: ScalarKind.Null }:
                    break;
                default:
                    throw Wrong(part);
            }
        }
    }

    private static void Hosts(string group, RawNode hosts, AnsibleGroups groups, HostFileBuilder found)
    {
        switch (hosts)
        {
            case RawMap map:
                foreach (var host in map.Fields) Host(group, host, groups, found);
                break;
            case RawList list when list.Items.All(i => i is RawScalar):
                foreach (var host in list.Items.Cast<RawScalar>()) groups.AddHosts(group, host.Text, [], host.Mark.Line);
                break;
            case RawScalar { Scalar: ScalarKind.Null }:
                break;
            default:
                throw new HostFileException(
                    hosts.Mark.Line, $"The hosts of the group {HostSelector.Shown(group)} must be a mapping. Add a colon after each host name.");
        }
    }

    private static void Host(string group, RawField host, AnsibleGroups groups, HostFileBuilder found)
    {
        if (host.Value is not (RawMap or RawScalar { Scalar: ScalarKind.Null })) throw Wrong(host);
        groups.AddHosts(group, host.Name, host.Value is RawMap map ? Variables(map, found) : [], host.Mark.Line);
    }

    private static List<KeyValuePair<string, string?>> Variables(RawMap map, HostFileBuilder found)
    {
        var variables = new List<KeyValuePair<string, string?>>(map.Fields.Count);
        foreach (var field in map.Fields)
        {
            if (field.Value is RawScalar scalar)
                variables.Add(new(field.Name, scalar.Scalar == ScalarKind.Boolean ? AnsibleFlag.Label(scalar.Text) : scalar.Text));
            else if (!field.Name.StartsWith("ansible_", StringComparison.Ordinal)) found.NoLabel(field.Name);
        }

        return variables;
    }

    private static HostFileException Wrong(RawField field) =>
        new(field.Mark.Line, $"Unexpected key '{HostSelector.Shown(field.Name)}'. A group can contain hosts, vars and children.");
}
