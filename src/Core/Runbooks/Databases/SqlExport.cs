using Cavra.Actors.CommandAnalysis.Sql;
using Cavra.Actors.Runbooks.Databases.Engines;

namespace Cavra.Actors.Runbooks.Databases;

/// <summary>A <c>COPY ... TO</c> statement, split around its destination.</summary>
/// <param name="Query">The query that returns the same rows, which policy and the checks see.</param>
/// <param name="Source">The table or the query in parentheses, as written.</param>
/// <param name="Rest">The text after <c>TO</c>.</param>
public sealed record SqlExport(string Query, string Source, string Rest)
{
    public const string Usage = @"Write \copy TABLE TO 'FILE' or \copy (QUERY) TO 'FILE', followed by options such as CSV HEADER.";

    private static readonly string[] CsvWords = ["with", "(", ")", ",", "format", "csv", "header", "true", "on"];

    /// <summary>The options in lowercase, with an empty word for each string.</summary>
    public string[] Options => SqlStatementAnalyzer.ListWords(Rest, SqlEngines.Default)[1..];

    public bool IsBinary => Options.Contains("binary") || Rest.Contains("'binary'", StringComparison.OrdinalIgnoreCase);

    /// <summary>Whether the options select CSV with its default characters. The worker writes only that format itself.</summary>
    public bool IsPlainCsv => Options.Contains("csv") && Options.All(CsvWords.Contains);

    /// <summary>Splits the text after the word <c>COPY</c>. Returns null if it does not export.</summary>
    public static SqlExport? Split(string text)
    {
        var tokens = SqlTokenizer.Tokenize(text, SqlEngines.Default.Dialect);
        var items = tokens.Items.ToArray();
        var nameLength = items is [{ IsName: true }, { Text: "." }, { IsName: true }, ..] ? 3 : 1;
        var open = items is [{ IsName: true }, ..] ? nameLength : 0;
        var end = open < items.Length && items[open].Matches("(") ? FindEndOfParentheses(items, open) : open;
        if (end <= 0 || end >= items.Length || !items[end].Matches("to") || items[..end].Any(token => token.Matches(";")))
            return null;

        var inner = end > open ? text[tokens.Ranges[open].End..tokens.Ranges[end - 1].Start] : "*";
        var isColumnList = end == open || items[(open + 1)..(end - 1)].All(token => token.IsName || token.Matches(","));
        if (open > 0 && !isColumnList)
            return null;

        var query = open == 0 ? inner.Trim() : $"SELECT {inner} FROM {text[tokens.Ranges[0].Start..tokens.Ranges[open - 1].End]}";
        return new(query, text[tokens.Ranges[0].Start..tokens.Ranges[end - 1].End], text[tokens.Ranges[end].End..]);
    }

    /// <summary>Returns null unless the statement sends rows to the client, and its options are only words and constants.</summary>
    public static SqlExport? Parse(string statement)
    {
        var tokens = SqlTokenizer.Tokenize(statement, SqlEngines.Default.Dialect);
        if (tokens.IsAmbiguous || tokens.Items is not [var first, ..] || !first.Matches("copy")
            || Split(statement[tokens.Ranges[0].End..]) is not { } export)
            return null;

        var rest = SqlTokenizer.Tokenize(export.Rest, SqlEngines.Default.Dialect).Items;
        var hasOnlyOptions = rest.All(token => token.IsName || token.IsString || token.Text is "(" or ")" or "," or "*" or "0" or "1");
        return rest is [var destination, ..] && destination.Matches("stdout") && hasOnlyOptions ? export : null;
    }

    /// <summary>Returns the position after the closing parenthesis, or -1.</summary>
    private static int FindEndOfParentheses(SqlToken[] tokens, int open)
    {
        var depth = 0;
        for (var position = open; position < tokens.Length; position++)
        {
            if (tokens[position].Matches("("))
                depth++;
            else if (tokens[position].Matches(")") && --depth == 0)
                return position + 1;
        }

        return -1;
    }
}
