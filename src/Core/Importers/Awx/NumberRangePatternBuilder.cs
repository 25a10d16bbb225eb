namespace Cavra.Actors.Importers.Awx;

/// <summary>
/// Builds a regular expression for the numbers in a range, because inputs have no minimum or maximum setting. Numbers that are invalid in
/// JSON, such as <c>007</c>, do not match.
/// </summary>
internal static class NumberRangePatternBuilder
{
    // The largest number with 18 digits, the most that a runbook integer can always hold.
    private const long MaxMagnitude = 999_999_999_999_999_999;

    /// <summary>
    /// Returns a pattern for the numbers in an inclusive range, or null if the range is empty. A null bound leaves that end open.
    /// </summary>
    internal static string? BuildPattern(long? min, long? max, bool isInteger)
    {
        var fraction = isInteger ? "" : "(\\.[0-9]+)?";
        if (min is null && max is null) return $"-?(0|[1-9][0-9]*){fraction}";
        var (from, to) = (Math.Clamp(min ?? -MaxMagnitude, -MaxMagnitude, MaxMagnitude),
            Math.Clamp(max ?? MaxMagnitude, -MaxMagnitude, MaxMagnitude));
        if (from > to) return null;
        var parts = new List<string>();
        if (from < 0) parts.Add($"-({BuildUnsignedPattern(Math.Max(-to, 0), -from, isInteger)})");
        if (to >= 0) parts.Add(BuildUnsignedPattern(Math.Max(from, 0), to, isInteger));
        return string.Join('|', parts);
    }

    private static string BuildUnsignedPattern(long from, long to, bool isInteger)
    {
        if (isInteger) return string.Join('|', BuildSubrangePatterns(from, to));
        var last = $"{to.ToString(CultureInfo.InvariantCulture)}(\\.0+)?";
        return from == to ? last : $"({string.Join('|', BuildSubrangePatterns(from, to - 1))})(\\.[0-9]+)?|{last}";
    }

    /// <summary>
    /// Splits a range into subranges that can each be matched with one character class per digit, and returns their patterns.
    /// </summary>
    private static IEnumerable<string> BuildSubrangePatterns(long from, long to)
    {
        while (from <= to)
        {
            // Find the largest block, starting at the current number, whose trailing digits take every value.
            var (size, digits) = (1L, 0);
            while (from % (size * 10) == 0 && from + (size * 10) - 1 <= to && from > 0) (size, digits) = (size * 10, digits + 1);
            var first = from / size;
            var last = Math.Min((first / 10 * 10) + 9, ((to + 1) / size) - 1);
            var prefix = first / 10 > 0 ? (first / 10).ToString(CultureInfo.InvariantCulture) : "";
            var digit = first == last ? $"{first % 10}" : $"[{first % 10}-{last % 10}]";
            yield return prefix + digit + (digits switch { 0 => "", 1 => "[0-9]", _ => $"[0-9]{{{digits}}}" });
            from = (last + 1) * size;
        }
    }
}
