using System.Text.RegularExpressions;
using Cavra.Actors.Schedules;
using Cronos;

namespace Cavra.Actors.Domain.Schedules;

/// <summary>
/// Computes the occurrences of a cron expression with crontab semantics: if both the day of month and the day of week are restricted, a day
/// that matches either field is an occurrence. A field that starts with <c>*</c> counts as unrestricted.
/// </summary>
internal sealed partial class CronDates
{
    private const int DayOfMonth = 2;
    private static readonly string[] Names = ["minute", "hour", "day of month", "month", "day of week"];

    private readonly CronExpression _line;
    private readonly CronExpression? _other;

    private CronDates(CronExpression line, CronExpression? other) => (_line, _other) = (line, other);

    /// <summary>Returns whether the expression restricts both the day of month and the day of week, which makes it ambiguous.</summary>
    internal static bool HasBothDays(string? line) =>
        line is not null && FieldsOf(line) is { Length: 5 or 6 } fields && IsRestricted(fields[^(5 - DayOfMonth)]) && IsRestricted(fields[^1]);

    /// <summary>Parses a cron expression. If it is invalid, returns null and sets <paramref name="problem"/>.</summary>
    /// <param name="days">Whether a day must match both day fields or either one.</param>
    internal static CronDates? Parse(string line, CronDays days, out string problem)
    {
        var fields = FieldsOf(line);
        problem = fields.Length == 1 && line.Trim().StartsWith('@')
            ? $"'{Shown(line)}' is not a supported cron macro: use @hourly, @daily, @weekly, @monthly or @yearly"
            : "must have 5 fields (minute, hour, day of month, month, day of week), or 6 with seconds first";
        if (fields.Length == 1 && line.Trim().StartsWith('@')) return Read(line.Trim(), CronFormat.Standard) is { } named ? new(named, null) : null;
        if (fields.Length is not (5 or 6)) return null;
        if (WrongField(fields) is { } wrong)
        {
            problem = wrong;
            return null;
        }

        if (days == CronDays.Both || !HasBothDays(line)) return new(Read(fields)!, null);
        var (month, week) = (fields.ToArray(), fields.ToArray());
        (month[^1], week[^(5 - DayOfMonth)]) = ("*", "*");
        return new(Read(month)!, Read(week)!);
    }

    /// <summary>Returns the first occurrence after the given time, or null if there is none.</summary>
    internal DateTimeOffset? Next(DateTimeOffset after, TimeZoneInfo zone, bool inclusive)
    {
        var (one, other) = (_line.GetNextOccurrence(after, zone, inclusive), _other?.GetNextOccurrence(after, zone, inclusive));
        return (one is null || other < one ? other : one)?.ToUniversalTime();
    }

    /// <summary>Validates each field separately, with wildcards in the other fields, so that the error can name the invalid field.</summary>
    private static string? WrongField(string[] fields)
    {
        for (var i = 0; i < fields.Length; i++)
        {
            var name = Names.ElementAtOrDefault(i - (fields.Length - 5)) ?? "second";
            if (Jenkins().IsMatch(fields[i]))
                return $"has an invalid {name} '{Shown(fields[i])}': Jenkins' H syntax is not supported. Use a number, "
                    + "and set 'jitter' to stagger the runs";
            var alone = Enumerable.Repeat("*", fields.Length).ToArray();
            alone[i] = fields[i];
            try
            {
                _ = CronExpression.Parse(string.Join(' ', alone), FormatOf(alone));
            }
            catch (CronFormatException e)
            {
                return $"has an invalid {name} '{Shown(fields[i])}': {e.Message}";
            }
        }

        return null;
    }

    private static CronExpression? Read(string[] fields) => Read(string.Join(' ', fields), FormatOf(fields));

    private static CronExpression? Read(string line, CronFormat format) => CronExpression.TryParse(line, format, out var read) ? read : null;

    private static CronFormat FormatOf(string[] fields) => fields.Length == 6 ? CronFormat.IncludeSeconds : CronFormat.Standard;

    private static string[] FieldsOf(string line) => line.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);

    private static bool IsRestricted(string field) => field[0] is not ('*' or '?');

    private static string Shown(string text) => text.Length <= 40 ? text : text[..40] + "...";

    // Matches Jenkins' standalone H token, but not the H in names such as THU or MARCH.
    [GeneratedRegex(@"(^|[,\-])H($|[(/,\-])", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture, 1000)]
    private static partial Regex Jenkins();
}
