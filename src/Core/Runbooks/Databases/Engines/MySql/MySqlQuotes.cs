using Cavra.Actors.CommandAnalysis.Sql;

namespace Cavra.Actors.Runbooks.Databases.Engines.MySql;

/// <summary>Replaces <c>\'</c> in MySQL strings with <c>''</c>, so that they end in the same place under every SQL mode.</summary>
public static class MySqlQuotes
{
    /// <summary>Returns the text unchanged if it could still be read in two ways afterwards, or if it refers to the mode.</summary>
    public static string Rewrite(string sql)
    {
        if (!sql.Contains('\\', StringComparison.Ordinal))
            return sql;

        var tokens = new MySqlDelimiters(sql).Tokenize();
        if (!tokens.IsAmbiguous || tokens.Items.Any(token => !token.IsString && token.Text.EndsWith("sql_mode", StringComparison.OrdinalIgnoreCase)))
            return sql;

        var characters = sql.ToCharArray();
        foreach (var (_, range) in tokens.Items.Zip(tokens.Ranges).Where(pair => pair.First is { IsString: true, IsSecret: false }))
            DoubleEscapedQuotes(characters.AsSpan(range));

        var rewritten = new string(characters);
        return new MySqlDelimiters(rewritten).Tokenize().IsAmbiguous ? sql : rewritten;
    }

    /// <summary>Returns the part of a session's mode under which the original of a rewritten text means something else, or null.</summary>
    public static string? FindConflict(string rewritten, string sqlMode) => Array.Find(
        sqlMode.Split(','),
        part => part == "NO_BACKSLASH_ESCAPES" || (part == "ANSI_QUOTES" && HasDoubleQuotedString(rewritten)));

    private static bool HasDoubleQuotedString(string sql) =>
        SqlTokenizer.Tokenize(sql, SqlDialect.MySql).Ranges.Any(range => sql[range.Start] == '"');

    private static void DoubleEscapedQuotes(Span<char> literal)
    {
        for (var position = 1; position < literal.Length - 1; position += literal[position] == '\\' ? 2 : 1)
        {
            if (literal[position] == '\\' && literal[position + 1] == literal[0])
                literal[position] = literal[0];
        }
    }
}
