using Spectre.Console.Rendering;

namespace Cavra.Actors.Cli.Terminal;

/// <summary>Wraps a line to the terminal width, breaking between words where possible.</summary>
internal static class WrappedLine
{
    internal static IEnumerable<string> Of(string line, int width)
    {
        while (Cells(line) > width)
        {
            var end = Fitting(line, width);
            var blank = line.LastIndexOf(' ', end);
            var cut = blank > 0 ? blank : end;
            yield return line[..cut];
            line = line[cut..].TrimStart(' ');
        }
        yield return line;
    }

    /// <summary>Returns the number of terminal columns that the text occupies. Wide characters occupy two.</summary>
    internal static int Cells(string text) => new Segment(text).CellCount();

    /// <summary>
    /// Returns the length of the longest prefix within the width. The prefix has at least one character and never splits a surrogate pair.
    /// </summary>
    private static int Fitting(string line, int width)
    {
        var (end, cells) = (0, 0);
        foreach (var rune in line.EnumerateRunes())
        {
            cells += Cells(rune.ToString());
            if (cells > width && end > 0) break;
            end += rune.Utf16SequenceLength;
        }
        return end;
    }
}
