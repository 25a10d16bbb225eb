using Cavra.Actors.CommandAnalysis.Sql;
using Cavra.Actors.Databases;

namespace Cavra.Actors.Runbooks.Databases.Engines.MySql;

/// <summary>Recognizes the MySQL and MariaDB scripts that can be tried and rolled back, as far as their text tells (ADR 52).</summary>
public static class MySqlRowScript
{
    private const int MaxExcerptLength = 60;

    /// <summary>Returns the part for each statement, or null with a clause that names the first one that prevents a preview.</summary>
    /// <param name="schema">The only schema that <c>USE</c> may select, or null for any.</param>
    public static List<MySqlScriptPart>? Parse(IReadOnlyList<string> statements, string? schema, out string? obstacle)
    {
        var parts = new List<MySqlScriptPart>();
        foreach (var (index, statement) in statements.Index())
        {
            var part = MySqlPartReader.Read(statement);
            if (FindObstacle(statement, part, parts.LastOrDefault(), schema) is { } reason)
            {
                obstacle = $"{(statements.Count == 1 ? "the statement" : FormatStatement(index, statement))} {reason}";
                return null;
            }

            parts.Add(part!);
        }

        obstacle = parts.Exists(part => part.Change is not null) ? null : "no statement changes rows";
        return obstacle is null ? parts : null;
    }

    private static string? FindObstacle(string statement, MySqlScriptPart? part, MySqlScriptPart? previous, string? schema) => part switch
    {
        { Kind: MySqlPartKind.Schema } when schema is not null && part.Name != schema => $"leaves the database {schema}",
        { Kind: MySqlPartKind.RowCount } when previous?.Change is null => "does not directly follow a change",
        not null => null,
        _ => SqlStatementAnalyzer.ListWords(statement, MySqlEngine.Instance) switch
        {
            var words when words.Contains("last_insert_id") => "uses LAST_INSERT_ID(), whose value a preview cannot know",
            ["select", ..] words when words.Contains("into") => "uses INTO, which has no preview, unlike `SET @name = (SELECT ...)`",
            ["set", ['@', not '@', ..], ..] => "must set only variables, and call only known functions",
            ["set", ..] => "may change how text is read or rows are written",
            ["select", ..] => "must be a query that calls only known functions and sets no variable",
            _ => "must be an INSERT, REPLACE, UPDATE or DELETE of one table that calls only known functions",
        },
    };

    private static string FormatStatement(int index, string statement)
    {
        var start = SqlTokenizer.Tokenize(statement, SqlDialect.MySql).Ranges[0].Start;
        var text = SqlSecretReferences.HideMarkers(statement[start..]).ReplaceLineEndings(" ");

        // A cut inside a string could defeat the masking of a secret in it.
        var length = text.AsSpan().IndexOfAny('\'', '"') is >= 0 and var quote ? Math.Min(quote, MaxExcerptLength) : MaxExcerptLength;
        var excerpt = text.Length <= length ? text : string.Concat(text[..length].EnumerateRunes()) + "...";
        return FormattableString.Invariant($"statement {index + 1} (`{excerpt}`)");
    }
}
