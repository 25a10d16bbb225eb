using Cavra.Actors.Domain.Workers;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Domain.Dispatch;

/// <summary>A worker slot that has been reserved for a session.</summary>
internal sealed record Offer(SessionNeeds Needs, WorkerId Worker, TransportChannel Transport, long Reservation, DateTimeOffset Until)
{
    /// <summary>Whether the offer has been returned to the session.</summary>
    public bool Fetched { get; set; }

    /// <summary>Whether the worker can pause a rollout between hosts.</summary>
    public bool StopsBetweenHosts { get; init; }
}

/// <summary>
/// Caches recent offers so that a session that retries gets the same one. Offers expire before the worker's reservation timeout. Above
/// 10,000 entries the oldest is evicted, and the worker reclaims its slot.
/// </summary>
internal sealed class PendingOffers(WorkerTiming timing)
{
    private const int Limit = 10_000;

    private readonly TimeSpan _lifetime = timing.ReservationTimeout * 2 / 3;
    private readonly Dictionary<SessionId, Offer> _offers = [];
    private readonly Queue<Offer> _byAge = new();

    public Offer Add(SessionNeeds needs, WorkerId worker, ReserveReply place, DateTimeOffset now)
    {
        var offer = new Offer(needs, worker, place.Transport, place.Reservation, now + _lifetime) { StopsBetweenHosts = place.StopsBetweenHosts };
        _offers[needs.Session] = offer;
        _byAge.Enqueue(offer);
        if (_byAge.Count > Limit) Forget(_byAge.Dequeue());
        return offer;
    }

    public Offer? Find(SessionId session, DateTimeOffset now) => _offers.TryGetValue(session, out var offer) && now < offer.Until ? offer : null;

    public Offer? Take(SessionId session) => _offers.Remove(session, out var offer) ? offer : null;

    /// <summary>Removes expired offers and returns those that were never fetched.</summary>
    public List<Offer> Expire(DateTimeOffset now)
    {
        List<Offer> unfetched = [];
        while (_byAge.TryPeek(out var oldest) && oldest.Until <= now)
        {
            _byAge.Dequeue();
            if (Forget(oldest) && !oldest.Fetched) unfetched.Add(oldest);
        }

        return unfetched;
    }

    private bool Forget(Offer offer)
    {
        if (!_offers.TryGetValue(offer.Needs.Session, out var current) || !ReferenceEquals(current, offer)) return false;
        return _offers.Remove(offer.Needs.Session);
    }
}
