namespace Cavra.Actors.Runbooks.Model;

/// <summary>Runbooks, each behind those that it uses: storing one takes their newest versions.</summary>
public static class UseOrder
{
    /// <summary>The same items in that order, else in the given one.</summary>
    /// <param name="id">The id of a runbook; null or empty when it has none.</param>
    /// <param name="uses">The ids of those that it uses directly.</param>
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
