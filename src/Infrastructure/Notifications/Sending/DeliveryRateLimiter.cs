namespace Cavra.Actors.Notifications.Sending;

/// <summary>
/// Rate-limits deliveries to one endpoint, across all providers that send to it, and pauses them after an HTTP 429 response. Throttled
/// attempts do not count as failures; otherwise a burst of alerts to a healthy endpoint would be dead-lettered.
/// </summary>
/// <param name="interval">The minimum time between deliveries, or zero for no limit.</param>
public sealed class DeliveryRateLimiter(TimeSpan interval, TimeProvider time)
{
    private static readonly TimeSpan DefaultThrottleDelay = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan MaxThrottleDelay = TimeSpan.FromMinutes(10);
    private readonly Lock _lock = new();
    private readonly Dictionary<long, int> _throttleCounts = [];
    private DateTimeOffset _nextSendAt = DateTimeOffset.MinValue;
    private DateTimeOffset? _reservedUntil;

    /// <summary>
    /// Returns how many of the requested deliveries may start now. If an interval is set, grants at most one permit; call
    /// <see cref="RecordSent"/> to report whether it was used.
    /// </summary>
    public int AcquirePermits(int requested)
    {
        lock (_lock)
        {
            var now = time.GetUtcNow();
            if (now < _nextSendAt || requested <= 0) return 0;
            if (interval <= TimeSpan.Zero) return requested;
            _reservedUntil = _nextSendAt = now + interval;
            return 1;
        }
    }

    /// <summary>Records how many permits were used. An unused permit becomes available again immediately.</summary>
    public void RecordSent(int count)
    {
        lock (_lock)
        {
            // Do not clear a throttling pause that started after the permit was granted.
            if (count == 0 && _nextSendAt == _reservedUntil) _nextSendAt = DateTimeOffset.MinValue;
        }
    }

    /// <summary>Pauses deliveries after the endpoint throttles a request, and returns the time at which they resume.</summary>
    /// <param name="id">The ID of the throttled notification.</param>
    public DateTimeOffset RecordThrottled(long id, TimeSpan? retryAfter)
    {
        lock (_lock)
        {
            _throttleCounts[id] = _throttleCounts.GetValueOrDefault(id) + 1;
            var until = time.GetUtcNow() + (retryAfter is { } delay ? (delay < MaxThrottleDelay ? delay : MaxThrottleDelay) : DefaultThrottleDelay);
            return _nextSendAt = until > _nextSendAt ? until : _nextSendAt;
        }
    }

    /// <summary>
    /// Returns a notification's attempt count, excluding throttled attempts. Discards its throttle count if <paramref name="isFinished"/> is
    /// true.
    /// </summary>
    public int CountUnthrottledAttempts(long id, int attempts, bool isFinished)
    {
        lock (_lock)
        {
            var count = Math.Max(1, attempts - _throttleCounts.GetValueOrDefault(id));
            if (isFinished) _throttleCounts.Remove(id);
            return count;
        }
    }
}
