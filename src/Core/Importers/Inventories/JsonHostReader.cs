using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Importers.Inventories;

/// <summary>
/// Reads hosts from a list of objects. The list may be nested under <c>hosts</c> or <c>items</c>, as in Cavra's API responses.
/// </summary>
internal static class JsonHostReader
{
    /// <summary>Returns the document's host list, or null if it has none. In that case the document may be an Ansible inventory.</summary>
    public static RawList? FindHostList(RawNode root) => root switch
    {
        RawList list => list,
        RawMap map when map["items"] is RawList items => items,
        RawMap map when map["hosts"] is RawList { Items: [RawMap, ..] } hosts => hosts,
        _ => null,
    };

    public static void Read(RawList list, HostFileBuilder builder)
    {
        var entryNumber = 0;
        foreach (var item in list.Items)
        {
            entryNumber++;
            if (item is not RawMap host) builder.AddProblem(0, $"Entry {entryNumber} must be an object with host fields.");
            else if (HostFieldMapper.FromFieldNames([.. host.Fields.Select(f => f.Name)]) is not { } fields)
                builder.AddProblem(0, $"Entry {entryNumber} has no 'name'.");
            else fields.AddHostFromRow([.. host.Fields.Select(f => f.Value)], 0, builder);
        }
    }
}
