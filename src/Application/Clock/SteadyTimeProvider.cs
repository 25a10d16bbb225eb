namespace Cavra.Actors.Application.Clock;

/// <summary>
/// The clock that is used for deadlines (docs/adr/0010). It starts at the wall-clock time, advances with monotonic time, and slews toward
/// the wall clock at a rate of at most <see cref="MaxSlewRate"/>. A wall-clock jump therefore cannot time out a worker or expire an approval,
/// and this clock never goes backward within a process. Timestamps and timers come from the underlying provider.
/// </summary>
/// <param name="wallClock">The source of wall-clock and monotonic time.</param>
/// <param name="onClockJump">
/// Called with the size of each jump larger than <see cref="JumpThreshold"/> (positive is forward), on the thread that read the time. Must not
/// throw.
/// </param>
public sealed class SteadyTimeProvider(TimeProvider wallClock, Action<TimeSpan>? onClockJump = null) : TimeProvider
{
    /// <summary>
    /// The maximum rate at which this clock runs faster or slower than monotonic time. At 1%, a 45-second deadline is off by at most 0.45
    /// seconds.
    /// </summary>
    public const double MaxSlewRate = 0.01;

    /// <summary>
    /// A difference between elapsed wall-clock and monotonic time above this threshold counts as a clock jump. A smaller difference is
    /// drift.
    /// </summary>
    public static readonly TimeSpan JumpThreshold = TimeSpan.FromSeconds(1);

    private const double MaxDriftRate = 0.001;
    private static readonly TimeSpan SampleInterval = TimeSpan.FromMilliseconds(10);
    private readonly Lock _lock = new();
    private ClockSample _lastSample = ClockSample.CreateInitial(wallClock);
    private long _jumpCount;

    /// <summary>
    /// The wall clock. Use it for times that other systems check against their own clocks, such as those in tokens, certificates and
    /// signatures.
    /// </summary>
    public TimeProvider Wall { get; } = wallClock;

    /// <summary>How far the wall clock is ahead of this clock. Negative if the wall clock is behind.</summary>
    public TimeSpan WallClockOffset => Wall.GetUtcNow() - GetUtcNow();

    /// <summary>The number of wall-clock jumps detected.</summary>
    public long JumpCount => Interlocked.Read(ref _jumpCount);

    /// <inheritdoc/>
    public override long TimestampFrequency => Wall.TimestampFrequency;

    /// <inheritdoc/>
    public override TimeZoneInfo LocalTimeZone => Wall.LocalTimeZone;

    /// <inheritdoc/>
    public override DateTimeOffset GetUtcNow()
    {
        DateTimeOffset now;
        var detectedJump = TimeSpan.Zero;
        lock (_lock)
        {
            var stamp = Wall.GetTimestamp();
            var elapsed = Wall.GetElapsedTime(_lastSample.Timestamp, stamp);
            if (elapsed < TimeSpan.Zero) elapsed = TimeSpan.Zero;
            now = _lastSample.GetSteadyTime(elapsed);
            if (elapsed >= SampleInterval)
            {
                var wallNow = Wall.GetUtcNow();
                var jump = wallNow - _lastSample.Wall - elapsed;
                if (jump.Duration() > JumpThreshold + (elapsed * MaxDriftRate)) detectedJump = jump;
                _lastSample = new(stamp, now, wallNow);
            }
        }

        if (detectedJump != TimeSpan.Zero)
        {
            Interlocked.Increment(ref _jumpCount);
            onClockJump?.Invoke(detectedJump);
        }

        return now;
    }

    /// <inheritdoc/>
    public override long GetTimestamp() => Wall.GetTimestamp();

    /// <inheritdoc/>
    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        Wall.CreateTimer(callback, state, dueTime, period);

    /// <summary>
    /// A sample of both clocks. Times between samples are computed from the last sample, so rounding errors do not accumulate.
    /// </summary>
    private sealed record ClockSample(long Timestamp, DateTimeOffset Steady, DateTimeOffset Wall)
    {
        public static ClockSample CreateInitial(TimeProvider wall)
        {
            var now = wall.GetUtcNow();
            return new(wall.GetTimestamp(), now, now);
        }

        public DateTimeOffset GetSteadyTime(TimeSpan elapsed)
        {
            var offset = Wall - Steady;
            var maxCorrection = elapsed * MaxSlewRate;
            return Steady + elapsed + (offset > maxCorrection ? maxCorrection : offset < -maxCorrection ? -maxCorrection : offset);
        }
    }
}
