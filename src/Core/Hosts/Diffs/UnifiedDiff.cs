namespace Cavra.Actors.Hosts.Diffs;

/// <summary>Formats the hunks of <c>diff -u</c>, in bounded time.</summary>
public static class UnifiedDiff
{
    private const int ContextLines = 3;

    public static List<string> ListChangedLines(string before, string after) =>
        [.. Align(before, after).Where(line => line.Sign != ' ').Select(line => line.Sign + line.Entry)];

    public static string FormatHunks(string before, string after, bool hasContext)
    {
        var context = hasContext ? ContextLines : 0;
        var lines = Align(before, after).ToList();
        var isShown = new bool[lines.Count];
        foreach (var (index, _) in lines.Index().Where(line => line.Item.Sign != ' '))
            isShown.AsSpan(Math.Max(0, index - context)..Math.Min(lines.Count, index + context + 1)).Fill(true);
        var text = new StringBuilder();
        for (int start = 0, oldPosition = 0, newPosition = 0; start < lines.Count;)
        {
            var end = Array.IndexOf(isShown, !isShown[start], start) is var next and >= 0 ? next : lines.Count;
            var part = lines[start..end];
            var oldCount = part.Count(line => line.Sign != '+');
            var newCount = part.Count(line => line.Sign != '-');
            if (isShown[start])
            {
                text.Append(CultureInfo.InvariantCulture, $"@@ -{FormatRange(oldPosition, oldCount)} +{FormatRange(newPosition, newCount)} @@\n");
                foreach (var (sign, line) in part)
                    text.Append(sign).Append(line).Append(line.EndsWith('\n') ? "" : "\n\\ No newline at end of file\n");
            }

            start = end;
            oldPosition += oldCount;
            newPosition += newCount;
        }

        return text.ToString();
    }

    internal static string FormatRange(int position, int count) => FormattableString.Invariant($"{position + Math.Sign(count)},{count}");

    /// <summary>Splits the texts at lines that occur once in each, so that distant edits in a long file stay separate.</summary>
    private static IEnumerable<(char Sign, string Entry)> Align(string before, string after)
    {
        var oldLines = SplitLines(before);
        var newLines = SplitLines(after);
        var newIndexes = FindUniqueLines(newLines).ToDictionary(line => line.Item, line => line.Index, StringComparer.Ordinal);
        var oldStart = 0;
        var newStart = 0;
        foreach (var (oldIndex, line) in FindUniqueLines(oldLines))
        {
            if (oldIndex - oldStart < SequenceDiff.MaxComparedEntries / 2 || !newIndexes.TryGetValue(line, out var newIndex) || newIndex < newStart)
                continue;
            foreach (var entry in SequenceDiff.Align(oldLines[oldStart..oldIndex], newLines[newStart..newIndex]))
                yield return entry;
            oldStart = oldIndex;
            newStart = newIndex;
        }

        foreach (var entry in SequenceDiff.Align(oldLines[oldStart..], newLines[newStart..]))
            yield return entry;
    }

    private static IEnumerable<(int Index, string Item)> FindUniqueLines(string[] lines) =>
        lines.Index().GroupBy(line => line.Item, StringComparer.Ordinal).Where(group => group.Count() == 1).Select(group => group.First());

    internal static string[] SplitLines(string text)
    {
        var lines = text.Split('\n');
        return [.. lines.SkipLast(1).Select(line => line + "\n").Append(lines[^1]).Where(line => line.Length > 0)];
    }
}
