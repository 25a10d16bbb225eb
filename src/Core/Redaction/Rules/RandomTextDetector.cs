namespace Cavra.Actors.Redaction.Rules;

/// <summary>Distinguishes generated values from human-readable names, which contain separators.</summary>
internal static class RandomTextDetector
{
    /// <summary>Whether the text has at least <paramref name="minLength"/> consecutive letters and digits.</summary>
    internal static bool HasAlphanumericRun(ReadOnlySpan<byte> text, int minLength)
    {
        var run = 0;
        foreach (var b in text)
        {
            run = char.IsAsciiLetterOrDigit((char)b) ? run + 1 : 0;
            if (run >= minLength) return true;
        }

        return false;
    }
}
