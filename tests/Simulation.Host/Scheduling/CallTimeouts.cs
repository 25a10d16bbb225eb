namespace Cavra.Actors.Simulation.Silos;

/// <summary>
/// Fails calls that are past their deadline. Each queue is registered at most once per timeout period, so individual calls have no
/// overhead. A single timer is set to the earliest deadline.
/// </summary>
internal sealed class CallTimeouts : IDisposable
{
    /// <summary>The maximum delay of the timer, which is set again when it fires. Timers support at most 49 days.</summary>
    private static readonly TimeSpan LongestWait = TimeSpan.FromDays(1);

    private readonly Lock _gate = new();
    private readonly PriorityQueue<TurnQueue, long> _due = new();
    private readonly TimeProvider _time;
    private readonly long _timeout;
    private readonly ITimer _timer;
    private long _armed = long.MaxValue;

    internal CallTimeouts(TimeProvider time, TimeSpan timeout)
    {
        _time = time;
        _timeout = (long)(timeout.TotalSeconds * time.TimestampFrequency);
        _timer = Timers.Create(time, static self => ((CallTimeouts)self!).Sweep(), this);
    }

    /// <summary>Schedules a check of the queue for the time when a call sent at <paramref name="sentAt"/> times out.</summary>
    internal void Watch(TurnQueue queue, long sentAt)
    {
        lock (_gate)
        {
            _due.Enqueue(queue, sentAt + _timeout);
            Arm();
        }
    }

    public void Dispose() => _timer.Dispose();

    private void Sweep()
    {
        var now = _time.GetTimestamp();
        while (true)
        {
            TurnQueue? queue;
            long due;
            lock (_gate)
            {
                if (!_due.TryPeek(out queue, out due) || due > now)
                {
                    _armed = long.MaxValue;
                    Arm();
                    return;
                }

                _due.Dequeue();
            }

            if (queue.Expire(now, _timeout) is { } next)
            {
                lock (_gate)
                    _due.Enqueue(queue, next);
            }
        }
    }

    private void Arm()
    {
        if (!_due.TryPeek(out _, out var due) || due >= _armed)
            return;
        _armed = due;
        var wait = Math.Max(0, due - _time.GetTimestamp());
        // Round up to a whole millisecond so that the timer does not fire just before the deadline.
        var ticks = Math.Min(LongestWait.Ticks, (long)((Int128)wait * TimeSpan.TicksPerSecond / _time.TimestampFrequency));
        var rest = ticks % TimeSpan.TicksPerMillisecond;
        _timer.Change(new TimeSpan(rest == 0 ? ticks : ticks - rest + TimeSpan.TicksPerMillisecond), Timeout.InfiniteTimeSpan);
    }
}
