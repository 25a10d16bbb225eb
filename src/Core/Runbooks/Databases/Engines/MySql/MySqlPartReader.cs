using System.Collections.Frozen;
using Cavra.Actors.CommandAnalysis.Sql;
using Cavra.Actors.Databases;

namespace Cavra.Actors.Runbooks.Databases.Engines.MySql;

/// <summary>Recognizes the statements that a MySQL preview can contain.</summary>
internal static class MySqlPartReader
{
    // An undo runs without the settings, so none may decide how text is read or rows are written.
    private static readonly FrozenSet<string> Settings = SqlVocabulary.CreateSet(
        "sql_safe_updates sql_big_selects innodb_lock_wait_timeout lock_wait_timeout max_statement_time max_execution_time",
        "group_concat_max_len optimizer_switch sql_notes sql_warnings");

    private static readonly string[][] LockingClauses =
    [
        ["for", "update"], ["for", "share"], ["lock", "in", "share", "mode"],
        ["for", "update", "skip", "locked"], ["for", "update", "nowait"],
    ];

    /// <summary>Returns null for any other statement.</summary>
    public static MySqlScriptPart? Read(string statement)
    {
        if (ReadOnlySqlParser.ReadMySqlChange(statement) is { } change)
            return new(MySqlPartKind.Change) { Change = change };

        var text = SqlTokenizer.Tokenize(statement, SqlDialect.MySql);
        if (!text.IsStrictForServer || text.Items.Any(DependsOnWorkerStatements))
            return null;

        SqlToken[] tokens = [.. text.Items];
        return tokens switch
        {
            [{ Text: "use" }, { IsName: true }] => new(MySqlPartKind.Schema) { Name = GetName(1) },
            [{ Text: "set" }, .. var list] => SplitAssignments(list).All(IsAssignment) ? new(MySqlPartKind.Setting) : null,
            [{ Text: "select" }, { Text: "row_count" }, { Text: "(" }, { Text: ")" }, .. var alias] => alias switch
            {
                [] => new(MySqlPartKind.RowCount) { Name = statement[text.Ranges[1].Start..text.Ranges[3].End] },
                [{ IsName: true }] or [{ Text: "as" }, _] => new(MySqlPartKind.RowCount) { Name = GetName(tokens.Length - 1) },
                _ => null,
            },
            _ => ReadOnlySqlParser.IsMySqlQuery(RemoveLockingClause(tokens)) ? new(MySqlPartKind.Query) : null,
        };

        string GetName(int position) => tokens[position].Kind == SqlTokenKind.Word ? statement[text.Ranges[position]] : tokens[position].Text;
    }

    /// <summary>The worker sends queries of its own between the statements, and keeps their state in variables.</summary>
    private static bool DependsOnWorkerStatements(SqlToken token) => token.Matches("found_rows") || (token.Kind == SqlTokenKind.Value
        && token.Text.ToLowerInvariant() is var name
        && (name.StartsWith("@cavra_", StringComparison.Ordinal) || name.Split('@', '.')[^1] is "identity" or "last_insert_id" or "warning_count"));

    private static SqlToken[] RemoveLockingClause(SqlToken[] tokens) =>
        Array.Find(LockingClauses, words => tokens.TakeLast(words.Length).Select(token => token.IsString ? "" : token.Text).SequenceEqual(words))
            is { } clause ? tokens[..^clause.Length] : tokens;

    private static IEnumerable<SqlToken[]> SplitAssignments(SqlToken[] tokens)
    {
        var start = 0;
        var depth = 0;
        foreach (var (index, token) in tokens.Index())
        {
            if (token.Matches("("))
                depth++;
            else if (token.Matches(")"))
                depth--;
            if (depth > 0 || !token.Matches(","))
                continue;

            yield return tokens[start..index];
            start = index + 1;
        }

        yield return tokens[start..];
    }

    private static bool IsAssignment(SqlToken[] tokens)
    {
        if (tokens is [{ Kind: SqlTokenKind.Word, Text: "session" or "local" }, .. var unscoped])
            tokens = unscoped;
        if (tokens is not [var target, { Kind: SqlTokenKind.Symbol, Text: "=" or ":=" }, .. var value])
            return false;

        if (target is { Kind: SqlTokenKind.Value, Text: ['@', not '@', ..] })
            return ReadOnlySqlParser.IsMySqlQuery([new(SqlTokenKind.Word, "select"), .. value]);

        var name = target.Text.ToLowerInvariant().Replace("@@session.", "", StringComparison.Ordinal).TrimStart('@');
        return !target.IsString && Settings.Contains(name) && value is [{ Kind: not SqlTokenKind.Symbol }];
    }
}
