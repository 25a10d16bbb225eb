namespace Cavra.Actors.Application.Clock;

/// <summary>
/// The clock that deadlines are judged by (docs/adr/0010). It starts at the wall clock's time and goes on with
/// monotonic time; what the wall clock is ahead or behind it makes good at <see cref="MostSlew"/> at most. So a step of the wall clock makes no
/// worker silent and no approval expired, and this clock never goes backwards while the process lives. Timestamps and timers are those of the wall's
/// provider.
/// </summary>
/// <param name="wall">The wall clock, and monotonic time.</param>
/// <param name="stepped">Told of each step of more than <see cref="Step"/>, with its size (forward is positive), on whichever thread asked for the
/// time; must not throw.</param>
public sealed class SteadyTimeProvider(TimeProvider wall, Action<TimeSpan>? stepped = null) : TimeProvider
{
    /// <summary>
    /// By how much this clock may run faster or slower than monotonic time: 1 %, so a deadline of 45 s is early or late by 0.45 s at most.
    /// </summary>
    public const double MostSlew = 0.01;

    /// <summary>A wall clock that moves by so much more or less than monotonic time was set; less is drift.</summary>
    public static readonly TimeSpan Step = TimeSpan.FromSeconds(1);

    private const double MostDrift = 0.001;
    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(10);
    private readonly Lock _gate = new();
    private Look _last = Look.First(wall);
    private long _steps;

    /// <summary>The wall clock: for what others judge by their own clocks (tokens, certificates, signatures).</summary>
    public TimeProvider Wall { get; } = wall;

    /// <summary>By how much the wall clock is ahead of this one; negative when it is behind.</summary>
    public TimeSpan Behind => Wall.GetUtcNow() - GetUtcNow();

    /// <summary>How many steps the wall clock made.</summary>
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

    /// <summary>A look at the wall clock: between two of them the time is a line, or two, so that rounding adds up to nothing.</summary>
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
