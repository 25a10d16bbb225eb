using Cavra.Actors.Domain.Sessions.Machine;

namespace Cavra.Actors.Domain.Sessions.Undo;

/// <summary>
/// Finds the changes that a requested undo lists without selecting them. An unknown program keeps only what may be the last copy of data. A
/// known irreversible change keeps everything before it, as in a rollback.
/// </summary>
internal static class UnselectedChangeFinder
{
    /// <summary>Returns each such change with its reason.</summary>
    /// <param name="reversible">The changes that can be reversed, newest first.</param>
    /// <param name="staying">The changes that have no undo, or that the requester has left out.</param>
    /// <param name="selectionIds">The changes that the requester has selected.</param>
    public static Dictionary<RunChange, string> Find(List<RunChange> reversible, List<RunChange> staying, IReadOnlyCollection<string> selectionIds)
    {
        var reasons = new Dictionary<RunChange, string>();
        if (UndoBarrier.Find(reversible, staying.Where(change => change.IsKnownIrreversible)) is { } known)
        {
            foreach (var change in known.Withheld)
                reasons[change] = $"{known.Irreversible.Label} {known.Irreversible.FormatPermanence("is irreversible")}, and may depend on it";
        }

        if (UndoBarrier.Find(reversible, staying) is { } unknown)
        {
            foreach (var change in unknown.Withheld.Where(change => change.MayHoldOnlyCopy && unknown.Irreversible.FollowsAsTyped(change)))
                reasons.TryAdd(change, "it may be the only copy of data");
        }

        AddOlderVersions(reasons, reversible, staying.FindAll(change => change.IsLeftOut));
        RemoveSelected(reasons, reversible, selectionIds);
        return reasons;
    }

    /// <summary>A line has one checkbox for all of its hosts, so its copies stay together.</summary>
    private static void AddOlderVersions(Dictionary<RunChange, string> reasons, List<RunChange> reversible, List<RunChange> leftOut)
    {
        foreach (var copies in reversible.GroupBy(change => change.SelectionId, StringComparer.Ordinal))
        {
            var reason = copies.Select(change => reasons.GetValueOrDefault(change)).FirstOrDefault(text => text is not null)
                ?? DescribeSharing([.. copies], leftOut.Concat(reasons.Keys));
            foreach (var change in copies.Where(_ => reason is not null))
                reasons.TryAdd(change, reason!);
        }
    }

    /// <summary>Names a staying change that follows one of the copies on the same data, and the hosts on which it does. Null if none does.</summary>
    public static string? DescribeSharing(List<RunChange> copies, IEnumerable<RunChange> staying)
    {
        var pairs = (
            from newer in staying
            from change in copies
            where newer.Follows(change) && newer.MayShareObjects(change)
            select (Newer: newer, Hosts: newer.Hosts.Intersect(change.Hosts).OfType<string>())).ToList();
        if (pairs.Count == 0)
            return null;
        var hosts = pairs.Where(pair => pair.Newer.SelectionId == pairs[0].Newer.SelectionId).SelectMany(pair => pair.Hosts)
            .Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal).ToList();
        var place = hosts.Count == 0 ? "" : $" on {PauseMessages.FormatNameList(hosts)}";
        return $"{pairs[0].Newer.Label} may have changed the same data{place}, and stays";
    }

    /// <summary>The newer versions that were not left out are selected with an older one.</summary>
    private static void RemoveSelected(Dictionary<RunChange, string> reasons, List<RunChange> reversible, IReadOnlyCollection<string> selectionIds)
    {
        var selected = new List<RunChange>();
        var lines = Enumerable.Reverse(reversible).Where(reasons.ContainsKey).GroupBy(change => change.SelectionId, StringComparer.Ordinal);
        foreach (var copies in lines.ToList())
        {
            if (selectionIds.Contains(copies.Key) || DescribeSharing(selected, copies) is not null)
                selected.AddRange(copies);
        }

        selected.ForEach(change => reasons.Remove(change));
    }
}
