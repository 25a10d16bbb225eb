namespace Cavra.Actors.Simulation.Silos;

/// <summary>
/// Fails calls that are past their deadline. Each queue is registered at most once per timeout period, so individual calls have no
/// overhead. A single timer is set to the earliest deadline.
/// </summary>
internal sealed class CallTimeoutMonitor : IDisposable
{
    /// <summary>The maximum delay of the timer, which is set again when it fires. Timers support at most 49 days.</summary>
    private static readonly TimeSpan MaxTimerDelay = TimeSpan.FromDays(1);

    private readonly Lock _lock = new();
    private readonly PriorityQueue<TurnQueue, long> _deadlines = new();
    private readonly TimeProvider _time;
    private readonly long _timeout;
    private readonly ITimer _timer;
    private long _armedDeadline = long.MaxValue;

    internal CallTimeoutMonitor(TimeProvider time, TimeSpan timeout)
    {
        _time = time;
        _timeout = (long)(timeout.TotalSeconds * time.TimestampFrequency);
        _timer = NonCapturingTimerFactory.CreateStoppedTimer(time, static self => ((CallTimeoutMonitor)self!).ExpireOverdueCalls(), this);
    }

    /// <summary>Schedules a check of the queue for the time when a call sent at <paramref name="sentAt"/> times out.</summary>
    internal void ScheduleCheck(TurnQueue queue, long sentAt)
    {
        lock (_lock)
        {
            _deadlines.Enqueue(queue, sentAt + _timeout);
            ArmTimer();
        }
    }

    public void Dispose() => _timer.Dispose();

    private void ExpireOverdueCalls()
    {
        var now = _time.GetTimestamp();
        while (true)
        {
            TurnQueue? queue;
            long due;
            lock (_lock)
            {
                if (!_deadlines.TryPeek(out queue, out due) || due > now)
                {
                    _armedDeadline = long.MaxValue;
                    ArmTimer();
                    return;
                }

                _deadlines.Dequeue();
            }

            if (queue.ExpireOverdueRequests(now, _timeout) is { } next)
            {
                lock (_lock)
                    _deadlines.Enqueue(queue, next);
            }
        }
    }

    private void ArmTimer()
    {
        if (!_deadlines.TryPeek(out _, out var due) || due >= _armedDeadline)
            return;
        _armedDeadline = due;
        var wait = Math.Max(0, due - _time.GetTimestamp());
        // Round up to a whole millisecond so that the timer does not fire just before the deadline.
        var ticks = Math.Min(MaxTimerDelay.Ticks, (long)((Int128)wait * TimeSpan.TicksPerSecond / _time.TimestampFrequency));
        var remainder = ticks % TimeSpan.TicksPerMillisecond;
        _timer.Change(new TimeSpan(remainder == 0 ? ticks : ticks - remainder + TimeSpan.TicksPerMillisecond), Timeout.InfiniteTimeSpan);
    }
}
