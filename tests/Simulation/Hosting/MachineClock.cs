namespace Cavra.Actors.Simulation;

/// <summary>
/// The server's simulated wall clock. It can be stepped forward and back without affecting monotonic time, timestamps or timers.
/// </summary>
internal sealed class MachineClock(RunContext run) : TimeProvider
{
    private const double LeastSeconds = 0.05;
    private const double MostSeconds = 3600;
    private TimeSpan _offset;
    private DateTimeOffset _starvedUntil;

    public override long TimestampFrequency => run.Time.TimestampFrequency;

    public override TimeZoneInfo LocalTimeZone => TimeZoneInfo.Utc;

    public override DateTimeOffset GetUtcNow() => run.Time.GetUtcNow() + _offset;

    public override long GetTimestamp() => run.Time.GetTimestamp();

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        new LateTimer(this, run.Time, callback, state, dueTime, period);

    /// <summary>The time until timers can fire again. Zero or negative if they are not starved.</summary>
    public TimeSpan Starved => _starvedUntil - run.Time.GetUtcNow();

    /// <summary>Prevents all timers from firing for the given duration.</summary>
    public void Starve(TimeSpan span)
    {
        _starvedUntil = run.Time.GetUtcNow() + span;
        run.Note("clock", $"no timer fires for {span.TotalSeconds:0.0} s");
    }

    /// <summary>
    /// Steps the clock by a random, log-uniform amount. If the clock is already wrong, corrects it instead one time in three. Returns how
    /// far the clock moved forward.
    /// </summary>
    public TimeSpan Step()
    {
        var dice = run.DiceOf("clock");
        if (_offset != TimeSpan.Zero && dice.Chance(1.0 / 3)) return PutRight();
        var seconds = LeastSeconds * Math.Pow(MostSeconds / LeastSeconds, dice.Seconds(0, 1).TotalSeconds) * run.Scope.Stretch;
        return Set(_offset + TimeSpan.FromMilliseconds(Math.Round(seconds * (dice.Chance(0.5) ? 1000 : -1000))));
    }

    /// <summary>Corrects the clock, as the machine's time service does before the server starts (docs/adr/0010).</summary>
    public TimeSpan PutRight() => Set(TimeSpan.Zero);

    private TimeSpan Set(TimeSpan offset)
    {
        var step = offset - _offset;
        if (step == TimeSpan.Zero) return step;
        _offset = offset;
        run.Sight.ClockWrongSince ??= run.Time.GetUtcNow();
        run.Note("clock", $"set by {step.TotalSeconds:0.000} s");
        return step;
    }
}
