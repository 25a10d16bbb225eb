using DiffPlex.DiffBuilder;
using DiffPlex.DiffBuilder.Model;

namespace Cavra.Actors.Cli.Runs;

/// <summary>Formats a line-by-line diff of two texts in the style of <c>diff -u</c>, with a few lines of context.</summary>
internal static class UnifiedDiff
{
    private const int Around = 2;

    /// <summary>
    /// Returns the diff with each line prefixed by <c>-</c>, <c>+</c> or a space. Returns an empty string if the texts are equal.
    /// </summary>
    internal static string Of(string before, string after)
    {
        var lines = InlineDiffBuilder.Diff(before, after, ignoreWhiteSpace: false).Lines;
        var shown = new bool[lines.Count];
        for (var n = 0; n < lines.Count; n++)
        {
            if (lines[n].Type == ChangeType.Unchanged) continue;
            shown.AsSpan(Math.Max(0, n - Around), Math.Min(lines.Count, n + Around + 1) - Math.Max(0, n - Around)).Fill(true);
        }

        var text = new StringBuilder();
        for (var n = 0; n < lines.Count; n++)
        {
            if (shown[n]) text.Append(Mark(lines[n].Type)).Append(lines[n].Text).Append('\n');
            else if (n > 0 && shown[n - 1] && shown.AsSpan(n).Contains(true)) text.Append("...\n");
        }

        return text.ToString();
    }

    private static char Mark(ChangeType type) => type switch
    {
        ChangeType.Inserted => '+',
        ChangeType.Deleted => '-',
        _ => ' ',
    };
}
