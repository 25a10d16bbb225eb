namespace Cavra.Actors.Simulation.Silos;

/// <summary>Creates timers that do not capture the caller's execution context.</summary>
internal static class NonCapturingTimerFactory
{
    /// <summary>Creates a timer that is not yet started.</summary>
    internal static ITimer CreateStoppedTimer(TimeProvider time, TimerCallback callback, object? state)
    {
        if (ExecutionContext.IsFlowSuppressed())
            return time.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        using (ExecutionContext.SuppressFlow())
            return time.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }
}
