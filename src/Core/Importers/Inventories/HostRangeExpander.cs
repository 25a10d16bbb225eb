using Cavra.Actors.Hosts;
using Cavra.Actors.Runbooks.Hosts;

namespace Cavra.Actors.Importers.Inventories;

/// <summary>Expands Ansible ranges in host names, such as <c>web[01:20]</c>, <c>db-[a:f]</c> or, with a step, <c>n[0:10:2]</c>.</summary>
internal static class HostRangeExpander
{
    /// <summary>Returns the host names that a pattern expands to. A pattern without a range expands to itself.</summary>
    /// <exception cref="HostFileException">The range is invalid or expands to too many hosts.</exception>
    public static List<string> ExpandPattern(string pattern, int line)
    {
        var names = new List<string> { "" };
        var rest = pattern.AsSpan();
        while (rest.IndexOf('[') is >= 0 and var open)
        {
            var close = rest.IndexOf(']');
            if (close < open) throw CreateInvalidRangeError(pattern, line);
            var prefix = rest[..open].ToString();
            var values = ExpandRange(rest[(open + 1)..close].ToString(), pattern, line);
            if ((long)names.Count * values.Count > InventoryHost.MaxHostsPerTenant)
                throw new HostFileException(
                    line, $"'{HostSelector.SanitizeForMessage(pattern)}' expands to more than {InventoryHost.MaxHostsPerTenant} hosts.");
            names = [.. from name in names from value in values select name + prefix + value];
            rest = rest[(close + 1)..];
        }

        var suffix = rest.ToString();
        return [.. names.Select(n => n + suffix)];
    }

    private static List<string> ExpandRange(string range, string pattern, int line)
    {
        var parts = range.Split(':');
        if (parts.Length is < 2 or > 3 || !TryParseNumber(parts.ElementAtOrDefault(2) ?? "1", out var step) || step == 0)
            throw CreateInvalidRangeError(pattern, line);
        if (parts[0] is [var first] && parts[1] is [var last] && char.IsAsciiLetter(first) && char.IsAsciiLetter(last) && first <= last)
            return [.. EnumerateRange(first, last, step).Select(c => ((char)c).ToString())];
        if (!TryParseNumber(parts[0], out var from) || !TryParseNumber(parts[1], out var to) || from > to)
            throw CreateInvalidRangeError(pattern, line);
        // A leading zero, as in `01`, sets a fixed width, and the upper bound must have the same width.
        var width = parts[0].StartsWith('0') ? parts[0].Length : 0;
        if (width > 1 && parts[1].Length != width) throw CreateInvalidRangeError(pattern, line);
        return [.. EnumerateRange(from, to, step).Select(n => n.ToString("D" + width, CultureInfo.InvariantCulture))];
    }

    private static IEnumerable<int> EnumerateRange(int from, int to, int step)
    {
        // Yield one value past the limit so that the caller can detect the overflow.
        for (long n = from, count = 0; n <= to && count <= InventoryHost.MaxHostsPerTenant; n += step, count++)
            yield return (int)n;
    }

    private static bool TryParseNumber(string text, out int number) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out number);

    private static HostFileException CreateInvalidRangeError(string pattern, int line) =>
        new(line, $"The range in '{HostSelector.SanitizeForMessage(pattern)}' is invalid. Use a range such as web[01:20] or db-[a:f].");
}
