namespace Cavra.Actors.Runbooks.Inputs.Places;

/// <summary>Determines which quotes enclose a position in SQL text.</summary>
internal static class SqlQuoteScanner
{
    /// <summary>
    /// Returns the quoting function for a value at this position. Returns null outside quotes, in comments and dollar-quoted strings, and
    /// in client meta-commands.
    /// </summary>
    public static Func<string, string>? GetQuotingRule(string text, int position, bool backslashEscapes)
    {
        if (text.AsSpan().TrimStart() is ['\\' or '.', ..])
            return null;
        for (var i = 0; i < position;)
        {
            var c = text[i];
            if (c is '\'' or '"' or '`')
            {
                // PostgreSQL supports backslash escapes in `E'...'` strings but not in ordinary strings.
                var escapes = backslashEscapes ? c != '`' : i > 0 && c == '\'' && text[i - 1] is 'E' or 'e';
                var end = FindQuotedTextEnd(text, i, c, escapes);
                if (position < end)
                    return end > text.Length
                        ? null
                        : value => EscapeQuotesByDoubling(escapes ? value.Replace("\\", "\\\\", StringComparison.Ordinal) : value, c);
                i = end;
            }
            else if (c is '$' or '#' || text.AsSpan(i).StartsWith("--", StringComparison.Ordinal)
                || text.AsSpan(i).StartsWith("/*", StringComparison.Ordinal))
            {
                return null;
            }
            else
            {
                i++;
            }
        }

        return null;
    }

    private static string EscapeQuotesByDoubling(string value, char quote) =>
        value.Replace(quote.ToString(), new string(quote, 2), StringComparison.Ordinal);

    /// <summary>Returns the index after the closing quote, or the text length plus one if the quote is never closed.</summary>
    private static int FindQuotedTextEnd(string text, int start, char quote, bool escapes)
    {
        for (var i = start + 1; i < text.Length; i++)
        {
            if (escapes && text[i] == '\\')
                i++;
            else if (text[i] == quote && i + 1 < text.Length && text[i + 1] == quote)
                i++;
            else if (text[i] == quote)
                return i + 1;
        }

        return text.Length + 1;
    }
}
