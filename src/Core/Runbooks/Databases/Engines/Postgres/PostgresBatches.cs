using Cavra.Actors.CommandAnalysis.Sql;

namespace Cavra.Actors.Runbooks.Databases.Engines.Postgres;

/// <summary>Recognizes the blocks and procedure calls that can commit part of their work.</summary>
public static class PostgresBatches
{
    /// <summary>Returns whether a PostgreSQL <c>DO</c> block or procedure definition has a <c>COMMIT</c> statement.</summary>
    public static bool HasCommit(string sql) => ListBodyTokens(sql) is var body
        && body.Zip(body.Skip(1)).Any(pair => pair.First.Matches("commit") && (pair.Second.Matches(";") || pair.Second.Matches("and")));

    /// <summary>Returns whether the statement is a PostgreSQL block that fails inside a transaction once it reaches its <c>COMMIT</c>.</summary>
    public static bool IsCommittingBlock(string sql) => SqlStatementAnalyzer.ListWords(sql, PostgresEngine.Instance) is ["do", ..] && HasCommit(sql);

    /// <summary>The block or call must be the step's only action, and must not be between BEGIN and COMMIT.</summary>
    internal static bool MayCommit(ImmutableArray<string> statements)
    {
        var words = statements.Select(statement => SqlStatementAnalyzer.ListWords(statement, PostgresEngine.Instance));
        return words.SkipWhile(statement => statement is ["set", ..]).Take(2).ToList() switch
        {
            [["call", ..]] => true,
            [["do", ..]] => HasCommit(statements[^1]) || ListBodyTokens(statements[^1]).Exists(token => token.Matches("call")),
            _ => false,
        };
    }

    private static List<SqlToken> ListBodyTokens(string sql) =>
    [
        .. SqlTokenizer.Tokenize(sql, SqlDialect.Postgres).Items.Where(token => token.IsString)
            .SelectMany(body => SqlTokenizer.Tokenize(body.Text, SqlDialect.Postgres).Items),
    ];
}
