namespace Cavra.Actors.Runbooks.Model;

/// <summary>
/// Sorts runbooks so that each one follows the runbooks that it uses. The order matters because saving a runbook includes the latest
/// versions of those runbooks.
/// </summary>
public static class UseOrder
{
    /// <summary>Sorts the items so that dependencies come first, and otherwise preserves their order.</summary>
    /// <param name="id">Returns an item's runbook ID, or null or empty if it has none.</param>
    /// <param name="uses">Returns the IDs of the runbooks that an item uses directly.</param>
    public static IReadOnlyList<T> Of<T>(IReadOnlyList<T> items, Func<T, string?> id, Func<T, IReadOnlyList<string>> uses)
        where T : class
    {
        var byId = items.Where(i => !string.IsNullOrEmpty(id(i))).ToLookup(i => id(i)!, StringComparer.Ordinal);
        var ordered = new List<T>(items.Count);
        var seen = new HashSet<T>(ReferenceEqualityComparer.Instance);
        foreach (var item in items) Add(item);
        return ordered;

        void Add(T item)
        {
            if (!seen.Add(item)) return;
            foreach (var other in uses(item).SelectMany(used => byId[used])) Add(other);
            ordered.Add(item);
        }
    }
}
