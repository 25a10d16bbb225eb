using Cavra.Actors.Runbooks.Model;

namespace Cavra.Actors.Domain.Schedules;

/// <summary>
/// When a schedule starts nothing. Judged by the clocks of its time zone: an instant is quiet when they show a quiet time, also when they show
/// it twice.
/// </summary>
public sealed class QuietHours
{
    /// <summary>Most periods of a schedule.</summary>
    public const int MaxPeriods = 20;

    // Years of whole days; periods that cover more never end.
    private const int MostSteps = 5000;

    private readonly ImmutableArray<QuietPeriod> _periods;
    private readonly TimeZoneInfo _zone;

    /// <summary>The quiet hours that the periods make together.</summary>
    public QuietHours(ImmutableArray<QuietPeriod> periods, TimeZoneInfo zone) => (_periods, _zone) = (periods, zone);

    /// <summary>When the quiet that covers an instant ends: the instant itself when it is not quiet, null when that cannot be foreseen.</summary>
    public DateTimeOffset? EndFrom(DateTimeOffset at)
    {
        if (_periods.IsEmpty) return at;
        var start = TimeZoneInfo.ConvertTime(at, _zone).DateTime;
        var end = start;
        for (var steps = 0; steps < MostSteps; steps++)
        {
            if (EndOf(end) is not { } next) return end == start ? at : ZoneTime.InstantOf(end, _zone, at);
            end = next;
        }

        return null;
    }

    /// <summary>The first instant after one that is not quiet at which quiet begins, up to a bound; the bound when there is none.</summary>
    public DateTimeOffset NextStart(DateTimeOffset at, DateTimeOffset bound)
    {
        if (_periods.IsEmpty) return bound;
        var (from, to) = (TimeZoneInfo.ConvertTime(at, _zone).DateTime, TimeZoneInfo.ConvertTime(bound, _zone).DateTime);
        var first = to;
        for (var day = DateOnly.FromDateTime(from); day <= DateOnly.FromDateTime(to); day = day.AddDays(1))
        {
            foreach (var period in _periods)
            {
                if (period.On(day) is { } quiet && quiet.Start > from && quiet.Start < first) first = quiet.Start;
            }
        }

        var start = ZoneTime.InstantOf(first, _zone, at);
        return start < bound ? start : bound;
    }

    // Also of a period that began the evening before.
    private DateTime? EndOf(DateTime local)
    {
        DateTime? end = null;
        var today = DateOnly.FromDateTime(local);
        foreach (var period in _periods)
        {
            foreach (var day in (ReadOnlySpan<DateOnly>)[today.AddDays(-1), today])
            {
                if (period.On(day) is { } quiet && quiet.Start <= local && local < quiet.End && (end is null || quiet.End > end)) end = quiet.End;
            }
        }

        return end;
    }
}
