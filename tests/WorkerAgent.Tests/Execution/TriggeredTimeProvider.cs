namespace Cavra.Actors.WorkerAgent.Tests.Execution;

/// <summary>A clock whose timers all fire when the test calls <see cref="FireAllTimers"/>, even if they are not due or are disabled.</summary>
internal sealed class TriggeredTimeProvider : TimeProvider
{
    private readonly List<(TimerCallback Callback, object? State)> _timers = [];
    private long _now;

    public override long GetTimestamp() => Interlocked.Read(ref _now);

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        lock (_timers)
            _timers.Add((callback, state));
        return new InertTimer();
    }

    internal void FireAllTimers()
    {
        Interlocked.Add(ref _now, TimestampFrequency);
        (TimerCallback Callback, object? State)[] timers;
        lock (_timers)
            timers = [.. _timers];
        foreach (var (callback, state) in timers)
            callback(state);
    }

    private sealed class InertTimer : ITimer
    {
        public bool Change(TimeSpan dueTime, TimeSpan period) => true;

        public void Dispose()
        {
        }

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
