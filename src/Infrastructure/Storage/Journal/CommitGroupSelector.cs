namespace Cavra.Actors.Storage.Journal;

/// <summary>
/// Selects the appends for the next transaction: oldest first, within the count and size limits, and at most one per session or idempotency
/// key.
/// </summary>
internal sealed class CommitGroupSelector(int maxCount, long maxBytes)
{
    private readonly HashSet<long> _sessions = [];
    private readonly HashSet<(string Tenant, string Key)> _keys = [];

    /// <summary>Removes the next group from <paramref name="waiting"/> and returns it. The remaining appends keep their order.</summary>
    internal List<PendingCommit> DequeueGroup(List<PendingCommit> waiting)
    {
        _sessions.Clear();
        _keys.Clear();
        var group = new List<PendingCommit>(Math.Min(waiting.Count, maxCount));
        var remaining = 0;
        var bytes = 0L;
        for (var n = 0; n < waiting.Count; n++)
        {
            var pending = waiting[n];
            // Reserve before checking the size, so that a smaller append cannot overtake one that does not fit.
            if (group.Count < maxCount && TryReserveSessionAndKey(pending) && (group.Count == 0 || bytes + pending.PayloadBytes <= maxBytes))
            {
                group.Add(pending);
                bytes += pending.PayloadBytes;
            }
            else
            {
                waiting[remaining++] = pending;
            }
        }
        waiting.RemoveRange(remaining, waiting.Count - remaining);
        return group;
    }

    private bool TryReserveSessionAndKey(PendingCommit pending)
    {
        // This also preserves order within a session: once one append is held back here, later ones wait behind it.
        var isFirst = _sessions.Add(pending.Commit.Session.Value);
        return pending.Commit.Idempotency is { } idempotency ? _keys.Add((pending.Commit.Tenant.Value, idempotency.Key)) && isFirst : isFirst;
    }
}
