using System.Collections.Concurrent;

namespace Cavra.Actors.ApiHost.Http.Identity;

/// <summary>
/// A token bucket that allows <paramref name="perSecond"/> requests per second, with bursts of up to <paramref name="burst"/> requests.
/// </summary>
internal sealed class RequestRateLimiter(TimeProvider time, int perSecond, int burst)
{
    private readonly Lock _lock = new();
    private double _availablePermits = burst;
    private long _lastRefillTimestamp = time.GetTimestamp();

    /// <summary>
    /// Tries to consume one permit. On failure, <paramref name="retryAfterSeconds"/> is the number of whole seconds until a permit is
    /// available.
    /// </summary>
    public bool TryAcquire(out int retryAfterSeconds)
    {
        lock (_lock)
        {
            RefillPermits();
            if (_availablePermits >= 1)
            {
                _availablePermits--;
                retryAfterSeconds = 0;
                return true;
            }

            retryAfterSeconds = Math.Max(1, (int)Math.Ceiling((1 - _availablePermits) / perSecond));
            return false;
        }
    }

    /// <summary>Whether all permits are available. A full bucket can be evicted without losing state.</summary>
    public bool IsFull
    {
        get
        {
            lock (_lock)
            {
                RefillPermits();
                return _availablePermits >= burst;
            }
        }
    }

    private void RefillPermits()
    {
        var now = time.GetTimestamp();
        _availablePermits = Math.Min(burst, _availablePermits + (time.GetElapsedTime(_lastRefillTimestamp, now).TotalSeconds * perSecond));
        _lastRefillTimestamp = now;
    }
}

/// <summary>Holds one rate limiter per tenant and subject. Limiters with a full bucket are evicted when the cache grows large.</summary>
internal sealed class RequestRateLimiterCache(TimeProvider time, int perSecond, int burst)
{
    private const int EvictionThreshold = 10_000;
    private readonly ConcurrentDictionary<(string Tenant, string Subject), RequestRateLimiter> _limiters = new();

    public RequestRateLimiter GetOrCreateLimiter(string tenant, string subject)
    {
        if (_limiters.TryGetValue((tenant, subject), out var existing))
            return existing;
        if (_limiters.Count >= EvictionThreshold)
        {
            foreach (var (key, limiter) in _limiters)
            {
                if (limiter.IsFull) _limiters.TryRemove(key, out _);
            }
        }

        return _limiters.GetOrAdd((tenant, subject), _ => new RequestRateLimiter(time, perSecond, burst));
    }
}
