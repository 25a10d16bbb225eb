using System.Text.RegularExpressions;
using Cavra.Actors.Runbooks.Model;

namespace Cavra.Actors.Importers.Awx;

/// <summary>An AWX schedule (one iCalendar RRULE with its DTSTART) converted to a cron expression with the same run times.</summary>
/// <param name="Zone">The time zone in which the expression is evaluated.</param>
/// <param name="RequiresBothDayFields">Whether a date must match both the day-of-month and the day-of-week field.</param>
internal sealed partial record RecurrenceRule(string Cron, string Zone, bool RequiresBothDayFields)
{
    private static readonly HashSet<string> SupportedParts = new(StringComparer.Ordinal)
    {
        "FREQ", "INTERVAL", "WKST", "BYMINUTE", "BYHOUR", "BYDAY", "BYMONTHDAY", "BYMONTH", "BYSETPOS",
    };

    /// <summary>Parses a rule. Returns null if no cron expression has the same run times.</summary>
    /// <param name="text">The rule as AWX stores it, with its parts separated by spaces.</param>
    /// <param name="now">The current time. A rule with a future start is rejected because its cron schedule would start too early.</param>
    /// <param name="problem">Why the rule cannot be converted. Meaningful only when the result is null.</param>
    internal static RecurrenceRule? Parse(string text, DateTimeOffset now, out string problem)
    {
        var parts = text.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        problem = "the schedule has multiple recurrence rules or exceptions";
        if (parts is not [var first, var second] || !second.StartsWith("RRULE:", StringComparison.Ordinal))
            return null;
        problem = "the schedule's start time cannot be parsed";
        if (DtStartRegex().Match(first) is not { Success: true } startMatch
            || !DateTime.TryParseExact(startMatch.Groups["at"].Value, "yyyyMMdd'T'HHmmss",
            CultureInfo.InvariantCulture, DateTimeStyles.None, out var start))
            return null;
        var zone = startMatch.Groups["zone"] is { Success: true, Value: var name } ? name : "UTC";
        if (IanaTimeZoneResolver.FindTimeZone(zone, out problem) is not { } timeZone)
        {
            problem = $"the time zone {zone} {problem}";
            return null;
        }

        problem = "the schedule starts in the future";
        if (start > TimeZoneInfo.ConvertTime(now, timeZone).DateTime) return null;
        var rule = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var part in second["RRULE:".Length..].Split(';', StringSplitOptions.RemoveEmptyEntries))
        {
            var equalsIndex = part.IndexOf('=', StringComparison.Ordinal);
            problem = part is ['C', 'O', 'U', 'N', 'T', ..] or ['U', 'N', 'T', 'I', 'L', ..] ? $"the schedule has an end condition: {part}" : part;
            if (equalsIndex < 0 || !SupportedParts.Contains(part[..equalsIndex]) || !rule.TryAdd(part[..equalsIndex], part[(equalsIndex + 1)..]))
                return null;
        }

        problem = second["RRULE:".Length..];
        return RRuleCronConverter.FromRule(rule, start) is { } fields ? new(fields.Expression, zone, fields.RequiresBothDayFields) : null;
    }

    [GeneratedRegex(
        @"\ADTSTART(;TZID=(?<zone>[A-Za-z0-9_/+-]+):(?<at>\d{8}T\d{6})|:(?<at>\d{8}T\d{6})Z)\z", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex DtStartRegex();
}
