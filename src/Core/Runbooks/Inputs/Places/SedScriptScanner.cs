namespace Cavra.Actors.Runbooks.Inputs.Places;

/// <summary>Locates the replacement part of <c>s</c> commands in a sed script, the only position where a value can be quoted safely.</summary>
internal static class SedScriptScanner
{
    /// <summary>
    /// Returns whether the position is inside a replacement. Implementations of sed disagree on whether a delimiter inside brackets is
    /// literal, so both interpretations must agree.
    /// </summary>
    public static bool IsInReplacement(string text, int position) =>
        IsInReplacementForDialect(text, position, skipBrackets: false) && IsInReplacementForDialect(text, position, skipBrackets: true);

    private static bool IsInReplacementForDialect(string text, int position, bool skipBrackets)
    {
        for (var index = 0; index < position;)
        {
            index = SkipAddress(text, index);
            if (index >= position || index + 1 >= text.Length || text[index] != 's' || char.IsLetterOrDigit(text[index + 1])
                || text[index + 1] is '_' or '.' or '-' or '\\' or '\n')
                return false;
            var delimiter = text[index + 1];
            var replacement = FindClosingDelimiter(text, index + 2, delimiter, skipBrackets) + 1;
            var end = FindClosingDelimiter(text, replacement, delimiter, skipBrackets: false);
            if (position < end)
                return position >= replacement && end < text.Length;
            index = end + 1;
            while (index < text.Length && (char.IsAsciiDigit(text[index]) || text[index] is 'g' or 'p' or 'i' or 'I' or 'm' or 'M'))
                index++;
            while (index < text.Length && text[index] is ' ' or ';' or '\n' or '}')
                index++;
        }

        return false;
    }

    /// <summary>
    /// Skips a sed address: line numbers, <c>$</c> and patterns. A pattern that contains brackets ends the scan, because sed
    /// implementations parse it differently.
    /// </summary>
    private static int SkipAddress(string text, int index)
    {
        while (index < text.Length)
        {
            if (char.IsAsciiDigit(text[index]) || text[index] is ' ' or ',' or '$' or '!' or ';' or '\n' or '{')
            {
                index++;
                continue;
            }

            if (text[index] != '/')
                return index;
            var end = FindClosingDelimiter(text, index + 1, '/', skipBrackets: false);
            if (end >= text.Length || text.AsSpan(index, end - index).Contains('['))
                return text.Length;
            index = end + 1;
        }

        return index;
    }

    /// <summary>Returns the index of the next unescaped delimiter, or the text length if there is none.</summary>
    private static int FindClosingDelimiter(string text, int start, char delimiter, bool skipBrackets)
    {
        for (var i = start; i < text.Length; i++)
        {
            if (text[i] == '\\')
                i++;
            else if (skipBrackets && text[i] == '[' && text.IndexOf(']', Math.Min(text.Length, i + 2)) is var close and > 0)
                i = close;
            else if (text[i] == delimiter)
                return i;
        }

        return text.Length;
    }
}
