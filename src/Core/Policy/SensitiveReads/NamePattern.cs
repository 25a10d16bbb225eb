namespace Cavra.Actors.Policy.SensitiveReads;

/// <summary>Compares patterns for one file name, in which <c>*</c> matches any text and <c>?</c> any character.</summary>
internal static class NamePattern
{
    public static bool HasWildcard(string pattern) => pattern.AsSpan().ContainsAny('*', '?');

    /// <summary>Returns the shortest name that a pattern without <c>?</c> matches.</summary>
    public static string GetShortestName(string pattern) => pattern.Replace("*", "", StringComparison.Ordinal);

    /// <summary>Returns whether any name matches both patterns.</summary>
    public static bool Overlaps(string first, string second)
    {
        if (!HasWildcard(first) && !HasWildcard(second))
            return first == second;
        if (first is [var head, ..] && second is [var otherHead, ..] && (Differ(head, otherHead) || Differ(first[^1], second[^1])))
            return false;
        // current[j] is whether the first i characters of one pattern and the first j of the other can match the same text.
        var (current, next) = (new bool[second.Length + 1], new bool[second.Length + 1]);
        current[0] = true;
        for (var i = 0; ; i++)
        {
            var isStar = i < first.Length && first[i] == '*';
            for (var j = 0; j <= second.Length; j++)
            {
                if (!current[j])
                    continue;
                if (isStar || (j < second.Length && second[j] == '*'))
                    (next[j], current[Math.Min(j + 1, second.Length)]) = (true, true);
                else if (i < first.Length && j < second.Length && (first[i] == second[j] || first[i] == '?' || second[j] == '?'))
                    next[j + 1] = true;
            }

            if (i == first.Length)
                return current[second.Length];
            (current, next) = (next, current);
            Array.Clear(next);
        }
    }

    private static bool Differ(char first, char second) => first != second && first is not ('*' or '?') && second is not ('*' or '?');
}
