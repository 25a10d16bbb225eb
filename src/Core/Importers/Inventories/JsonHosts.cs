using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Importers.Inventories;

/// <summary>Reads a list of objects, each a host; also inside <c>hosts</c> or <c>items</c>, as the API's own list has it.</summary>
internal static class JsonHosts
{
    /// <summary>The list, or null when the document is none (then it may be an inventory of Ansible).</summary>
    public static RawList? ListOf(RawNode root) => root switch
    {
        RawList list => list,
        RawMap map when map["items"] is RawList items => items,
        RawMap map when map["hosts"] is RawList { Items: [RawMap, ..] } hosts => hosts,
        _ => null,
    };

    /// <summary>Reads the hosts.</summary>
    public static void Read(RawList list, HostFileBuilder found)
    {
        var number = 0;
        foreach (var item in list.Items)
        {
            number++;
            if (item is not RawMap host) found.Problem(0, $"Entry {number} must be an object with host fields.");
            else if (HostFields.Of([.. host.Fields.Select(f => f.Name)]) is not { } fields) found.Problem(0, $"Entry {number} has no 'name'.");
            else fields.Add([.. host.Fields.Select(f => f.Value)], 0, found);
        }
    }
}
