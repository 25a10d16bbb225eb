using System.Diagnostics.CodeAnalysis;
using Cavra.Actors.Identity;

namespace Cavra.Actors.Domain.Dispatch;

/// <summary>
/// Sessions waiting for a worker, oldest first. They are also grouped by requirements, so that a whole group can be skipped when no worker
/// matches it.
/// </summary>
internal sealed class SessionQueue
{
    /// <summary>The maximum number of waiting sessions per dispatcher.</summary>
    public const int Limit = 100_000;

    /// <summary>Queue positions are exact up to this value. Beyond it, the queue length is reported instead.</summary>
    private const int CountedPositions = 1_000;

    private readonly Dictionary<SessionId, SessionNeeds> _bySession = [];
    private readonly SortedSet<SessionNeeds> _all = new(SessionNeeds.Order);
    private readonly Dictionary<string, SortedSet<SessionNeeds>> _byKind = new(StringComparer.Ordinal);

    public int Count => _all.Count;

    public DateTimeOffset? Since => _all.Min?.Request.QueuedAt;

    /// <summary>The oldest session and the size of each group of sessions with the same requirements.</summary>
    public IEnumerable<(SessionNeeds Head, int Count)> Kinds => _byKind.Values.Select(k => (k.Min!, k.Count));

    public bool IsFull => _all.Count >= Limit;

    public bool TryGet(SessionId session, [MaybeNullWhen(false)] out SessionNeeds needs) => _bySession.TryGetValue(session, out needs);

    public void Add(SessionNeeds needs)
    {
        Remove(needs.Session);
        _bySession[needs.Session] = needs;
        _all.Add(needs);
        if (!_byKind.TryGetValue(needs.Kind, out var kind)) _byKind[needs.Kind] = kind = new(SessionNeeds.Order);
        kind.Add(needs);
    }

    public SessionNeeds? Remove(SessionId session)
    {
        if (!_bySession.Remove(session, out var needs)) return null;
        _all.Remove(needs);
        var kind = _byKind[needs.Kind];
        kind.Remove(needs);
        if (kind.Count == 0) _byKind.Remove(needs.Kind);
        return needs;
    }

    /// <summary>Returns the oldest session that has no reservation in progress and whose key is not in <paramref name="skipped"/>.</summary>
    public SessionNeeds? Oldest(HashSet<string> skipped)
    {
        SessionNeeds? oldest = null;
        foreach (var (name, kind) in _byKind)
        {
            if (skipped.Contains(name)) continue;
            var head = kind.FirstOrDefault(n => !n.Placing);
            if (head is not null && (oldest is null || SessionNeeds.Order.Compare(head, oldest) < 0)) oldest = head;
        }

        return oldest;
    }

    /// <summary>Returns the session's 1-based queue position, or null if it is not queued.</summary>
    public int? Position(SessionId session)
    {
        if (!_bySession.TryGetValue(session, out var needs)) return null;
        if (ReferenceEquals(_all.Max, needs)) return _all.Count;
        var position = 0;
        foreach (var other in _all)
        {
            position++;
            if (ReferenceEquals(other, needs)) return position;
            if (position == CountedPositions) break;
        }

        return _all.Count;
    }
}
