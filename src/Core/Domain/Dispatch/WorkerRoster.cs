using System.Security.Cryptography;
using Cavra.Actors.Dispatch;
using Cavra.Actors.Domain.Workers;
using Cavra.Actors.Identity;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Domain.Dispatch;

/// <summary>
/// Tracks the workers known to a dispatcher and caches which of them match each set of session requirements. A cache entry is valid until a
/// worker changes or an unhealthy worker's cooldown ends.
/// </summary>
internal sealed class WorkerRoster
{
    /// <summary>How long a run waits for its own worker to be upgraded. Any other worker lacks the run's approval and files.</summary>
    public static readonly TimeSpan UpgradeTimeout = TimeSpan.FromMinutes(1);

    /// <summary>The match cache is cleared when it reaches this size.</summary>
    private const int MaxCachedMatches = 1_000;

    private const int MaxOtherWorkers = 8;

    private readonly Dictionary<WorkerId, TrackedWorker> _workers = [];
    private readonly Dictionary<string, CachedWorkerMatches> _matchCache = new(StringComparer.Ordinal);
    private long _selectionCount;

    public TargetRouteCache Routes { get; } = new();

    public TrackedWorker? FindWorker(WorkerId worker) => _workers.GetValueOrDefault(worker);

    public IEnumerable<TrackedWorker> Workers => _workers.Values;

    public void UpdateWorker(WorkerView view)
    {
        if (WorkerProjection.IsStaleView(view, FindWorker(view.WorkerId)?.View)) return;
        if (!view.Registered)
        {
            if (_workers.Remove(view.WorkerId)) _matchCache.Clear();
        }
        else if (_workers.TryGetValue(view.WorkerId, out var tracked))
        {
            if (tracked.UpdateView(view)) _matchCache.Clear();
        }
        else
        {
            _workers[view.WorkerId] = new TrackedWorker(view);
            _matchCache.Clear();
        }
    }

    public void ReplaceWorkers(IReadOnlyCollection<WorkerView> views)
    {
        var known = views.Select(v => v.WorkerId).ToHashSet();
        foreach (var removedId in _workers.Keys.Where(id => !known.Contains(id)).ToArray())
        {
            _workers.Remove(removedId);
            _matchCache.Clear();
        }

        foreach (var view in views) UpdateWorker(view);
    }

    /// <summary>Makes workers that refused a reservation selectable again, in case their capacity notification was lost.</summary>
    public void ClearRefusals()
    {
        foreach (var worker in _workers.Values) worker.IsRefusing = false;
    }

    /// <summary>
    /// Returns the least loaded matching worker that has not refused a reservation, even if it appears to be full. Returns null if no
    /// worker matches or all have refused. A request with an affinity key gets the same worker each time, while that worker has capacity.
    /// </summary>
    public TrackedWorker? SelectWorker(PendingDispatch pending, DateTimeOffset now)
    {
        var best = PeekWorker(pending, now);
        if (best is not null) best.LastSelection = ++_selectionCount;
        return best;
    }

    /// <summary>
    /// Returns the worker for which the session's next step was approved, if it matches. The worker is returned even if it has refused
    /// other sessions, because it holds slots for returning sessions.
    /// </summary>
    public TrackedWorker? FindApprovedWorker(PendingDispatch pending, DateTimeOffset now)
    {
        if (pending.Request.ApprovedFor is not { } worker)
            return null;
        var matches = GetMatchingWorkers(pending, now);
        return matches.Preferred.Concat(matches.Avoided).FirstOrDefault(s => s.Id == worker);
    }

    /// <summary>Returns the worker that <see cref="SelectWorker"/> would return, without counting it as selected.</summary>
    public TrackedWorker? PeekWorker(PendingDispatch pending, DateTimeOffset now)
    {
        var matches = GetMatchingWorkers(pending, now);
        var request = pending.Request;
        if (request.AwaitsUpgrade && now < request.QueuedAt + UpgradeTimeout && FindApprovedWorker(pending, now) is null) return null;
        if (!request.Candidates.IsDefault && Array.FindAll(matches.Preferred, w => request.Candidates.Contains(w.Id)) is [_, ..] candidates)
            return FindLeastLoaded(candidates);

        // Fall back to a worker that has already failed this session, because the others may stay full for a long time.
        return FindByRoute(matches.Preferred, request.Targets) ?? FindByAffinity(matches.Preferred, request.AffinityKey)
            ?? FindLeastLoaded(matches.Preferred) ?? FindLeastLoaded(matches.Avoided);
    }

    /// <summary>Remembers where a moving run went. Returns the workers to which the run could move next, or null if it has no targets.</summary>
    public WorkerChoice? RecordChoice(DispatchRequest request, WorkerId chosen, DateTimeOffset now)
    {
        if (request.Targets.IsDefaultOrEmpty || FindWorker(chosen) is not { View.NetworkSegment: var segment })
            return null;
        if (!request.Candidates.IsDefault && request.Candidates.Contains(chosen))
            Routes.Remember(request.Targets, chosen);
        var anywhere = new PendingDispatch(request with { Segment = null, Candidates = default, Avoid = [], ApprovedFor = null });
        var others = GetMatchingWorkers(anywhere, now).Preferred.Where(worker => worker.Id != chosen)
            .Select(worker => new OtherWorker(worker.Id, worker.View.NetworkSegment, Routes.SelectTargets(request.Targets, worker.Id)))
            .OrderBy(worker => worker.Targets.IsEmpty).ThenBy(worker => worker.WorkerId.Value, StringComparer.Ordinal).ToList();
        return new(segment, [.. others.DistinctBy(worker => worker.Segment).Union(others).Take(MaxOtherWorkers)]);
    }

    private TrackedWorker? FindByRoute(TrackedWorker[] workers, ImmutableArray<string> targets) => Routes.ListWorkers(targets)
        .Select(FindWorker).FirstOrDefault(worker => worker is { IsRefusing: false, HasCapacity: true } && workers.Contains(worker));

    // Rendezvous hashing needs no state, so the choice survives a restart of the dispatcher and rarely changes when other workers join.
    private static TrackedWorker? FindByAffinity(TrackedWorker[] workers, string? key) => key is null ? null : workers
        .Where(worker => !worker.IsRefusing && worker.Load < worker.View.MaxConcurrency)
        .MaxBy(worker => BitConverter.ToUInt64(SHA256.HashData(Encoding.UTF8.GetBytes($"{worker.Id.Value}/{key}"))));

    private static TrackedWorker? FindLeastLoaded(TrackedWorker[] workers)
    {
        TrackedWorker? best = null;
        foreach (var worker in workers)
        {
            if (!worker.IsRefusing && (best is null || IsPreferredOver(worker, best))) best = worker;
        }

        return best;
    }

    private static bool IsPreferredOver(TrackedWorker a, TrackedWorker b)
    {
        // Cross-multiply to compare load relative to capacity without dividing.
        var left = (long)a.Load * b.View.MaxConcurrency;
        var right = (long)b.Load * a.View.MaxConcurrency;
        return left != right ? left < right : a.LastSelection < b.LastSelection;
    }

    private CachedWorkerMatches GetMatchingWorkers(PendingDispatch pending, DateTimeOffset now)
    {
        if (_matchCache.TryGetValue(pending.MatchKey, out var cached) && now < cached.ExpiresAt)
            return cached;
        if (_matchCache.Count >= MaxCachedMatches) _matchCache.Clear();
        var expiresAt = DateTimeOffset.MaxValue;
        List<TrackedWorker> preferred = [], avoided = [];
        foreach (var worker in _workers.Values)
        {
            if (WorkerMatcher.GetCooldownEnd(worker.View, now) is { } cooldownEnd && cooldownEnd < expiresAt) expiresAt = cooldownEnd;
            if (WorkerMatcher.FindUnmetRule(worker.View, pending.Request, now) is not null) continue;
            (pending.Request.Avoid.Contains(worker.Id) ? avoided : preferred).Add(worker);
        }

        return _matchCache[pending.MatchKey] = new CachedWorkerMatches([.. preferred], [.. avoided], expiresAt);
    }

    private sealed record CachedWorkerMatches(TrackedWorker[] Preferred, TrackedWorker[] Avoided, DateTimeOffset ExpiresAt);
}
