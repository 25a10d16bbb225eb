using DiffPlex.DiffBuilder;
using DiffPlex.DiffBuilder.Model;

namespace Cavra.Actors.Cli.Runs;

/// <summary>Formats a line-by-line diff of two texts in the style of <c>diff -u</c>, with a few lines of context.</summary>
internal static class UnifiedDiffFormatter
{
    private const int ContextLines = 2;

    /// <summary>
    /// Returns the diff with each line prefixed by <c>-</c>, <c>+</c> or a space. Returns an empty string if the texts are equal.
    /// </summary>
    internal static string FormatDiff(string before, string after)
    {
        var lines = InlineDiffBuilder.Diff(before, after, ignoreWhiteSpace: false).Lines;
        var shown = new bool[lines.Count];
        for (var n = 0; n < lines.Count; n++)
        {
            if (lines[n].Type == ChangeType.Unchanged) continue;
            shown.AsSpan(Math.Max(0, n - ContextLines), Math.Min(lines.Count, n + ContextLines + 1) - Math.Max(0, n - ContextLines)).Fill(true);
        }

        var text = new StringBuilder();
        for (var n = 0; n < lines.Count; n++)
        {
            if (shown[n]) text.Append(GetLinePrefix(lines[n].Type)).Append(lines[n].Text).Append('\n');
            else if (n > 0 && shown[n - 1] && shown.AsSpan(n).Contains(true)) text.Append("...\n");
        }

        return text.ToString();
    }

    private static char GetLinePrefix(ChangeType type) => type switch
    {
        ChangeType.Inserted => '+',
        ChangeType.Deleted => '-',
        _ => ' ',
    };
}
