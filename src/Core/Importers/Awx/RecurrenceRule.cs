using System.Text.RegularExpressions;
using Cavra.Actors.Runbooks.Model;

namespace Cavra.Actors.Importers.Awx;

/// <summary>An AWX schedule (one iCalendar RRULE with its DTSTART) converted to a cron expression with the same run times.</summary>
/// <param name="Zone">The time zone in which the expression is evaluated.</param>
/// <param name="IsBoth">Whether a date must match both the day-of-month and the day-of-week field.</param>
internal sealed partial record RecurrenceRule(string Cron, string Zone, bool IsBoth)
{
    private static readonly HashSet<string> Known = new(StringComparer.Ordinal)
    {
        "FREQ", "INTERVAL", "WKST", "BYMINUTE", "BYHOUR", "BYDAY", "BYMONTHDAY", "BYMONTH", "BYSETPOS",
    };

    /// <summary>Parses a rule. Returns null if no cron expression has the same run times.</summary>
    /// <param name="text">The rule as AWX stores it, with its parts separated by spaces.</param>
    /// <param name="now">The current time. A rule with a future start is rejected because its cron schedule would start too early.</param>
    /// <param name="problem">Why the rule cannot be converted. Meaningful only when the result is null.</param>
    internal static RecurrenceRule? Read(string text, DateTimeOffset now, out string problem)
    {
        var parts = text.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        problem = "the schedule has multiple recurrence rules or exceptions";
        if (parts is not [var first, var second] || !second.StartsWith("RRULE:", StringComparison.Ordinal)) return null;
        problem = "the schedule's start time cannot be parsed";
        if (Start().Match(first) is not { Success: true } begin || !DateTime.TryParseExact(begin.Groups["at"].Value, "yyyyMMdd'T'HHmmss",
            CultureInfo.InvariantCulture, DateTimeStyles.None, out var start)) return null;
        var zone = begin.Groups["zone"] is { Success: true, Value: var name } ? name : "UTC";
        if (ZoneTime.Find(zone, out problem) is not { } clocks)
        {
            problem = $"the time zone {zone} {problem}";
            return null;
        }

        problem = "the schedule starts in the future";
        if (start > TimeZoneInfo.ConvertTime(now, clocks).DateTime) return null;
        var rule = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var part in second["RRULE:".Length..].Split(';', StringSplitOptions.RemoveEmptyEntries))
        {
            var sign = part.IndexOf('=', StringComparison.Ordinal);
            problem = part is ['C', 'O', 'U', 'N', 'T', ..] or ['U', 'N', 'T', 'I', 'L', ..] ? $"the schedule has an end condition: {part}" : part;
            if (sign < 0 || !Known.Contains(part[..sign]) || !rule.TryAdd(part[..sign], part[(sign + 1)..])) return null;
        }

        problem = second["RRULE:".Length..];
        return CronFields.Of(rule, start) is { } fields ? new(fields.Line, zone, fields.IsBoth) : null;
    }

    [GeneratedRegex(@"\ADTSTART(;TZID=(?<zone>[A-Za-z0-9_/+-]+):(?<at>\d{8}T\d{6})|:(?<at>\d{8}T\d{6})Z)\z", RegexOptions.ExplicitCapture, 1000)]
    private static partial Regex Start();
}
