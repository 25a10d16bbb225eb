namespace Cavra.Actors.Storage.Journal;

/// <summary>
/// Selects the appends for the next transaction: oldest first, within the count and size limits, and at most one per session or idempotency
/// key.
/// </summary>
internal sealed class CommitGroup(int limit, long limitBytes)
{
    private readonly HashSet<long> _sessions = [];
    private readonly HashSet<(string Tenant, string Key)> _keys = [];

    /// <summary>Removes the next group from <paramref name="waiting"/> and returns it. The remaining appends keep their order.</summary>
    internal List<PendingCommit> Take(List<PendingCommit> waiting)
    {
        _sessions.Clear();
        _keys.Clear();
        var group = new List<PendingCommit>(Math.Min(waiting.Count, limit));
        var kept = 0;
        var bytes = 0L;
        for (var n = 0; n < waiting.Count; n++)
        {
            var pending = waiting[n];
            var fits = group.Count < limit && (group.Count == 0 || bytes + pending.PayloadBytes <= limitBytes);
            if (fits && IsAlone(pending))
            {
                group.Add(pending);
                bytes += pending.PayloadBytes;
            }
            else
            {
                waiting[kept++] = pending;
            }
        }
        waiting.RemoveRange(kept, waiting.Count - kept);
        return group;
    }

    private bool IsAlone(PendingCommit pending)
    {
        // This also preserves order within a session: once one append is held back here, later ones wait behind it.
        var isFirst = _sessions.Add(pending.Commit.Session.Value);
        return pending.Commit.Idempotency is { } mark ? _keys.Add((pending.Commit.Tenant.Value, mark.Key)) && isFirst : isFirst;
    }
}
