using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Importers.Inventories;

/// <summary>
/// Reads tree-structured Ansible inventories: YAML files, and the JSON from <c>ansible-inventory --list</c> or inventory scripts.
/// </summary>
internal static class AnsibleTreeInventoryReader
{
    private const string MetaKey = "_meta";

    /// <summary>Reads an inventory tree. Hosts and child groups are either a mapping (YAML) or a list of names (JSON).</summary>
    public static void Read(RawNode root, AnsibleInventoryBuilder groups)
    {
        if (root is not RawMap map)
            throw new HostFileException(root.Mark.Line, "An Ansible inventory must be a mapping of groups, such as 'all:'.");
        foreach (var group in map.Fields.Where(f => f.Name != MetaKey)) ReadGroup(group, groups);
        if (map[MetaKey] is not RawMap meta || meta["hostvars"] is not RawMap hosts)
            return;
        // A host that appears only under `hostvars` belongs to no group.
        foreach (var host in hosts.Fields) ReadHost("ungrouped", host, groups);
    }

    private static void ReadGroup(RawField group, AnsibleInventoryBuilder groups)
    {
        var line = group.Mark.Line;
        groups.AddGroup(group.Name, line);
        // In the oldest JSON format, a group is just a list of hosts.
        if (group.Value is RawList hostList) ReadHosts(group.Name, hostList, groups);
        if (group.Value is not RawMap parts)
        {
            if (group.Value is not (RawList or RawScalar { Scalar: ScalarKind.Null })) throw CreateUnexpectedKeyError(group);
            return;
        }

        foreach (var part in parts.Fields)
        {
            switch (part.Name)
            {
                case "hosts":
                    ReadHosts(group.Name, part.Value, groups);
                    break;
                case "vars" when part.Value is RawMap variables:
                    foreach (var (key, value) in AnsibleVariableReader.ReadMap(variables))
                        groups.SetGroupVariable(group.Name, key, value, part.Mark.Line);
                    break;
                case "children" when part.Value is RawMap children:
                    foreach (var child in children.Fields)
                    {
                        groups.AddChildGroup(group.Name, child.Name, child.Mark.Line);
                        ReadGroup(child, groups);
                    }

                    break;
                case "children" when part.Value is RawList names:
                    foreach (var child in names.Items.OfType<RawScalar>()) groups.AddChildGroup(group.Name, child.Text, child.Mark.Line);
                    break;
                case "vars" or "children" when part.Value is RawScalar { Scalar: ScalarKind.Null }:
                    break;
                default:
                    throw CreateUnexpectedKeyError(part);
            }
        }
    }

    private static void ReadHosts(string group, RawNode hosts, AnsibleInventoryBuilder groups)
    {
        switch (hosts)
        {
            case RawMap map:
                foreach (var host in map.Fields) ReadHost(group, host, groups);
                break;
            case RawList list when list.Items.All(i => i is RawScalar):
                foreach (var host in list.Items.Cast<RawScalar>()) groups.AddHosts(group, host.Text, [], host.Mark.Line);
                break;
            case RawScalar { Scalar: ScalarKind.Null }:
                break;
            default:
                throw new HostFileException(
                    hosts.Mark.Line,
                    $"The hosts of the group {HostSelector.SanitizeForMessage(group)} must be a mapping. Add a colon after each host name.");
        }
    }

    private static void ReadHost(string group, RawField host, AnsibleInventoryBuilder groups)
    {
        if (host.Value is not (RawMap or RawScalar { Scalar: ScalarKind.Null })) throw CreateUnexpectedKeyError(host);
        groups.AddHosts(group, host.Name, host.Value is RawMap map ? AnsibleVariableReader.ReadMap(map) : [], host.Mark.Line);
    }

    private static HostFileException CreateUnexpectedKeyError(RawField field) =>
        new(field.Mark.Line, $"Unexpected key '{HostSelector.SanitizeForMessage(field.Name)}'. A group can contain hosts, vars and children.");
}
