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
    /// <summary>The match cache is cleared when it reaches this size.</summary>
    private const int KindLimit = 1_000;

    private readonly Dictionary<WorkerId, WorkerSlot> _slots = [];
    private readonly Dictionary<string, Fits> _fits = new(StringComparer.Ordinal);
    private long _choices;

    public WorkerSlot? Find(WorkerId worker) => _slots.GetValueOrDefault(worker);

    public IEnumerable<WorkerSlot> Seats => _slots.Values;

    public void Update(WorkerView view)
    {
        if (WorkerProjection.IsOvertaken(view, Find(view.WorkerId)?.View)) return;
        if (!view.Registered)
        {
            if (_slots.Remove(view.WorkerId)) _fits.Clear();
        }
        else if (_slots.TryGetValue(view.WorkerId, out var slot))
        {
            if (slot.Heard(view)) _fits.Clear();
        }
        else
        {
            _slots[view.WorkerId] = new WorkerSlot(view);
            _fits.Clear();
        }
    }

    public void Replace(IReadOnlyCollection<WorkerView> views)
    {
        var known = views.Select(v => v.WorkerId).ToHashSet();
        foreach (var gone in _slots.Keys.Where(id => !known.Contains(id)).ToArray())
        {
            _slots.Remove(gone);
            _fits.Clear();
        }

        foreach (var view in views) Update(view);
    }

    /// <summary>Makes workers that refused a reservation selectable again, in case their capacity notification was lost.</summary>
    public void ForgetRefusals()
    {
        foreach (var slot in _slots.Values) slot.Refusing = false;
    }

    /// <summary>
    /// Returns the least loaded matching worker that has not refused a reservation, even if it appears to be full. Returns null if no
    /// worker matches or all have refused.
    /// </summary>
    public WorkerSlot? Choose(SessionNeeds needs, DateTimeOffset now)
    {
        var fits = FitsOf(needs, now);

        // Fall back to a worker that has already failed this session, because the others may stay full for a long time.
        var best = Best(fits.Preferred) ?? Best(fits.Avoided);
        if (best is not null) best.ChosenAt = ++_choices;
        return best;
    }

    /// <summary>
    /// Returns the worker for which the session's next step was approved, if it matches. The worker is returned even if it has refused
    /// other sessions, because it holds slots for returning sessions.
    /// </summary>
    public WorkerSlot? Approved(SessionNeeds needs, DateTimeOffset now)
    {
        if (needs.Request.ApprovedFor is not { } worker) return null;
        var fits = FitsOf(needs, now);
        return fits.Preferred.Concat(fits.Avoided).FirstOrDefault(s => s.Id == worker);
    }

    private static WorkerSlot? Best(WorkerSlot[] slots)
    {
        WorkerSlot? best = null;
        foreach (var slot in slots)
        {
            if (!slot.Refusing && (best is null || IsBetter(slot, best))) best = slot;
        }

        return best;
    }

    private static bool IsBetter(WorkerSlot a, WorkerSlot b)
    {
        // Cross-multiply to compare load relative to capacity without dividing.
        var left = (long)a.Load * b.View.MaxConcurrency;
        var right = (long)b.Load * a.View.MaxConcurrency;
        return left != right ? left < right : a.ChosenAt < b.ChosenAt;
    }

    private Fits FitsOf(SessionNeeds needs, DateTimeOffset now)
    {
        if (_fits.TryGetValue(needs.Kind, out var known) && now < known.Until) return known;
        if (_fits.Count >= KindLimit) _fits.Clear();
        var until = DateTimeOffset.MaxValue;
        List<WorkerSlot> preferred = [], avoided = [];
        foreach (var slot in _slots.Values)
        {
            if (WorkerMatching.HealthyFrom(slot.View, now) is { } from && from < until) until = from;
            if (WorkerMatching.FirstUnmet(slot.View, needs.Request, now) is not null) continue;
            (needs.Request.Avoid.Contains(slot.Id) ? avoided : preferred).Add(slot);
        }

        return _fits[needs.Kind] = new Fits([.. preferred], [.. avoided], until);
    }

    private sealed record Fits(WorkerSlot[] Preferred, WorkerSlot[] Avoided, DateTimeOffset Until);
}
