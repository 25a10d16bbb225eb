namespace Cavra.Actors.Application.Clock;

/// <summary>
/// The clock that is used for deadlines (docs/adr/0010). It starts at the wall-clock time, advances with monotonic time, and slews toward
/// the wall clock at a rate of at most <see cref="MostSlew"/>. A wall-clock jump therefore cannot time out a worker or expire an approval,
/// and this clock never goes backward within a process. Timestamps and timers come from the underlying provider.
/// </summary>
/// <param name="wall">The source of wall-clock and monotonic time.</param>
/// <param name="stepped">
/// Called with the size of each jump larger than <see cref="Step"/> (positive is forward), on the thread that read the time. Must not
/// throw.
/// </param>
public sealed class SteadyTimeProvider(TimeProvider wall, Action<TimeSpan>? stepped = null) : TimeProvider
{
    /// <summary>
    /// The maximum rate at which this clock runs faster or slower than monotonic time. At 1%, a 45-second deadline is off by at most 0.45
    /// seconds.
    /// </summary>
    public const double MostSlew = 0.01;

    /// <summary>
    /// A difference between elapsed wall-clock and monotonic time above this threshold counts as a clock jump. A smaller difference is
    /// drift.
    /// </summary>
    public static readonly TimeSpan Step = TimeSpan.FromSeconds(1);

    private const double MostDrift = 0.001;
    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(10);
    private readonly Lock _gate = new();
    private Look _last = Look.First(wall);
    private long _steps;

    /// <summary>
    /// The wall clock. Use it for times that other systems check against their own clocks, such as those in tokens, certificates and
    /// signatures.
    /// </summary>
    public TimeProvider Wall { get; } = wall;

    /// <summary>How far the wall clock is ahead of this clock. Negative if the wall clock is behind.</summary>
    public TimeSpan Behind => Wall.GetUtcNow() - GetUtcNow();

    /// <summary>The number of wall-clock jumps detected.</summary>
    public long Steps => Interlocked.Read(ref _steps);

    /// <inheritdoc/>
    public override long TimestampFrequency => Wall.TimestampFrequency;

    /// <inheritdoc/>
    public override TimeZoneInfo LocalTimeZone => Wall.LocalTimeZone;

    /// <inheritdoc/>
    public override DateTimeOffset GetUtcNow()
    {
        DateTimeOffset now;
        var step = TimeSpan.Zero;
        lock (_gate)
        {
            var stamp = Wall.GetTimestamp();
            var gone = Wall.GetElapsedTime(_last.Stamp, stamp);
            if (gone < TimeSpan.Zero) gone = TimeSpan.Zero;
            now = _last.At(gone);
            if (gone >= LookEvery)
            {
                var shown = Wall.GetUtcNow();
                var jump = shown - _last.Wall - gone;
                if (jump.Duration() > Step + (gone * MostDrift)) step = jump;
                _last = new(stamp, now, shown);
            }
        }

        if (step != TimeSpan.Zero)
        {
            Interlocked.Increment(ref _steps);
            stepped?.Invoke(step);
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
    private sealed record Look(long Stamp, DateTimeOffset Steady, DateTimeOffset Wall)
    {
        public static Look First(TimeProvider wall)
        {
            var now = wall.GetUtcNow();
            return new(wall.GetTimestamp(), now, now);
        }

        public DateTimeOffset At(TimeSpan gone)
        {
            var apart = Wall - Steady;
            var most = gone * MostSlew;
            return Steady + gone + (apart > most ? most : apart < -most ? -most : apart);
        }
    }
}
