using System.Collections.Concurrent;

namespace Cavra.Actors.Cluster;

/// <summary>A clock that runs in real time and that a test can also move forward. Timers that become due then fire.</summary>
internal sealed class AdvancingClock : TimeProvider
{
    private readonly ConcurrentDictionary<AdvancingTimer, bool> _timers = new();
    private long _offsetTicks;

    private TimeSpan Offset => new(Interlocked.Read(ref _offsetTicks));

    public void Advance(TimeSpan duration)
    {
        Interlocked.Add(ref _offsetTicks, duration.Ticks);
        foreach (var timer in _timers.Keys) timer.Reschedule();
    }

    public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + Offset;

    public override long GetTimestamp() => base.GetTimestamp() + (long)(Offset.TotalSeconds * TimestampFrequency);

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new AdvancingTimer(this, () => callback(state));
        _timers[timer] = true;
        timer.Change(dueTime, period);
        return timer;
    }

    private sealed class AdvancingTimer : ITimer
    {
        private readonly Lock _lock = new();
        private readonly AdvancingClock _clock;
        private readonly Action _callback;
        private readonly ITimer _timer;
        private DateTimeOffset? _dueAt;
        private TimeSpan _period;

        public AdvancingTimer(AdvancingClock clock, Action callback)
        {
            (_clock, _callback) = (clock, callback);
            _timer = System.CreateTimer(_ => InvokeCallbackIfDue(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        }

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            lock (_lock) (_dueAt, _period) = (dueTime == Timeout.InfiniteTimeSpan ? null : _clock.GetUtcNow() + dueTime, period);
            Reschedule();
            return true;
        }

        public void Reschedule()
        {
            lock (_lock)
            {
                var wait = _dueAt is { } due ? TimeSpan.FromTicks(Math.Max(0, (due - _clock.GetUtcNow()).Ticks)) : Timeout.InfiniteTimeSpan;
                _timer.Change(wait, Timeout.InfiniteTimeSpan);
            }
        }

        public void Dispose()
        {
            lock (_lock) _dueAt = null;
            _clock._timers.TryRemove(this, out _);
            _timer.Dispose();
        }

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }

        private void InvokeCallbackIfDue()
        {
            bool isDue;
            lock (_lock)
            {
                var now = _clock.GetUtcNow();
                isDue = _dueAt <= now;
                if (isDue) _dueAt = _period > TimeSpan.Zero ? now + _period : null;
            }

            Reschedule();
            if (isDue) _callback();
        }
    }
}
