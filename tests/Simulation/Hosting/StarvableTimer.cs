namespace Cavra.Actors.Simulation;

/// <summary>
/// A timer that simulates CPU starvation. A callback that is due during starvation fires when the starvation ends, while calls keep
/// arriving.
/// </summary>
internal sealed class StarvableTimer : ITimer
{
    private readonly SimulatedWallClock _clock;
    private readonly TimerCallback _callback;
    private readonly object? _state;
    private readonly ITimer _timer;
    private TimeSpan _period;

    public StarvableTimer(SimulatedWallClock clock, TimeProvider time, TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        (_clock, _callback, _state, _period) = (clock, callback, state, period);
        _timer = time.CreateTimer(static self => ((StarvableTimer)self!).FireOrPostpone(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _timer.Change(dueTime, period);
    }

    public bool Change(TimeSpan dueTime, TimeSpan period)
    {
        _period = period;
        return _timer.Change(dueTime, period);
    }

    public void Dispose() => _timer.Dispose();

    public ValueTask DisposeAsync() => _timer.DisposeAsync();

    private void FireOrPostpone()
    {
        if (_clock.RemainingStarvation is { Ticks: > 0 } remaining) _timer.Change(remaining, _period);
        else _callback(_state);
    }
}
