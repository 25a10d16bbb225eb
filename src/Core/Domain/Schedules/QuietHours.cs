using Cavra.Actors.Runbooks.Model;

namespace Cavra.Actors.Domain.Schedules;

/// <summary>
/// The periods in which a schedule starts no sessions. They are evaluated in the schedule's local time, so an hour that daylight saving
/// time repeats is quiet both times.
/// </summary>
public sealed class QuietHours
{
    public const int MaxPeriods = 20;

    // Enough for years of consecutive quiet days. Longer quiet periods are treated as endless.
    private const int MaxChainedPeriods = 5000;

    private readonly ImmutableArray<QuietPeriod> _periods;
    private readonly TimeZoneInfo _zone;

    public QuietHours(ImmutableArray<QuietPeriod> periods, TimeZoneInfo zone) => (_periods, _zone) = (periods, zone);

    /// <summary>
    /// Returns the end of the quiet period that contains <paramref name="time"/>, that same time if it is not quiet, or null if no end is
    /// found.
    /// </summary>
    public DateTimeOffset? FindQuietEnd(DateTimeOffset time)
    {
        if (_periods.IsEmpty) return time;
        var start = TimeZoneInfo.ConvertTime(time, _zone).DateTime;
        var end = start;
        for (var steps = 0; steps < MaxChainedPeriods; steps++)
        {
            if (FindContainingPeriodEnd(end) is not { } next)
                return end == start ? time : IanaTimeZoneResolver.ToUtcInstant(end, _zone, time);
            end = next;
        }

        return null;
    }

    /// <summary>
    /// Returns the start of the next quiet period after the non-quiet time <paramref name="after"/>, or <paramref name="bound"/> if that is
    /// earlier.
    /// </summary>
    public DateTimeOffset FindNextQuietStart(DateTimeOffset after, DateTimeOffset bound)
    {
        if (_periods.IsEmpty) return bound;
        var (from, to) = (TimeZoneInfo.ConvertTime(after, _zone).DateTime, TimeZoneInfo.ConvertTime(bound, _zone).DateTime);
        var first = to;
        for (var day = DateOnly.FromDateTime(from); day <= DateOnly.FromDateTime(to); day = day.AddDays(1))
        {
            foreach (var period in _periods)
            {
                if (period.GetRangeForDay(day) is { } quiet && quiet.Start > from && quiet.Start < first) first = quiet.Start;
            }
        }

        var start = IanaTimeZoneResolver.ToUtcInstant(first, _zone, after);
        return start < bound ? start : bound;
    }

    // Also checks periods that started on the previous day.
    private DateTime? FindContainingPeriodEnd(DateTime local)
    {
        DateTime? end = null;
        var today = DateOnly.FromDateTime(local);
        foreach (var period in _periods)
        {
            foreach (var day in (ReadOnlySpan<DateOnly>)[today.AddDays(-1), today])
            {
                if (period.GetRangeForDay(day) is { } quiet && quiet.Start <= local && local < quiet.End && (end is null || quiet.End > end))
                    end = quiet.End;
            }
        }

        return end;
    }
}
