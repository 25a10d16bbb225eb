namespace Cavra.Actors.Redaction.Rules;

/// <summary>Distinguishes generated values from human-readable names, which contain separators.</summary>
internal static class RandomText
{
    /// <summary>Whether the text has at least <paramref name="length"/> consecutive letters and digits.</summary>
    internal static bool HasRun(ReadOnlySpan<byte> text, int length)
    {
        var run = 0;
        foreach (var b in text)
        {
            run = char.IsAsciiLetterOrDigit((char)b) ? run + 1 : 0;
            if (run >= length) return true;
        }

        return false;
    }
}
