namespace Cavra.Actors.Runbooks.Reading;

/// <summary>Parses and formats durations such as <c>90s</c>, <c>10m</c>, <c>1h30m</c>, <c>250ms</c> or <c>00:10:00</c>.</summary>
public static class DurationFormat
{
    private static readonly (string Unit, TimeSpan Length)[] Units =
    [
        ("ms", TimeSpan.FromMilliseconds(1)),
        ("d", TimeSpan.FromDays(1)),
        ("h", TimeSpan.FromHours(1)),
        ("m", TimeSpan.FromMinutes(1)),
        ("s", TimeSpan.FromSeconds(1)),
    ];

    /// <summary>Parses a duration. Rejects empty text, negative values, repeated or out-of-order units, and values above 366 days.</summary>
    public static bool TryParse(string? text, out TimeSpan value)
    {
        value = default;
        if (string.IsNullOrEmpty(text) || text.Length > 32)
            return false;
        return text.Contains(':', StringComparison.Ordinal) ? TryParseClockFormat(text, out value) : TryParseUnits(text, out value);
    }

    /// <summary>
    /// Formats a duration, to whole milliseconds, as the shortest text that <see cref="TryParse"/> parses back to the same value.
    /// </summary>
    public static string Format(TimeSpan value)
    {
        if (value == TimeSpan.Zero)
            return "0s";
        var text = new StringBuilder();
        AppendUnit(text, (long)value.TotalHours, "h");
        AppendUnit(text, value.Minutes, "m");
        AppendUnit(text, value.Seconds, "s");
        AppendUnit(text, value.Milliseconds, "ms");
        return text.ToString();
    }

    private static void AppendUnit(StringBuilder text, long amount, string unit)
    {
        if (amount != 0)
            text.Append(amount).Append(unit);
    }

    private static bool TryParseClockFormat(string text, out TimeSpan value) =>
        TimeSpan.TryParseExact(text, [@"hh\:mm\:ss", @"h\:mm\:ss", @"hh\:mm\:ss\.fff", @"d\.hh\:mm\:ss"], CultureInfo.InvariantCulture, out value);

    private static bool TryParseUnits(string text, out TimeSpan value)
    {
        value = TimeSpan.Zero;
        var previous = TimeSpan.MaxValue;
        var rest = text.AsSpan();
        while (!rest.IsEmpty)
        {
            var digits = 0;
            while (digits < rest.Length && char.IsAsciiDigit(rest[digits]))
                digits++;
            if (digits is 0 or > 9)
                return false;
            var amount = long.Parse(rest[..digits], CultureInfo.InvariantCulture);
            rest = rest[digits..];
            if (!TryConsumeUnit(ref rest, out var length) || length >= previous)
                return false;
            previous = length;
            if (amount > TimeSpan.FromDays(366) / length)
                return false;
            value += amount * length;
        }

        return value <= TimeSpan.FromDays(366);
    }

    private static bool TryConsumeUnit(ref ReadOnlySpan<char> rest, out TimeSpan length)
    {
        foreach (var (unit, candidate) in Units)
        {
            if (!rest.StartsWith(unit, StringComparison.Ordinal))
                continue;
            rest = rest[unit.Length..];
            length = candidate;
            return true;
        }

        length = default;
        return false;
    }
}
