using Cavra.Actors.Hosts;
using Cavra.Actors.Runbooks.Hosts;

namespace Cavra.Actors.Importers.Inventories;

/// <summary>Expands Ansible ranges in host names, such as <c>web[01:20]</c>, <c>db-[a:f]</c> or, with a step, <c>n[0:10:2]</c>.</summary>
internal static class HostRange
{
    /// <summary>Returns the host names that a pattern expands to. A pattern without a range expands to itself.</summary>
    /// <exception cref="HostFileException">The range is invalid or expands to too many hosts.</exception>
    public static List<string> Expand(string pattern, int line)
    {
        var names = new List<string> { "" };
        var rest = pattern.AsSpan();
        while (rest.IndexOf('[') is >= 0 and var open)
        {
            var close = rest.IndexOf(']');
            if (close < open) throw Wrong(pattern, line);
            var before = rest[..open].ToString();
            var values = Values(rest[(open + 1)..close].ToString(), pattern, line);
            if ((long)names.Count * values.Count > InventoryHost.MaxHosts)
                throw new HostFileException(line, $"'{HostSelector.Shown(pattern)}' expands to more than {InventoryHost.MaxHosts} hosts.");
            names = [.. from name in names from value in values select name + before + value];
            rest = rest[(close + 1)..];
        }

        var end = rest.ToString();
        return [.. names.Select(n => n + end)];
    }

    private static List<string> Values(string range, string pattern, int line)
    {
        var parts = range.Split(':');
        if (parts.Length is < 2 or > 3 || !TryNumber(parts.ElementAtOrDefault(2) ?? "1", out var step) || step == 0) throw Wrong(pattern, line);
        if (parts[0] is [var first] && parts[1] is [var last] && char.IsAsciiLetter(first) && char.IsAsciiLetter(last) && first <= last)
            return [.. Steps(first, last, step).Select(c => ((char)c).ToString())];
        if (!TryNumber(parts[0], out var from) || !TryNumber(parts[1], out var to) || from > to) throw Wrong(pattern, line);
        // A leading zero, as in `01`, sets a fixed width, and the upper bound must have the same width.
        var width = parts[0].StartsWith('0') ? parts[0].Length : 0;
        if (width > 1 && parts[1].Length != width) throw Wrong(pattern, line);
        return [.. Steps(from, to, step).Select(n => n.ToString("D" + width, CultureInfo.InvariantCulture))];
    }

    private static IEnumerable<int> Steps(int from, int to, int step)
    {
        // Yield one value past the limit so that the caller can detect the overflow.
        for (long n = from, count = 0; n <= to && count <= InventoryHost.MaxHosts; n += step, count++)
            yield return (int)n;
    }

    private static bool TryNumber(string text, out int number) => int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out number);

    private static HostFileException Wrong(string pattern, int line) =>
        new(line, $"The range in '{HostSelector.Shown(pattern)}' is invalid. Use a range such as web[01:20] or db-[a:f].");
}
