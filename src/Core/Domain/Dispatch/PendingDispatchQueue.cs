using System.Diagnostics.CodeAnalysis;
using Cavra.Actors.Identity;

namespace Cavra.Actors.Domain.Dispatch;

/// <summary>
/// Sessions waiting for a worker, oldest first. They are also grouped by requirements, so that a whole group can be skipped when no worker
/// matches it.
/// </summary>
internal sealed class PendingDispatchQueue
{
    /// <summary>The maximum number of waiting sessions per dispatcher.</summary>
    public const int MaxLength = 100_000;

    /// <summary>Queue positions are exact up to this value. Beyond it, the queue length is reported instead.</summary>
    private const int MaxExactPosition = 1_000;

    private readonly Dictionary<SessionId, PendingDispatch> _bySession = [];
    private readonly SortedSet<PendingDispatch> _all = new(PendingDispatch.QueueOrder);
    private readonly Dictionary<string, SortedSet<PendingDispatch>> _byMatchKey = new(StringComparer.Ordinal);

    public int Count => _all.Count;

    public DateTimeOffset? OldestQueuedAt => _all.Min?.Request.QueuedAt;

    /// <summary>The oldest session and the size of each group of sessions with the same requirements.</summary>
    public IEnumerable<(PendingDispatch Head, int Count)> Groups => _byMatchKey.Values.Select(k => (k.Min!, k.Count));

    public bool IsFull => _all.Count >= MaxLength;

    public bool TryGet(SessionId session, [MaybeNullWhen(false)] out PendingDispatch pending) => _bySession.TryGetValue(session, out pending);

    public void Add(PendingDispatch pending)
    {
        Remove(pending.Session);
        _bySession[pending.Session] = pending;
        _all.Add(pending);
        if (!_byMatchKey.TryGetValue(pending.MatchKey, out var group)) _byMatchKey[pending.MatchKey] = group = new(PendingDispatch.QueueOrder);
        group.Add(pending);
    }

    public PendingDispatch? Remove(SessionId session)
    {
        if (!_bySession.Remove(session, out var pending))
            return null;
        _all.Remove(pending);
        var group = _byMatchKey[pending.MatchKey];
        group.Remove(pending);
        if (group.Count == 0) _byMatchKey.Remove(pending.MatchKey);
        return pending;
    }

    /// <summary>Returns the oldest session that has no reservation in progress and whose key is not in <paramref name="skippedKeys"/>.</summary>
    public PendingDispatch? FindOldest(HashSet<string> skippedKeys)
    {
        PendingDispatch? oldest = null;
        foreach (var (key, group) in _byMatchKey)
        {
            if (skippedKeys.Contains(key)) continue;
            var head = group.FirstOrDefault(n => !n.IsReserving);
            if (head is not null && (oldest is null || PendingDispatch.QueueOrder.Compare(head, oldest) < 0)) oldest = head;
        }

        return oldest;
    }

    /// <summary>Returns the session's 1-based queue position, or null if it is not queued.</summary>
    public int? GetPosition(SessionId session)
    {
        if (!_bySession.TryGetValue(session, out var pending))
            return null;
        if (ReferenceEquals(_all.Max, pending)) return _all.Count;
        var position = 0;
        foreach (var other in _all)
        {
            position++;
            if (ReferenceEquals(other, pending)) return position;
            if (position == MaxExactPosition) break;
        }

        return _all.Count;
    }
}
