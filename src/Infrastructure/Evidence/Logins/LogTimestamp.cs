using System.Text.RegularExpressions;

namespace Cavra.Actors.Evidence.Logins;

/// <summary>The timestamp at the start of a syslog or <c>journalctl</c> line.</summary>
/// <param name="At">The time in UTC.</param>
/// <param name="HasZone">Whether the line specifies its time zone.</param>
/// <param name="Length">The number of characters before the next field.</param>
internal readonly record struct LogTimestamp(DateTimeOffset At, bool HasZone, int Length)
{
    private static readonly string[] Formats = ["yyyy-MM-dd HH:mm:ss", "yyyy MMM d HH:mm:ss"];

    // Ambiguous abbreviations (CST, IST, BST, PST) are omitted, so they require an explicit time zone.
    private static readonly Dictionary<string, int> HoursByAbbreviation = new (int Hours, string Names)[]
    {
        (0, "Z UTC GMT WET"), (1, "CET WEST WAT"), (2, "CEST EET SAST CAT"), (3, "EEST MSK EAT"), (8, "HKT AWST"), (9, "JST KST"),
        (10, "AEST"), (11, "AEDT"), (12, "NZST"), (13, "NZDT"), (-4, "EDT"), (-5, "EST"), (-6, "MDT"), (-7, "MST PDT"),
    }.SelectMany(z => z.Names.Split(' '), (z, name) => (name, z.Hours)).ToDictionary(z => z.name, z => z.Hours, StringComparer.Ordinal);

    /// <summary>Parses the timestamp at the start of a line. Returns null if there is no valid timestamp.</summary>
    /// <param name="referenceTime">A timestamp without a year is placed in the year before this time.</param>
    /// <param name="zone">The time zone for timestamps that do not specify one.</param>
    public static LogTimestamp? Parse(string line, DateTimeOffset referenceTime, TimeZoneInfo zone)
    {
        if (TimestampRegex.Match(line) is not { Success: true } match)
            return null;
        var fraction = TimeSpan.FromTicks(ParseNumber(match.Groups["fraction"].Value.PadRight(7, '0')[..7]));
        if (match.Groups["unix"] is { Success: true } unix)
            return new(DateTimeOffset.FromUnixTimeSeconds(ParseNumber(unix.Value)) + fraction, HasZone: true, match.Length);
        var zoneName = match.Groups["zone"].Value;
        var offset = ParseOffset(zoneName);
        if (offset is null && zoneName.Length > 0 && zone.HasSameRules(TimeZoneInfo.Utc)) return null;
        var hasYear = match.Groups["date"].Success || match.Groups["year"].Success;
        foreach (var date in GetCandidateDates(match, TimeZoneInfo.ConvertTime(referenceTime, zone).Year))
        {
            var text = $"{date} {match.Groups["clock"].Value}";
            if (!DateTime.TryParseExact(text, Formats, CultureInfo.InvariantCulture, DateTimeStyles.None, out var local))
                continue;
            var utcTime = new DateTimeOffset(local + fraction - (offset ?? zone.GetUtcOffset(local)), TimeSpan.Zero);
            if (hasYear || utcTime <= referenceTime) return new(utcTime, offset is not null, match.Length);
        }

        return null;
    }

    private static string[] GetCandidateDates(Match match, int currentYear)
    {
        if (match.Groups["date"] is { Success: true } date)
            return [date.Value.Replace('/', '-')];
        var day = $"{match.Groups["month"].Value} {match.Groups["day"].Value}";
        return match.Groups["year"] is { Success: true } year ? [$"{year.Value} {day}"] : [$"{currentYear} {day}", $"{currentYear - 1} {day}"];
    }

    private static TimeSpan? ParseOffset(string zone)
    {
        if (zone is not ['+' or '-', ..]) return HoursByAbbreviation.TryGetValue(zone, out var hours) ? TimeSpan.FromHours(hours) : null;
        var offset = TimeSpan.FromMinutes((ParseNumber(zone[1..3]) * 60) + (zone.Length > 3 ? ParseNumber(zone[^2..]) : 0));
        return zone[0] == '-' ? -offset : offset;
    }

    private static long ParseNumber(string digits) => long.Parse(digits, CultureInfo.InvariantCulture);

    private static BoundedRegex TimestampRegex => field ??= new(
        """
        ^(?:(?:[0-9]+\ )?<[0-9]{1,3}>)?(?:1\ )?                      # frame length, priority and version, as sent over the network
        (?<weekday>(?:Mon|Tue|Wed|Thu|Fri|Sat|Sun)\ )?
        (?:
            (?<date>[12][0-9]{3}[-/][0-9]{2}[-/][0-9]{2})[T\ ]         # RFC 3339, RFC 5424, short-iso, short-full
            (?<clock>[0-9:]{8})(?:[.,](?<fraction>[0-9]+))?
            (?:\ ?(?<zone>Z|UTC|GMT|[+-][0-9]{2}(?::?[0-9]{2})?)|(?(weekday)\ (?<zone>[A-Z]{3,5})))
          | (?:(?<year>[12][0-9]{3})\ )?(?<month>[A-Z][a-z]{2})\ +(?<day>[0-9]{1,2})\ (?:(?<year>[12][0-9]{3})\ )?   # traditional, BusyBox
            (?<clock>[0-9:]{8})(?:\.(?<fraction>[0-9]+))?(?:\ (?<year>20[0-9]{2}))?
          | (?<unix>[0-9]{10})\.(?<fraction>[0-9]+)                    # short-unix
        )[\ \t]+
        """,
        RegexOptions.CultureInvariant | RegexOptions.IgnorePatternWhitespace);
}
