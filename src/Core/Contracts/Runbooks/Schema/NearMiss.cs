namespace Cavra.Actors.Runbooks.Schema;

/// <summary>Suggests the known word that a misspelled word most likely refers to.</summary>
public static class NearMiss
{
    /// <summary>Returns the closest candidate, or null if its edit distance exceeds both 2 and a third of its length.</summary>
    public static string? Find(string word, IEnumerable<string> candidates)
    {
        if (word.Length > 64)
            return null;
        var normal = word.Replace('-', '_').ToLowerInvariant();
        string? best = null;
        var bestDistance = int.MaxValue;
        foreach (var candidate in candidates)
        {
            var distance = Distance(normal, candidate);
            if (distance < bestDistance)
                (best, bestDistance) = (candidate, distance);
        }

        return best is not null && bestDistance <= Math.Max(2, best.Length / 3) ? best : null;
    }

    /// <summary>Returns the error message for an unknown field, with a "did you mean" suggestion if a known field is close.</summary>
    public static string UnknownField(string name, IEnumerable<string> known) =>
        "is not a known field" + (Find(name, known) is { } near ? $"; did you mean {near}?" : "");

    private static int Distance(string a, string b)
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
