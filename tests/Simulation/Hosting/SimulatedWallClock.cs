namespace Cavra.Actors.Simulation;

/// <summary>
/// The server's simulated wall clock. It can be stepped forward and back without affecting monotonic time, timestamps or timers.
/// </summary>
internal sealed class SimulatedWallClock(SimulationContext run) : TimeProvider
{
    private const double MinStepSeconds = 0.05;
    private const double MaxStepSeconds = 3600;
    private TimeSpan _offset;
    private DateTimeOffset _starvedUntil;

    public override long TimestampFrequency => run.Time.TimestampFrequency;

    public override TimeZoneInfo LocalTimeZone => TimeZoneInfo.Utc;

    public override DateTimeOffset GetUtcNow() => run.Time.GetUtcNow() + _offset;

    public override long GetTimestamp() => run.Time.GetTimestamp();

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        new StarvableTimer(this, run.Time, callback, state, dueTime, period);

    /// <summary>The time until timers can fire again. Zero or negative if they are not starved.</summary>
    public TimeSpan RemainingStarvation => _starvedUntil - run.Time.GetUtcNow();

    /// <summary>Prevents all timers from firing for the given duration.</summary>
    public void StarveTimers(TimeSpan duration)
    {
        _starvedUntil = run.Time.GetUtcNow() + duration;
        run.AddTimelineEntry("clock", $"no timer fires for {duration.TotalSeconds:0.0} s");
    }

    /// <summary>
    /// Steps the clock by a random, log-uniform amount. If the clock is already wrong, corrects it instead one time in three. Returns how
    /// far the clock moved forward.
    /// </summary>
    public TimeSpan StepRandomly()
    {
        var random = run.GetRandom("clock");
        if (_offset != TimeSpan.Zero && random.NextBool(1.0 / 3)) return ResetOffset();
        var seconds = MinStepSeconds * Math.Pow(MaxStepSeconds / MinStepSeconds, random.NextSeconds(0, 1).TotalSeconds) * run.Scope.Stretch;
        return SetOffset(_offset + TimeSpan.FromMilliseconds(Math.Round(seconds * (random.NextBool(0.5) ? 1000 : -1000))));
    }

    /// <summary>Corrects the clock, as the machine's time service does before the server starts (docs/adr/0010).</summary>
    public TimeSpan ResetOffset() => SetOffset(TimeSpan.Zero);

    private TimeSpan SetOffset(TimeSpan offset)
    {
        var step = offset - _offset;
        if (step == TimeSpan.Zero) return step;
        _offset = offset;
        run.GroundTruth.ClockWrongSince ??= run.Time.GetUtcNow();
        run.AddTimelineEntry("clock", $"set by {step.TotalSeconds:0.000} s");
        return step;
    }
}
