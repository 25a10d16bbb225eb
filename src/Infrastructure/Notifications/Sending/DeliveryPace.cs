namespace Cavra.Actors.Notifications.Sending;

/// <summary>
/// Rate-limits deliveries to one endpoint, across all providers that send to it, and pauses them after an HTTP 429 response. Throttled
/// attempts do not count as failures; otherwise a burst of alerts to a healthy endpoint would be dead-lettered.
/// </summary>
/// <param name="interval">The minimum time between deliveries, or zero for no limit.</param>
public sealed class DeliveryPace(TimeSpan interval, TimeProvider time)
{
    private static readonly TimeSpan Rest = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan LongestRest = TimeSpan.FromMinutes(10);
    private readonly Lock _gate = new();
    private readonly Dictionary<long, int> _waits = [];
    private DateTimeOffset _next = DateTimeOffset.MinValue;
    private DateTimeOffset? _turn;

    /// <summary>
    /// Returns how many of the requested deliveries may start now. If an interval is set, grants at most one permit; call
    /// <see cref="Sent"/> to report whether it was used.
    /// </summary>
    public int Allowed(int free)
    {
        lock (_gate)
        {
            var now = time.GetUtcNow();
            if (now < _next || free <= 0) return 0;
            if (interval <= TimeSpan.Zero) return free;
            _turn = _next = now + interval;
            return 1;
        }
    }

    /// <summary>Records how many permits were used. An unused permit becomes available again immediately.</summary>
    public void Sent(int count)
    {
        lock (_gate)
        {
            // Do not clear a throttling pause that started after the permit was granted.
            if (count == 0 && _next == _turn) _next = DateTimeOffset.MinValue;
        }
    }

    /// <summary>Pauses deliveries after the endpoint throttles a request, and returns the time at which they resume.</summary>
    /// <param name="id">The ID of the throttled notification.</param>
    public DateTimeOffset Waits(long id, TimeSpan? asked)
    {
        lock (_gate)
        {
            _waits[id] = _waits.GetValueOrDefault(id) + 1;
            var until = time.GetUtcNow() + (asked is { } rest ? (rest < LongestRest ? rest : LongestRest) : Rest);
            return _next = until > _next ? until : _next;
        }
    }

    /// <summary>
    /// Returns a notification's attempt count, excluding throttled attempts. Discards its throttle count if <paramref name="ended"/> is
    /// true.
    /// </summary>
    public int Tries(long id, int attempts, bool ended)
    {
        lock (_gate)
        {
            var tries = Math.Max(1, attempts - _waits.GetValueOrDefault(id));
            if (ended) _waits.Remove(id);
            return tries;
        }
    }
}
