using Cavra.Actors.Operations;
using Cavra.Actors.Schedules;

namespace Cavra.Actors.Domain.Schedules;

/// <summary>Decides how a schedule continues after the clock was set back, and whether it is overdue.</summary>
public static class ScheduleClockRules
{
    /// <summary>The clocks of two servers can differ by this much without any effect on a schedule.</summary>
    public static readonly TimeSpan MaxSkew = TimeSpan.FromMinutes(1);

    /// <summary>Returns the schedule continued from now if it has processed times that are still to come, or null.</summary>
    public static StoredSchedule? Rewind(StoredSchedule stored, DateTimeOffset now)
    {
        if (stored.ProcessedThrough - now <= MaxSkew)
            return null;
        var isLarge = ClockCorrection.IsFarAhead(stored.ProcessedThrough, now);
        return stored with
        {
            ProcessedThrough = now,
            StartingOccurrence = null,
            RepeatThrough = isLarge ? stored.ProcessedThrough : stored.RepeatThrough,
        };
    }

    /// <summary>
    /// Returns whether an occurrence starts although it ran before a large correction. One that is reached by a jump does not: the clock may
    /// have been behind for a moment, and the earlier run only minutes ago.
    /// </summary>
    public static bool CanRepeat(StoredSchedule stored, ScheduleEvaluation evaluation, TimeSpan lateness) =>
        evaluation.Due <= stored.RepeatThrough && lateness <= MaxSkew
        && evaluation.Skipped.All(skipped => skipped.Reason == ScheduleSkipReasons.QuietHours);

    /// <summary>
    /// Returns for how long an active schedule has failed to process an occurrence, or how far it is ahead of the clock. Returns zero if it is
    /// on time.
    /// </summary>
    public static TimeSpan GetDelay(StoredSchedule stored, DateTimeOffset now)
    {
        if (stored.Schedule.Paused is not null || ScheduleCalculator.ForSchedule(stored.Tenant, stored.Schedule) is not { } times)
            return TimeSpan.Zero;
        if (stored.ProcessedThrough - now > MaxSkew)
            return stored.ProcessedThrough - now;
        // A late run waits for the end of quiet hours.
        if ((stored.StartingOccurrence ?? times.GetNextOccurrence(stored.ProcessedThrough)) is not { } next || times.IsInQuietHours(now))
            return TimeSpan.Zero;
        var delay = now - times.GetStartTime(next);
        return delay > ScheduleRules.OnTimeTolerance ? delay : TimeSpan.Zero;
    }
}
