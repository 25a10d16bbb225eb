using Cavra.Actors.Domain.Workers;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Domain.Dispatch;

/// <summary>A worker slot that has been reserved for a session.</summary>
internal sealed record WorkerOffer(PendingDispatch Pending, WorkerId Worker, TransportChannel Transport, long Reservation, DateTimeOffset ExpiresAt)
{
    /// <summary>Whether the offer has been returned to the session.</summary>
    public bool IsFetched { get; set; }

    /// <summary>Whether the worker can pause a rollout between hosts.</summary>
    public bool StopsBetweenHosts { get; init; }

    public string? Release { get; init; }

    public bool CanEstimate { get; init; }
}

/// <summary>
/// Caches recent offers so that a session that retries gets the same one. Offers expire before the worker's reservation timeout. Above
/// 10,000 entries the oldest is evicted, and the worker reclaims its slot.
/// </summary>
internal sealed class WorkerOfferCache(WorkerTimingOptions timing)
{
    private const int MaxOffers = 10_000;

    private readonly TimeSpan _lifetime = timing.ReservationTimeout * 2 / 3;
    private readonly Dictionary<SessionId, WorkerOffer> _offers = [];
    private readonly Queue<WorkerOffer> _byAge = new();

    public WorkerOffer Add(PendingDispatch pending, WorkerId worker, ReserveReply reservation, DateTimeOffset now)
    {
        var offer = new WorkerOffer(
            pending, worker, reservation.Transport, reservation.Reservation, now + _lifetime)
        { StopsBetweenHosts = reservation.StopsBetweenHosts, Release = reservation.Release, CanEstimate = reservation.CanEstimate };
        _offers[pending.Session] = offer;
        _byAge.Enqueue(offer);
        if (_byAge.Count > MaxOffers) RemoveIfCurrent(_byAge.Dequeue());
        return offer;
    }

    public WorkerOffer? FindOffer(SessionId session, DateTimeOffset now) =>
        _offers.TryGetValue(session, out var offer) && now < offer.ExpiresAt ? offer : null;

    public WorkerOffer? RemoveOffer(SessionId session) => _offers.Remove(session, out var offer) ? offer : null;

    /// <summary>Removes expired offers and returns those that were never fetched.</summary>
    public List<WorkerOffer> RemoveExpired(DateTimeOffset now)
    {
        List<WorkerOffer> unfetched = [];
        while (_byAge.TryPeek(out var oldest) && oldest.ExpiresAt <= now)
        {
            _byAge.Dequeue();
            if (RemoveIfCurrent(oldest) && !oldest.IsFetched) unfetched.Add(oldest);
        }

        return unfetched;
    }

    private bool RemoveIfCurrent(WorkerOffer offer)
    {
        if (!_offers.TryGetValue(offer.Pending.Session, out var current) || !ReferenceEquals(current, offer))
            return false;
        return _offers.Remove(offer.Pending.Session);
    }
}
