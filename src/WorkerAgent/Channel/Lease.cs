namespace Cavra.Actors.WorkerAgent.Channel;

/// <summary>
/// The worker's permission to start work, measured on its monotonic clock. It is valid for <see cref="AgentTiming.Lease"/> from the time
/// the last acknowledged heartbeat was sent. A worker that was frozen therefore wakes with an expired lease, regardless of what its socket
/// has buffered.
/// </summary>
internal sealed class Lease(TimeProvider time)
{
    private readonly Lock _lock = new();
    private TimeSpan _length = AgentTiming.Default.Lease;
    private long _since;
    private bool _held;

    internal bool IsHeld
    {
        get
        {
            lock (_lock)
                return _held && time.GetElapsedTime(_since) < _length;
        }
    }

    /// <summary>Renews the lease.</summary>
    /// <param name="sentAt">The timestamp taken before the heartbeat was sent.</param>
    internal void Renew(long sentAt, TimeSpan length)
    {
        lock (_lock)
            (_since, _length, _held) = (sentAt, length, true);
    }
}
