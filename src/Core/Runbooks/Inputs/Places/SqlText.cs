namespace Cavra.Actors.Runbooks.Inputs.Places;

/// <summary>Finds the quotes around a position in SQL.</summary>
internal static class SqlText
{
    /// <summary>
    /// The rule for a value at the position; null outside quotes, in comments and dollar quotes, and in commands of the client itself.
    /// </summary>
    public static Func<string, string>? Quoting(string text, int position, bool backslashes)
    {
        if (text.AsSpan().TrimStart() is ['\\' or '.', ..])
            return null;
        for (var i = 0; i < position;)
        {
            var c = text[i];
            if (c is '\'' or '"' or '`')
            {
                // E'...' of PostgreSQL knows backslashes, the strings around it do not.
                var escapes = backslashes ? c != '`' : i > 0 && c == '\'' && text[i - 1] is 'E' or 'e';
                var end = End(text, i, c, escapes);
                if (position < end)
                    return end > text.Length ? null : value => Double(escapes ? value.Replace("\\", "\\\\", StringComparison.Ordinal) : value, c);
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

    private static string Double(string value, char quote) => value.Replace(quote.ToString(), new string(quote, 2), StringComparison.Ordinal);

    /// <summary>Behind the closing quote; behind the text when there is none.</summary>
    private static int End(string text, int start, char quote, bool escapes)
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
