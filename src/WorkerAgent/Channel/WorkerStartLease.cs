namespace Cavra.Actors.WorkerAgent.Channel;

/// <summary>
/// The worker's permission to start work, measured on its monotonic clock. It is valid for <see cref="WorkerTimingSettings.LeaseDuration"/>
/// from the time
/// the last acknowledged heartbeat was sent. A worker that was frozen therefore wakes with an expired lease, regardless of what its socket
/// has buffered.
/// </summary>
internal sealed class WorkerStartLease(TimeProvider time)
{
    private readonly Lock _lock = new();
    private TimeSpan _duration = WorkerTimingSettings.Default.LeaseDuration;
    private long _renewedAt;
    private long _heldSince;
    private bool _wasGranted;

    internal bool IsHeld
    {
        get
        {
            lock (_lock)
                return _wasGranted && time.GetElapsedTime(_renewedAt) < _duration;
        }
    }

    /// <summary>Returns whether the lease has been held without a gap since the timestamp.</summary>
    internal bool IsHeldSince(long timestamp)
    {
        lock (_lock)
            return IsHeld && _heldSince < timestamp;
    }

    /// <summary>Renews the lease.</summary>
    /// <param name="sentAt">The timestamp taken before the heartbeat was sent.</param>
    internal void Renew(long sentAt, TimeSpan duration)
    {
        lock (_lock)
        {
            if (!IsHeld) _heldSince = time.GetTimestamp();
            (_renewedAt, _duration, _wasGranted) = (sentAt, duration, true);
        }
    }
}
