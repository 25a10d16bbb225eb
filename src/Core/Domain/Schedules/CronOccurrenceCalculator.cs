using System.Text.RegularExpressions;
using Cavra.Actors.Schedules;
using Cronos;

namespace Cavra.Actors.Domain.Schedules;

/// <summary>
/// Computes the occurrences of a cron expression with crontab semantics: if both the day of month and the day of week are restricted, a day
/// that matches either field is an occurrence. A field that starts with <c>*</c> counts as unrestricted.
/// </summary>
internal sealed partial class CronOccurrenceCalculator
{
    private const int DayOfMonthIndex = 2;
    private static readonly string[] FieldNames = ["minute", "hour", "day of month", "month", "day of week"];

    private readonly CronExpression _primary;
    private readonly CronExpression? _alternate;

    private CronOccurrenceCalculator(CronExpression primary, CronExpression? alternate) => (_primary, _alternate) = (primary, alternate);

    /// <summary>Returns whether the expression restricts both the day of month and the day of week, which makes it ambiguous.</summary>
    internal static bool RestrictsBothDayFields(string? expression) =>
        expression is not null && SplitFields(expression) is { Length: 5 or 6 } fields && IsRestricted(fields[^(5 - DayOfMonthIndex)])
            && IsRestricted(fields[^1]);

    /// <summary>Parses a cron expression. If it is invalid, returns null and sets <paramref name="error"/>.</summary>
    /// <param name="days">Whether a day must match both day fields or either one.</param>
    internal static CronOccurrenceCalculator? Parse(string expression, CronDays days, out string error)
    {
        var fields = SplitFields(expression);
        error = fields.Length == 1 && expression.Trim().StartsWith('@')
            ? $"'{TruncateForDisplay(expression)}' is not a supported cron macro: use @hourly, @daily, @weekly, @monthly or @yearly"
            : "must have 5 fields (minute, hour, day of month, month, day of week), or 6 with seconds first";
        if (fields.Length == 1 && expression.Trim().StartsWith('@'))
            return ParseExpression(expression.Trim(), CronFormat.Standard) is { } macro ? new(macro, null) : null;
        if (fields.Length is not (5 or 6)) return null;
        if (FindFieldError(fields) is { } fieldError)
        {
            error = fieldError;
            return null;
        }

        if (days == CronDays.Both || !RestrictsBothDayFields(expression)) return new(ParseFields(fields)!, null);
        var (byDayOfMonth, byDayOfWeek) = (fields.ToArray(), fields.ToArray());
        (byDayOfMonth[^1], byDayOfWeek[^(5 - DayOfMonthIndex)]) = ("*", "*");
        return new(ParseFields(byDayOfMonth)!, ParseFields(byDayOfWeek)!);
    }

    /// <summary>Returns the first occurrence after the given time, or null if there is none.</summary>
    internal DateTimeOffset? GetNextOccurrence(DateTimeOffset after, TimeZoneInfo zone, bool inclusive)
    {
        var (primary, alternate) = (_primary.GetNextOccurrence(after, zone, inclusive), _alternate?.GetNextOccurrence(after, zone, inclusive));
        return (primary is null || alternate < primary ? alternate : primary)?.ToUniversalTime();
    }

    /// <summary>Validates each field separately, with wildcards in the other fields, so that the error can name the invalid field.</summary>
    private static string? FindFieldError(string[] fields)
    {
        for (var i = 0; i < fields.Length; i++)
        {
            var name = FieldNames.ElementAtOrDefault(i - (fields.Length - 5)) ?? "second";
            if (JenkinsHashRegex().IsMatch(fields[i]))
                return $"has an invalid {name} '{TruncateForDisplay(fields[i])}': Jenkins' H syntax is not supported. Use a number, "
                    + "and set 'jitter' to stagger the runs";
            var isolated = Enumerable.Repeat("*", fields.Length).ToArray();
            isolated[i] = fields[i];
            try
            {
                _ = CronExpression.Parse(string.Join(' ', isolated), GetCronFormat(isolated));
            }
            catch (CronFormatException e)
            {
                return $"has an invalid {name} '{TruncateForDisplay(fields[i])}': {e.Message}";
            }
        }

        return null;
    }

    private static CronExpression? ParseFields(string[] fields) => ParseExpression(string.Join(' ', fields), GetCronFormat(fields));

    private static CronExpression? ParseExpression(string expression, CronFormat format) =>
        CronExpression.TryParse(expression, format, out var parsed) ? parsed : null;

    private static CronFormat GetCronFormat(string[] fields) => fields.Length == 6 ? CronFormat.IncludeSeconds : CronFormat.Standard;

    private static string[] SplitFields(string expression) => expression.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);

    private static bool IsRestricted(string field) => field[0] is not ('*' or '?');

    private static string TruncateForDisplay(string text) => text.Length <= 40 ? text : text[..40] + "...";

    // Matches Jenkins' standalone H token, but not the H in names such as THU or MARCH.
    [GeneratedRegex(
        @"(^|[,\-])H($|[(/,\-])", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex JenkinsHashRegex();
}
