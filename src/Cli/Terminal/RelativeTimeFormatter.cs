namespace Cavra.Actors.Cli.Terminal;

/// <summary>Formats times relative to now, such as <c>5m ago</c> or <c>in 2h</c>.</summary>
internal static class RelativeTimeFormatter
{
    /// <summary>Converts text from <see cref="ApiTextFormatter.ToLocalTimeText"/>. Returns any other text unchanged.</summary>
    internal static string FormatLocalTimeText(string text, DateTimeOffset now) =>
        text.Length == ApiTextFormatter.LocalTimeFormat.Length
        && DateTimeOffset.TryParseExact(text, ApiTextFormatter.LocalTimeFormat, CultureInfo.InvariantCulture, DateTimeStyles.AssumeLocal,
            out var time)
            ? Format(time, now)
            : text;

    internal static string Format(DateTimeOffset time, DateTimeOffset now) =>
        (now - time).Duration() < TimeSpan.FromSeconds(5) ? "just now"
        : time < now ? FormatDuration(now - time) + " ago"
        : "in " + FormatDuration(time - now);

    /// <summary>Formats a duration in one unit, rounded down.</summary>
    internal static string FormatDuration(TimeSpan duration) => duration switch
    {
        { TotalMinutes: < 1 } => $"{duration.Seconds}s",
        { TotalHours: < 1 } => $"{duration.Minutes}m",
        { TotalDays: < 2 } => $"{(int)duration.TotalHours}h",
        { TotalDays: < 730 } => $"{duration.Days}d",
        _ => $"{duration.Days / 365}y",
    };
}
