using System.Collections.Frozen;
using Cavra.Actors.CommandAnalysis.Sql;

namespace Cavra.Actors.Runbooks.Databases.Engines.MySql;

internal sealed class MySqlStatementRules : SqlStatementRules
{
    private static readonly FrozenSet<string> ReadSettings = SqlVocabulary.CreateSet(
        "time_zone lc_time_names group_concat_max_len div_precision_increment max_statement_time max_execution_time lock_wait_timeout",
        "optimizer_switch optimizer_trace profiling sql_big_selects sql_safe_updates information_schema_stats_expiry");

    public override SqlStatementKind Classify(string[] words, string text) => words switch
    {
        // Triggers and functions are not allowed to commit.
        ["insert" or "update" or "delete" or "replace" or "select" or "with" or "do" or "(", ..] => SqlStatementKind.Transactional,
        ["load", "data" or "xml", ..] or ["create" or "drop", "temporary", ..] => SqlStatementKind.Transactional,
        ["set", "statement", ..] => Classify([.. words.SkipWhile(word => word != "for").Skip(1)], text),
        ["set", "password" or "default", ..] => SqlStatementKind.Immediate,
        ["set", ..] when words.Any(word => word.TrimStart('@').Split('.')[0] is "global" or "persist" or "persist_only") =>
            SqlStatementKind.Immediate,
        ["set", ..] when words.Any(word => word.EndsWith("autocommit", StringComparison.Ordinal)) => SqlStatementKind.End,
        ["set", ..] when words.Contains("(") => SqlStatementKind.Transactional,
        ["set" or "use" or "show" or "prepare" or "deallocate", ..] => SqlStatementKind.NoEffect,
        // These drop the old object first, or continue with their other objects after an error.
        ["create", "or", "replace", not "view", ..] or ["drop", "database" or "schema", ..] => SqlStatementKind.Compound,
        ["drop", ..] or [_, "user" or "role", ..] when words.Contains(",") => SqlStatementKind.Compound,
        ["grant" or "revoke", ..] when words.SkipWhile(word => word is not ("to" or "from")).Contains(",") => SqlStatementKind.Compound,
        ["alter" or "create" or "drop" or "rename" or "truncate" or "grant" or "revoke" or "kill", ..] => SqlStatementKind.Immediate,
        _ => SqlStatementKind.Compound,
    };

    /// <summary>MariaDB omits the number of changed rows if a statement returns rows.</summary>
    public override bool HasRowCount(string[] keywords, string text) => base.HasRowCount(keywords, text) && !keywords.Contains("returning");

    public override bool MayCommit(ImmutableArray<string> statements) =>
        statements.Any(statement => SqlStatementAnalyzer.ListWords(statement, MySqlEngine.Instance) is ["call", ..] or ["begin", "not", ..]);

    internal override string? ToQuery(List<SqlToken> tokens, string text)
    {
        if (tokens is [{ Text: "names" }, { Text: "utf8mb4" }])
            return "SELECT 'SET NAMES utf8mb4'";
        var depth = 0;
        var isTarget = true;
        foreach (var token in tokens)
        {
            if (isTarget && !IsTarget(token))
                return null;
            if (token.Matches("("))
                depth++;
            if (token.Matches(")"))
                depth--;
            isTarget = depth == 0 && token.Matches(",");
        }

        // The values are expressions, which the analysis must still see.
        return "SELECT " + text;
    }

    private static bool IsTarget(SqlToken token) => token switch
    {
        { Kind: SqlTokenKind.Value, Text: ['@', '@', .. var name] } =>
            ReadSettings.Contains(name.ToLowerInvariant().Replace("session.", "", StringComparison.Ordinal)),
        { Kind: SqlTokenKind.Value, Text: ['@', _, ..] } => true,
        _ => token.Kind == SqlTokenKind.Word && ReadSettings.Contains(token.Text),
    };
}
