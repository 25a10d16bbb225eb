using Cavra.Actors.Identity;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Domain.Targets;

/// <summary>
/// Sessions that wait for targets, oldest first. One whose targets an older one waits for too comes after it, also while they are free.
/// </summary>
internal sealed class TargetQueue
{
    /// <summary>Most sessions that wait in one tenant; beyond it they are not noted and ask again by themselves.</summary>
    public const int Limit = 10_000;

    private static readonly Comparer<TargetRequest> Order = Comparer<TargetRequest>.Create(static (a, b) =>
        a.Since != b.Since ? a.Since.CompareTo(b.Since) : a.Session.Value.CompareTo(b.Session.Value));

    private readonly Dictionary<SessionId, TargetRequest> _bySession = [];
    private readonly SortedSet<TargetRequest> _all = new(Order);

    public int Count => _all.Count;

    /// <summary>Those that wait, oldest first; a copy.</summary>
    public ImmutableArray<TargetRequest> All => [.. _all];

    public void Add(TargetRequest request)
    {
        Remove(request.Session);
        if (_all.Count >= Limit) return;
        _bySession[request.Session] = request;
        _all.Add(request);
    }

    public void Remove(SessionId session)
    {
        if (_bySession.Remove(session, out var request)) _all.Remove(request);
    }

    /// <summary>The oldest that comes before a request and wants one of its targets; null when the request is next.</summary>
    public (SessionId Session, string Target)? Before(TargetRequest request)
    {
        foreach (var other in _all)
        {
            if (Order.Compare(other, request) >= 0) return null;
            foreach (var target in other.Targets)
                if (request.Targets.Contains(target, StringComparer.Ordinal)) return (other.Session, target);
        }

        return null;
    }
}
