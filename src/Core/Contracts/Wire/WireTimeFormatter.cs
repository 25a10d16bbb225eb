namespace Cavra.Actors.Wire;

/// <summary>Formats machine-readable timestamps as RFC 3339 in UTC with milliseconds, such as <c>2026-01-31T12:00:00.000Z</c>.</summary>
public static class WireTimeFormatter
{
    /// <summary>The length of a formatted timestamp, in characters.</summary>
    public const int Length = 24;

    private const string TimestampFormat = "yyyy-MM-dd'T'HH:mm:ss.fff'Z'";

    public static string FormatTimestamp(DateTimeOffset time) => time.UtcDateTime.ToString(TimestampFormat, CultureInfo.InvariantCulture);

    /// <summary>Writes the timestamp to <paramref name="destination"/>, which must hold at least <see cref="Length"/> characters.</summary>
    public static void WriteTimestamp(DateTimeOffset time, Span<char> destination) =>
        time.UtcDateTime.TryFormat(destination, out _, TimestampFormat, CultureInfo.InvariantCulture);
}
