namespace Cavra.Actors.Runbooks.Model;

/// <summary>
/// Sorts runbooks so that each one follows the runbooks that it uses. The order matters because saving a runbook includes the latest
/// versions of those runbooks.
/// </summary>
public static class RunbookDependencySorter
{
    /// <summary>Sorts the items so that dependencies come first, and otherwise preserves their order.</summary>
    /// <param name="getId">Returns an item's runbook ID, or null or empty if it has none.</param>
    /// <param name="getUsedIds">Returns the IDs of the runbooks that an item uses directly.</param>
    public static IReadOnlyList<T> SortByDependencies<T>(IReadOnlyList<T> items, Func<T, string?> getId, Func<T, IReadOnlyList<string>> getUsedIds)
        where T : class
    {
        var byId = items.Where(i => !string.IsNullOrEmpty(getId(i))).ToLookup(i => getId(i)!, StringComparer.Ordinal);
        var ordered = new List<T>(items.Count);
        var visited = new HashSet<T>(ReferenceEqualityComparer.Instance);
        foreach (var item in items) AddWithDependencies(item);
        return ordered;

        void AddWithDependencies(T item)
        {
            if (!visited.Add(item)) return;
            foreach (var dependency in getUsedIds(item).SelectMany(used => byId[used])) AddWithDependencies(dependency);
            ordered.Add(item);
        }
    }
}
