using Cavra.Actors.CommandAnalysis.Sql;
using Cavra.Actors.Runbooks.Databases.Engines;

namespace Cavra.Actors.Runbooks.Databases;

/// <summary>Supplies what a worker must know about a statement to interpret the server's response.</summary>
public static class SqlStatementAnalyzer
{
    /// <summary>Returns the kind of each statement in a text.</summary>
    public static IEnumerable<SqlStatementKind> Classify(string sql, SqlEngine engine)
    {
        foreach (var statement in SqlScript.SplitText(sql, engine))
        {
            var words = ListWords(statement, engine);
            yield return words switch
            {
                _ when SqlScript.IsProvenRead(statement, engine) => SqlStatementKind.NoEffect,
                ["begin", "not", ..] => SqlStatementKind.Compound,
                ["begin", ..] or ["start", "transaction", ..] => SqlStatementKind.Begin,
                ["savepoint" or "release", ..] or ["rollback", "to", ..] => SqlStatementKind.NoEffect,
                _ when SqlScript.ControlsTransaction(words) => SqlStatementKind.End,
                _ => engine.Statements.Classify(words, statement),
            };
        }
    }

    /// <summary>Returns whether the statements only maintain tables, so that a failure discards no other work.</summary>
    public static bool AreMaintenance(IEnumerable<string> statements, SqlEngine engine) =>
        statements.All(sql => ListWords(sql, engine) is ["vacuum" or "analyze" or "analyse" or "cluster" or "set", ..]);

    /// <summary>Returns whether the statement only builds indexes or statistics, or frees space.</summary>
    public static bool KeepsAllRows(string sql, SqlEngine engine) => AreMaintenance([sql], engine)
        || ListWords(sql, engine) is ["reindex" or "optimize" or "checkpoint", ..] or ["create", "index", ..];

    /// <summary>Returns whether the text calls an administrative function, such as <c>pg_terminate_backend</c>.</summary>
    public static bool HasAction(string sql) => SqlActionFinder.HasAction(sql);

    /// <summary>Returns a statement's tokens in lowercase. Strings and quoted names are empty.</summary>
    public static string[] ListWords(string sql, SqlEngine engine) =>
    [
        .. SqlTokenizer.Tokenize(sql, engine.Dialect).Items
            .Select(token => token.IsString || token.Kind == SqlTokenKind.QuotedName ? "" : token.Text.ToLowerInvariant()),
    ];

    /// <summary>Returns everything that could name a table or index, as <c>name</c> or <c>schema.name</c>.</summary>
    public static IEnumerable<string> ListNames(string sql, SqlEngine engine)
    {
        var tokens = SqlTokenizer.Tokenize(sql, engine.Dialect).Items;
        foreach (var (index, token) in tokens.Index().Where(pair => pair.Item.IsName))
        {
            var isQualified = index >= 2 && tokens[index - 1].Matches(".");
            yield return isQualified ? $"{tokens[index - 2].Text}.{token.Text}" : token.Text;
        }
    }
}
