using Cavra.Actors.Testing;

namespace Cavra.Actors.Application.Tests.Clock;

/// <summary>A time provider whose wall clock can be changed independently of its monotonic time.</summary>
internal sealed class AdjustableWallClock : TimeProvider
{
    public ManualTimeProvider Monotonic { get; } = new();

    public TimeSpan Offset { get; set; }

    public override long TimestampFrequency => Monotonic.TimestampFrequency;

    public override DateTimeOffset GetUtcNow() => Monotonic.GetUtcNow() + Offset;

    public override long GetTimestamp() => Monotonic.GetTimestamp();

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        Monotonic.CreateTimer(callback, state, dueTime, period);
}
