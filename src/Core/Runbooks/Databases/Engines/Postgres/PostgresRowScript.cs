using System.Collections.Frozen;
using Cavra.Actors.CommandAnalysis.Sql;

namespace Cavra.Actors.Runbooks.Databases.Engines.Postgres;

/// <summary>Recognizes the settings and queries that can accompany changes to PostgreSQL rows in a preview.</summary>
public static class PostgresRowScript
{
    /// <summary>A script has few statements that are longer, so that comparing them would save nothing.</summary>
    private const int MaxShapeTokens = 2000;

    // An undo runs without the settings, so none may decide which rows are visible or which triggers fire.
    private static readonly FrozenSet<string> Settings = SqlVocabulary.CreateSet(
        "lock_timeout statement_timeout idle_in_transaction_session_timeout search_path schema time timezone constraints application_name",
        "client_min_messages work_mem jit random_page_cost seq_page_cost join_collapse_limit max_parallel_workers_per_gather");

    private static readonly FrozenSet<string> LockingWords = SqlVocabulary.CreateSet("for no key update share nowait skip locked");

    /// <summary>Returns the name of the setting that a statement changes, or null if a preview does not allow it.</summary>
    public static string? FindSetting(string statement)
    {
        var tokens = SqlTokenizer.Tokenize(statement, SqlDialect.Postgres);
        if (!tokens.IsStrict || tokens.Items is not [{ Kind: SqlTokenKind.Word, Text: "set" }, var scope, ..])
            return null;
        var start = scope.Matches("local") || scope.Matches("session") ? 2 : 1;
        if (tokens.Items.Skip(start).ToList() is not [{ IsName: true, Text: var name }, var next, ..] || next.Matches("."))
            return null;
        return Settings.Contains(name) || name.StartsWith("enable_", StringComparison.Ordinal) ? name : null;
    }

    public static bool SetsSearchPath(string statement) => FindSetting(statement) is "search_path" or "schema";

    /// <summary>Returns whether the statement is a proven read, apart from a final clause such as <c>FOR UPDATE</c>.</summary>
    public static bool IsCheckingQuery(string statement)
    {
        var tokens = SqlTokenizer.Tokenize(statement, SqlDialect.Postgres);
        var clause = Enumerable.Range(1, tokens.Items.Count).Select(distance => tokens.Items.Count - distance)
            .TakeWhile(index => tokens.Items[index] is { Kind: SqlTokenKind.Word, Text: var word } && LockingWords.Contains(word));
        var end = clause.Where(index => tokens.Items[index].Matches("for")).Select(index => tokens.Ranges[index].Start).FirstOrDefault(Index.End);
        return tokens.IsStrict && ReadOnlySqlParser.IsReadOnly(statement[..end], SqlDialect.Postgres);
    }

    public static bool IsSettingOrQuery(string statement) => FindSetting(statement) is not null || IsCheckingQuery(statement);

    /// <summary>
    /// Returns a text that is equal for changes that differ only in their literals, so that they use the same tables. Returns null for other
    /// statements, and for those that read further tables, whose names in a plan can depend on the literals.
    /// </summary>
    public static string? FindShape(string statement)
    {
        var tokens = SqlTokenizer.Tokenize(statement, SqlDialect.Postgres);
        if (!tokens.IsStrictForServer || tokens.Items is not [{ Kind: SqlTokenKind.Word, Text: "insert" or "update" or "delete" }, ..])
            return null;
        if (tokens.Items.Count > MaxShapeTokens || tokens.Items.Skip(2).Any(token => token.Matches("from") || token.Matches("using")))
            return null;
        return string.Join('\0', tokens.Items.Select(token => token switch
        {
            { IsString: true } => "'",
            { Kind: SqlTokenKind.Value, Text: not ['$', ..] } => "0",
            { Kind: SqlTokenKind.QuotedName } => '"' + token.Text,
            _ => token.Text,
        }));
    }
}
