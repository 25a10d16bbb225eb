using Cavra.Actors.CommandAnalysis.Sql;
using Cavra.Actors.Databases;

namespace Cavra.Actors.Runbooks.Databases.Engines.MySql;

/// <summary>Recognizes the changes that name their row, as in <c>UPDATE orders SET ... WHERE id = 7</c>.</summary>
public static class MySqlKeyLookup
{
    /// <summary>Returns the columns that an update or deletion of one table compares with literals. Empty if it has any other condition.</summary>
    public static List<string> ListComparedColumns(string statement, MySqlChangeSyntax syntax)
    {
        // Under ANSI_QUOTES, a string in double quotes is a column.
        if (syntax.Kind is not (MySqlChangeKind.Update or MySqlChangeKind.Delete) || statement.AsSpan(syntax.Selection).Contains('"'))
            return [];
        if (SqlTokenizer.Tokenize(statement[syntax.Tables], SqlDialect.MySql).Items is not ([_] or [_, { Kind: SqlTokenKind.Symbol, Text: "." }, _]))
            return [];

        var columns = new List<string>();
        foreach (var comparison in SqlTokenizer.Tokenize(statement[syntax.Selection], SqlDialect.MySql).Items.Chunk(4))
        {
            if (comparison is not [{ Kind: SqlTokenKind.Word, Text: "where" or "and" }, { IsName: true } column, var sign, var value]
                || !sign.Matches("=") || !IsLiteral(value))
                return [];
            columns.Add(column.Text);
        }

        return columns;
    }

    private static bool IsLiteral(SqlToken token) =>
        token is { Kind: SqlTokenKind.String } or { Kind: SqlTokenKind.Value, Text: [>= '0' and <= '9', ..] };
}
