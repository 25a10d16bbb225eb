namespace Cavra.Actors.Hosts.Diffs;

/// <summary>Compares two sequences of lines or items for a preview or a conflict. Approvals depend on its exact result.</summary>
public static class SequenceDiff
{
    /// <summary>Above this length of both sequences, the differing middle is shown as removed and added in full.</summary>
    internal const int MaxComparedEntries = 1000;

    private const int MaxComparisonCells = MaxComparedEntries * MaxComparedEntries;

    /// <summary>Returns the entries that are not part of the longest common subsequence, each with the sign <c>-</c> or <c>+</c>.</summary>
    public static IEnumerable<(char Sign, string Entry)> FindDifferences(string[] before, string[] after) =>
        Align(before, after).Where(line => line.Sign != ' ');

    /// <summary>Also returns the common entries, with a space as their sign.</summary>
    public static IEnumerable<(char Sign, string Entry)> Align(string[] before, string[] after)
    {
        var start = before.AsSpan().CommonPrefixLength(after);
        var end = Enumerable.Reverse(before[start..]).Zip(Enumerable.Reverse(after[start..])).TakeWhile(pair => pair.First == pair.Second).Count();
        return before[..start].Select(entry => (' ', entry))
            .Concat(AlignMiddle(before[start..^end], after[start..^end]))
            .Concat(before[^end..].Select(entry => (' ', entry)));
    }

    private static IEnumerable<(char Sign, string Entry)> AlignMiddle(string[] before, string[] after)
    {
        var width = after.Length + 1;
        var common = ComputeCommonLengths(before, after);
        for (int i = 0, j = 0; i < before.Length || j < after.Length;)
        {
            if (common is not null && i < before.Length && j < after.Length && before[i] == after[j])
            {
                yield return (' ', before[i++]);
                j++;
                continue;
            }

            var isRemoved = j == after.Length
                || (i < before.Length && (common is null || common[((i + 1) * width) + j] >= common[(i * width) + j + 1]));
            yield return isRemoved ? ('-', before[i++]) : ('+', after[j++]);
        }
    }

    /// <summary>Returns the length of the longest common subsequence for each pair of suffixes, or null if there are too many pairs.</summary>
    private static int[]? ComputeCommonLengths(string[] before, string[] after)
    {
        var width = after.Length + 1;
        if ((long)(before.Length + 1) * width > MaxComparisonCells)
            return null;
        var common = new int[(before.Length + 1) * width];
        for (var i = before.Length - 1; i >= 0; i--)
        {
            for (var j = after.Length - 1; j >= 0; j--)
            {
                var cell = (i * width) + j;
                common[cell] = before[i] == after[j] ? common[cell + width + 1] + 1 : Math.Max(common[cell + width], common[cell + 1]);
            }
        }

        return common;
    }
}
