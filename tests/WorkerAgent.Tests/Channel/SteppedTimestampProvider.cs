namespace Cavra.Actors.WorkerAgent.Tests.Channel;

/// <summary>A clock whose timestamp advances only when the test advances it. Timers still run in real time.</summary>
internal sealed class SteppedTimestampProvider : TimeProvider
{
    private long _now = 1;

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => Interlocked.Read(ref _now);

    internal void Advance(TimeSpan duration) => Interlocked.Add(ref _now, duration.Ticks);
}
