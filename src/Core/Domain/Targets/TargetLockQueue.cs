using Cavra.Actors.Identity;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Domain.Targets;

/// <summary>
/// The sessions waiting for target locks, oldest first. A session waits for older sessions that need any of the same targets, even if those
/// targets are free.
/// </summary>
internal sealed class TargetLockQueue
{
    /// <summary>The maximum number of waiting sessions per tenant. Further sessions are not queued and retry on their own.</summary>
    public const int MaxLength = 10_000;

    private static readonly Comparer<TargetRequest> QueueOrder = Comparer<TargetRequest>.Create(static (a, b) =>
        a.Since != b.Since ? a.Since.CompareTo(b.Since) : a.Session.Value.CompareTo(b.Session.Value));

    private readonly Dictionary<SessionId, TargetRequest> _bySession = [];
    private readonly SortedSet<TargetRequest> _all = new(QueueOrder);

    public int Count => _all.Count;

    /// <summary>A copy of the waiting requests, oldest first.</summary>
    public ImmutableArray<TargetRequest> Requests => [.. _all];

    /// <summary>Returns whether this exact request is still waiting. A session's newer request replaces its older one.</summary>
    public bool Contains(TargetRequest request) => ReferenceEquals(_bySession.GetValueOrDefault(request.Session), request);

    public void Add(TargetRequest request)
    {
        Remove(request.Session);
        if (_all.Count >= MaxLength) return;
        _bySession[request.Session] = request;
        _all.Add(request);
    }

    public void Remove(SessionId session)
    {
        if (_bySession.Remove(session, out var request)) _all.Remove(request);
    }

    /// <summary>Returns the oldest earlier session that needs one of the request's targets, or null if there is none.</summary>
    public (SessionId Session, string Target)? FindEarlierConflict(TargetRequest request)
    {
        foreach (var other in _all)
        {
            if (QueueOrder.Compare(other, request) >= 0) return null;
            foreach (var target in other.Targets)
                if (ConflictsWithAny(target, request.Targets)) return (other.Session, target);
        }

        return null;
    }

    private static bool ConflictsWithAny(string target, ImmutableArray<string> targets) => TargetLockNames.HasScopes(target)
        ? targets.Any(other => TargetLockNames.AreConflicting(target, other))
        : targets.Contains(target, StringComparer.Ordinal);
}
