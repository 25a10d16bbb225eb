namespace Cavra.Actors.Wire;

/// <summary>Times as text for programs: RFC 3339, UTC, milliseconds, e.g. <c>2026-01-31T12:00:00.000Z</c>.</summary>
public static class WireTime
{
    /// <summary>Characters of a time.</summary>
    public const int Length = 24;

    private const string Format = "yyyy-MM-dd'T'HH:mm:ss.fff'Z'";

    /// <summary>The time as text.</summary>
    public static string Text(DateTimeOffset at) => at.UtcDateTime.ToString(Format, CultureInfo.InvariantCulture);

    /// <summary>Writes the time into <paramref name="text"/>, which has room for <see cref="Length"/> characters.</summary>
    public static void Write(DateTimeOffset at, Span<char> text) => at.UtcDateTime.TryFormat(text, out _, Format, CultureInfo.InvariantCulture);
}
