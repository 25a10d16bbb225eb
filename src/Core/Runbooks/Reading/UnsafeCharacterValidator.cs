namespace Cavra.Actors.Runbooks.Reading;

/// <summary>
/// Rejects characters that can corrupt storage, control a terminal or mislead a reader, such as NUL and bidirectional overrides.
/// </summary>
internal static class UnsafeCharacterValidator
{
    /// <summary>Returns an error message for the first unsafe character in the text, or null.</summary>
    public static string? ValidateText(string text, bool multiline)
    {
        for (var i = 0; i < text.Length; i++)
        {
            var c = text[i];
            if (c == '\0')
                return "contains a NUL character";
            if (char.IsSurrogate(c))
            {
                if (!Rune.TryGetRuneAt(text, i, out _))
                    return "contains an unpaired surrogate";
                i++;
            }
            else if (!multiline && (char.IsControl(c) || IsBidiControlOrSeparator(c)))
            {
                return $"contains the control character U+{(int)c:X4}";
            }
        }

        return null;
    }

    private static bool IsBidiControlOrSeparator(char c) => c is >= '\u202A' and <= '\u202E' or >= '\u2066' and <= '\u2069' or '\u2028' or '\u2029';
}
