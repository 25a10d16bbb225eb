namespace Cavra.Actors.Runbooks.Schema;

/// <summary>Suggests the known word that a misspelled word most likely refers to.</summary>
public static class SpellingSuggester
{
    private const string UnknownFieldError = "is not a known field";

    /// <summary>Returns the closest candidate, or null if its edit distance exceeds both 2 and a third of its length.</summary>
    public static string? FindClosestMatch(string word, IEnumerable<string> candidates)
    {
        if (word.Length > 64)
            return null;
        var normalized = word.Replace('-', '_').ToLowerInvariant();
        string? best = null;
        var bestDistance = int.MaxValue;
        foreach (var candidate in candidates)
        {
            var distance = ComputeEditDistance(normalized, candidate);
            if (distance < bestDistance)
                (best, bestDistance) = (candidate, distance);
        }

        return best is not null && bestDistance <= Math.Max(2, best.Length / 3) ? best : null;
    }

    /// <summary>Returns the error message for an unknown field, with a "did you mean" suggestion if a known field is close.</summary>
    public static string FormatUnknownFieldError(string name, IEnumerable<string> knownFields) =>
        UnknownFieldError + (FindClosestMatch(name, knownFields) is { } suggestion ? $"; did you mean {suggestion}?" : "");

    private static int ComputeEditDistance(string a, string b)
    {
        var row = new int[b.Length + 1];
        for (var j = 0; j <= b.Length; j++)
            row[j] = j;
        for (var i = 1; i <= a.Length; i++)
        {
            var diagonal = row[0];
            row[0] = i;
            for (var j = 1; j <= b.Length; j++)
            {
                var substitution = diagonal + (a[i - 1] == b[j - 1] ? 0 : 1);
                diagonal = row[j];
                row[j] = Math.Min(substitution, Math.Min(row[j], row[j - 1]) + 1);
            }
        }

        return row[^1];
    }
}
