using Spectre.Console.Rendering;

namespace Cavra.Actors.Cli.Terminal;

/// <summary>Wraps a line to the terminal width, breaking between words where possible.</summary>
internal static class TerminalLineWrapper
{
    internal static IEnumerable<string> WrapLine(string line, int width)
    {
        while (GetDisplayWidth(line) > width)
        {
            var end = MeasurePrefixWithinWidth(line, width);
            var spaceIndex = line.LastIndexOf(' ', end);
            var breakIndex = spaceIndex > 0 ? spaceIndex : end;
            yield return line[..breakIndex];
            line = line[breakIndex..].TrimStart(' ');
        }
        yield return line;
    }

    /// <summary>Cuts a line that is too wide, and marks the cut with an ellipsis.</summary>
    internal static string Truncate(string line, int width) =>
        GetDisplayWidth(line) <= width ? line : line[..MeasurePrefixWithinWidth(line, width - 1)].TrimEnd(' ') + "…";

    /// <summary>Returns the number of terminal columns that the text occupies. Wide characters occupy two.</summary>
    internal static int GetDisplayWidth(string text) =>
        text.AsSpan().ContainsAnyExceptInRange(' ', '~') ? new Segment(text).CellCount() : text.Length;

    /// <summary>
    /// Returns the length of the longest prefix within the width. The prefix has at least one character and never splits a surrogate pair.
    /// </summary>
    private static int MeasurePrefixWithinWidth(string line, int width)
    {
        var (end, cells) = (0, 0);
        foreach (var rune in line.EnumerateRunes())
        {
            cells += GetDisplayWidth(rune.ToString());
            if (cells > width && end > 0) break;
            end += rune.Utf16SequenceLength;
        }
        return end;
    }
}
