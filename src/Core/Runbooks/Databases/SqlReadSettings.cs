using System.Collections.Frozen;
using Cavra.Actors.CommandAnalysis.Sql;

namespace Cavra.Actors.Runbooks.Databases;

/// <summary>Recognizes the <c>SET</c> statements that a read can have. None affects privileges, the transaction, or how SQL is parsed.</summary>
internal static class SqlReadSettings
{
    private static readonly FrozenSet<string> PostgresSettings = SqlVocabulary.CreateSet(
        "search_path schema time timezone datestyle intervalstyle extra_float_digits bytea_output client_min_messages lc_monetary lc_numeric",
        "lc_time statement_timeout lock_timeout row_security work_mem jit random_page_cost seq_page_cost effective_cache_size",
        "join_collapse_limit from_collapse_limit max_parallel_workers_per_gather plan_cache_mode");

    private static readonly FrozenSet<string> MySqlSettings = SqlVocabulary.CreateSet(
        "time_zone lc_time_names group_concat_max_len div_precision_increment max_statement_time max_execution_time lock_wait_timeout",
        "optimizer_switch optimizer_trace profiling sql_big_selects sql_safe_updates information_schema_stats_expiry");

    /// <summary>Returns a query that stands for such a setting in the analysis. Returns any other statement unchanged.</summary>
    public static string ToQuery(string statement, bool isPostgres)
    {
        var tokens = SqlTokenizer.Tokenize(statement, SqlScript.GetDialect(isPostgres));
        if (!tokens.IsStrict || tokens.Items is not [var first, var second, _, ..] || !first.Matches("set"))
            return statement;
        var start = second.Matches("session") || second.Matches("local") ? 2 : 1;
        var assignment = tokens.Items.Skip(start).ToList();
        var text = statement[tokens.Ranges[start].Start..];
        return (isPostgres ? ToPostgresQuery(assignment, text) : ToMySqlQuery(assignment, text)) ?? statement;
    }

    private static string? ToPostgresQuery(List<SqlToken> tokens, string text)
    {
        if (tokens is not [{ IsName: true, Text: var name }, var next, ..])
            return null;
        var literal = $"'SET {text.Replace("'", "''", StringComparison.Ordinal)}'";
        // A custom setting can select a tenant's rows, so it needs the same approval as the function.
        if (next.Matches("."))
            return $"SELECT set_config({literal})";
        return PostgresSettings.Contains(name) || name.StartsWith("enable_", StringComparison.Ordinal) ? $"SELECT {literal}" : null;
    }

    private static string? ToMySqlQuery(List<SqlToken> tokens, string text)
    {
        if (tokens is [{ Text: "names" }, { Text: "utf8mb4" }])
            return "SELECT 'SET NAMES utf8mb4'";
        var depth = 0;
        var isTarget = true;
        foreach (var token in tokens)
        {
            if (isTarget && !IsMySqlTarget(token))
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

    private static bool IsMySqlTarget(SqlToken token) => token switch
    {
        { Kind: SqlTokenKind.Value, Text: ['@', '@', .. var name] } =>
            MySqlSettings.Contains(name.ToLowerInvariant().Replace("session.", "", StringComparison.Ordinal)),
        { Kind: SqlTokenKind.Value, Text: ['@', _, ..] } => true,
        _ => token.Kind == SqlTokenKind.Word && MySqlSettings.Contains(token.Text),
    };
}
