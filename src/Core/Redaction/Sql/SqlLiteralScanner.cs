using System.Text.RegularExpressions;
using Cavra.Actors.Redaction.Settings;

namespace Cavra.Actors.Redaction.Sql;

/// <param name="Start">The index after the opening quote.</param>
/// <param name="End">The index of the closing quote.</param>
/// <param name="MayBeName">Whether it is in double quotes, which make a name in PostgreSQL.</param>
internal readonly record struct SqlLiteral(int Start, int End, bool MayBeName);

/// <summary>One value of an <c>INSERT</c>.</summary>
/// <param name="Column">Null if the statement lists no columns.</param>
internal readonly record struct SqlInsertedValue(int Start, int End, string? Column);

/// <summary>Reads strings and lists from any position in a text, which can be SQL of any dialect inside a shell command or a file.</summary>
internal static partial class SqlLiteralScanner
{
    /// <summary>Replaces a shell's escaped quotes with plain ones, and keeps every position.</summary>
    internal static string RemoveShellEscapes(string text) => new StringBuilder(text)
        .Replace(@"('\''", "(   '").Replace(@" '\''", "    '").Replace(@",'\''", ",   '").Replace(@"'\''", "'   ")
        .Replace("('\"'\"'", "(    '").Replace(" '\"'\"'", "     '").Replace(",'\"'\"'", ",    '").Replace("'\"'\"'", "'    ")
        .Replace("(\\\"", "( \"").Replace(" \\\"", "  \"").Replace(",\\\"", ", \"").Replace("\\\"", "\" ")
        .ToString();

    /// <summary>Returns the end of the list item at a position: a comma, a closing parenthesis, a semicolon or the limit.</summary>
    /// <param name="literals">Receives the item's strings.</param>
    internal static int FindItemEnd(string text, int start, int limit, List<SqlLiteral>? literals = null)
    {
        var depth = 0;
        for (var index = start; index < limit; index++)
        {
            if (TryReadLiteral(text, index, limit, out var next) is { } literal)
            {
                literals?.Add(literal);
                index = next - 1;
            }
            else if (text[index] == ';' || (depth == 0 && text[index] is ',' or ')'))
            {
                return index;
            }
            else if (text[index] is '(' or ')')
            {
                depth += text[index] == '(' ? 1 : -1;
            }
        }

        return limit;
    }

    /// <param name="next">The index after the string.</param>
    internal static SqlLiteral? TryReadLiteral(string text, int start, int limit, out int next)
    {
        next = start;
        var quote = text[start];
        if (quote == '$' && DollarQuoteRegex().FindEnd(text.AsSpan(start..limit)) is > 0 and var length)
        {
            var close = text.IndexOf(text.Substring(start, length), start + length, limit - start - length, StringComparison.Ordinal);
            next = close < 0 ? limit : close + length;
            return new(start + length, close < 0 ? limit : close, MayBeName: false);
        }

        if (quote is not ('\'' or '"'))
            return null;
        var end = start + 1;
        while (end < limit && (text[end] != quote || text.AsSpan(end + 1).StartsWith(quote)))
            end += text[end] == quote || text[end] == '\\' ? 2 : 1;
        end = Math.Min(end, limit);
        next = end + 1;
        return new(start + 1, end, MayBeName: quote == '"');
    }

    /// <summary>Lists the values of all insertions, in the order of the text.</summary>
    internal static List<SqlInsertedValue> ListInsertedValues(string text)
    {
        var values = new List<SqlInsertedValue>();
        var headers = InsertRegex().Matches(text);
        for (var number = 0; number < headers.Count; number++)
        {
            var header = headers[number];
            var limit = number + 1 < headers.Count ? headers[number + 1].Index : text.Length;
            string[] columns = [.. header.Groups["columns"].Value.Split(',').Select(name => name.Trim().Trim('"', '`', '\\', ' '))];
            var position = header.Index + header.Length;
            for (var column = 0; position < limit; column++)
            {
                var end = FindItemEnd(text, position, limit);
                values.Add(new(position, end, columns.ElementAtOrDefault(column) is { Length: > 0 } name ? name : null));
                var gap = NextRowRegex().FindEnd(text.AsSpan(end..limit));
                if (gap > 0)
                    column = -1;
                else if (!text.AsSpan(end..limit).StartsWith(','))
                    break;
                position = end + Math.Max(gap, 1);
            }
        }

        return values;
    }

    [GeneratedRegex(@"^\$[a-z_]{0,16}\$", SpanPatterns.Options, Timeout.Infinite)]
    private static partial Regex DollarQuoteRegex();

    [GeneratedRegex(@"^\)\s{0,200},\s{0,200}\(", SpanPatterns.Options, Timeout.Infinite)]
    private static partial Regex NextRowRegex();

    [GeneratedRegex("""
        \b(insert|replace)\b [\w\s."`\\-]{1,160}? (\( (?<columns>[\w\s,"`\\]{1,4000}) \) \s{0,200})? \b(values?\s{0,200}\( | select\b)
        """, SpanPatterns.Options | RegexOptions.IgnoreCase, Timeout.Infinite)]
    private static partial Regex InsertRegex();
}
