namespace Cavra.Actors.Runbooks.Inputs.Places;

/// <summary>Locates the replacement part of <c>s</c> commands in a sed script, the only position where a value can be quoted safely.</summary>
internal static class SedText
{
    /// <summary>
    /// Returns whether the position is inside a replacement. Implementations of sed disagree on whether a delimiter inside brackets is
    /// literal, so both interpretations must agree.
    /// </summary>
    public static bool IsInReplacement(string text, int position) => Read(text, position, brackets: false) && Read(text, position, brackets: true);

    private static bool Read(string text, int position, bool brackets)
    {
        for (var at = 0; at < position;)
        {
            at = SkipAddress(text, at);
            if (at >= position || at + 1 >= text.Length || text[at] != 's' || char.IsLetterOrDigit(text[at + 1])
                || text[at + 1] is '_' or '.' or '-' or '\\' or '\n')
                return false;
            var delimiter = text[at + 1];
            var replacement = Part(text, at + 2, delimiter, brackets) + 1;
            var end = Part(text, replacement, delimiter, brackets: false);
            if (position < end)
                return position >= replacement && end < text.Length;
            at = end + 1;
            while (at < text.Length && (char.IsAsciiDigit(text[at]) || text[at] is 'g' or 'p' or 'i' or 'I' or 'm' or 'M'))
                at++;
            while (at < text.Length && text[at] is ' ' or ';' or '\n' or '}')
                at++;
        }

        return false;
    }

    /// <summary>
    /// Skips a sed address: line numbers, <c>$</c> and patterns. A pattern that contains brackets ends the scan, because sed
    /// implementations parse it differently.
    /// </summary>
    private static int SkipAddress(string text, int at)
    {
        while (at < text.Length)
        {
            if (char.IsAsciiDigit(text[at]) || text[at] is ' ' or ',' or '$' or '!' or ';' or '\n' or '{')
            {
                at++;
                continue;
            }

            if (text[at] != '/')
                return at;
            var end = Part(text, at + 1, '/', brackets: false);
            if (end >= text.Length || text.AsSpan(at, end - at).Contains('['))
                return text.Length;
            at = end + 1;
        }

        return at;
    }

    /// <summary>Returns the index of the next unescaped delimiter, or the text length if there is none.</summary>
    private static int Part(string text, int start, char delimiter, bool brackets)
    {
        for (var i = start; i < text.Length; i++)
        {
            if (text[i] == '\\')
                i++;
            else if (brackets && text[i] == '[' && text.IndexOf(']', Math.Min(text.Length, i + 2)) is var close and > 0)
                i = close;
            else if (text[i] == delimiter)
                return i;
        }

        return text.Length;
    }
}
