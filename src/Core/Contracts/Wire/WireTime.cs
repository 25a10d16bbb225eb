namespace Cavra.Actors.Wire;

/// <summary>Formats machine-readable timestamps as RFC 3339 in UTC with milliseconds, such as <c>2026-01-31T12:00:00.000Z</c>.</summary>
public static class WireTime
{
    /// <summary>The length of a formatted timestamp, in characters.</summary>
    public const int Length = 24;

    private const string Format = "yyyy-MM-dd'T'HH:mm:ss.fff'Z'";

    public static string Text(DateTimeOffset at) => at.UtcDateTime.ToString(Format, CultureInfo.InvariantCulture);

    /// <summary>Writes the timestamp to <paramref name="text"/>, which must hold at least <see cref="Length"/> characters.</summary>
    public static void Write(DateTimeOffset at, Span<char> text) => at.UtcDateTime.TryFormat(text, out _, Format, CultureInfo.InvariantCulture);
}
