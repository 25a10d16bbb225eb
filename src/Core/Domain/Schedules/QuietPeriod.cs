namespace Cavra.Actors.Domain.Schedules;

/// <summary>
/// One period of quiet hours, given as days, a time range or both: <c>sat-sun</c>, <c>mon,wed 22:00-06:00</c>, <c>12:00-13:00</c> or
/// <c>2026-12-24..2027-01-02</c>. A range whose end is before its start ends on the next day.
/// </summary>
public sealed record QuietPeriod
{
    private const string FormatError =
        "must specify days, times or both, such as sat-sun, mon-fri 09:00-17:00, 22:00-06:00 or 2026-12-24..2027-01-02";
    private static readonly ImmutableArray<string> DayNames = ["sun", "mon", "tue", "wed", "thu", "fri", "sat"];

    private readonly ImmutableHashSet<DayOfWeek>? _weekdays;
    private readonly (DateOnly First, DateOnly Last)? _dates;
    private readonly TimeSpan _from;
    private readonly TimeSpan _to;

    private QuietPeriod(ImmutableHashSet<DayOfWeek>? weekdays, (DateOnly First, DateOnly Last)? dates, TimeSpan from, TimeSpan to) =>
        (_weekdays, _dates, _from, _to) = (weekdays, dates, from, to);

    /// <summary>Parses a quiet period. If it is invalid, returns null and sets <paramref name="error"/>.</summary>
    public static QuietPeriod? Parse(string text, out string error)
    {
        error = $"'{TruncateForDisplay(text)}' {FormatError}";
        var parts = text.ToLowerInvariant().Split(' ', StringSplitOptions.RemoveEmptyEntries);
        if (parts.Length is 0 or > 2) return null;
        var times = ParseTimeRange(parts[^1]);
        if (parts.Length == 2 && times is null) return null;
        var (from, to) = times ?? (TimeSpan.Zero, TimeSpan.FromDays(1));
        if (times is not null && parts.Length == 1) return new(null, null, from, to);
        var weekdays = ParseWeekdays(parts[0]);
        if (weekdays is not null) return new(weekdays, null, from, to);
        if (ParseDateRange(parts[0]) is not { } dates)
            return null;
        if (dates.First <= dates.Last) return new(null, dates, from, to);
        error = $"'{TruncateForDisplay(text)}' ends before it starts";
        return null;
    }

    /// <summary>Returns the local start and end of the period that starts on the given day, or null if none does.</summary>
    internal (DateTime Start, DateTime End)? GetRangeForDay(DateOnly day)
    {
        if (_weekdays?.Contains(day.DayOfWeek) == false || (_dates is { } dates && (day < dates.First || day > dates.Last)))
            return null;
        var midnight = day.ToDateTime(TimeOnly.MinValue);
        return (midnight + _from, midnight + (_to > _from ? _to : _to + TimeSpan.FromDays(1)));
    }

    private static (TimeSpan From, TimeSpan To)? ParseTimeRange(string text) =>
        text.Split('-') is [var from, var to] && ParseTime(from) is { } first && ParseTime(to) is { } last && first != last
            && first < TimeSpan.FromDays(1)
            ? (first, last)
            : null;

    private static TimeSpan? ParseTime(string text) =>
        text == "24:00" ? TimeSpan.FromDays(1)
            : TimeOnly.TryParseExact(text, ["HH:mm", "H:mm"], CultureInfo.InvariantCulture, DateTimeStyles.None, out var time) ? time.ToTimeSpan()
            : null;

    private static ImmutableHashSet<DayOfWeek>? ParseWeekdays(string text)
    {
        var days = ImmutableHashSet.CreateBuilder<DayOfWeek>();
        foreach (var part in text.Split(','))
        {
            var bounds = part.Split('-').Select(d => DayNames.IndexOf(d)).ToArray();
            if (bounds.Length > 2 || bounds.Contains(-1)) return null;
            for (var day = bounds[0]; ; day = (day + 1) % DayNames.Length)
            {
                days.Add((DayOfWeek)day);
                if (day == bounds[^1]) break;
            }
        }

        return days.ToImmutable();
    }

    private static (DateOnly First, DateOnly Last)? ParseDateRange(string text)
    {
        var bounds = text.Split("..").Select(ParseDate).ToArray();
        return bounds.Length <= 2 && bounds[0] is { } first && bounds[^1] is { } last ? (first, last) : null;
    }

    private static DateOnly? ParseDate(string text) =>
        DateOnly.TryParseExact(text, "yyyy-MM-dd", CultureInfo.InvariantCulture, DateTimeStyles.None, out var date) ? date : null;

    private static string TruncateForDisplay(string text) => text.Length <= 60 ? text : text[..60] + "...";
}
