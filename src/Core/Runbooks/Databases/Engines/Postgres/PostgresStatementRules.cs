using System.Collections.Frozen;
using Cavra.Actors.CommandAnalysis.Sql;
using Cavra.Actors.Databases;
using Cavra.Actors.Runbooks.StepConnectors.Sql;

namespace Cavra.Actors.Runbooks.Databases.Engines.Postgres;

public sealed class PostgresStatementRules : SqlStatementRules
{
    private static readonly string[] ImmediateFunctions =
        ["setval", "dblink_exec", "pg_drop_replication_slot", "pg_create_physical_replication_slot", "pg_create_logical_replication_slot"];

    private static readonly FrozenSet<string> ReadSettings = SqlVocabulary.CreateSet(
        "search_path schema time timezone datestyle intervalstyle extra_float_digits bytea_output client_min_messages lc_monetary lc_numeric",
        "lc_time statement_timeout lock_timeout row_security work_mem jit random_page_cost seq_page_cost effective_cache_size",
        "join_collapse_limit from_collapse_limit max_parallel_workers_per_gather plan_cache_mode");

    public override bool CanFailPartway => false;

    public override bool SupportsOwnerRole => true;

    public static bool ChangesSession(string sql)
    {
        string[] words = [";", .. SqlStatementAnalyzer.ListWords(sql, PostgresEngine.Instance)];
        return words.Zip(words.Skip(1)).Any(pair => pair is (";", "set") or ("set_config", "("));
    }

    /// <summary>Returns whether PostgreSQL refuses to run the statement inside a transaction.</summary>
    public static bool IsStandalone(string sql) => SqlStatementAnalyzer.ListWords(sql, PostgresEngine.Instance)
        is ["vacuum", ..] or ["alter", "system", ..] or ["create" or "drop", "database" or "tablespace", ..]
        or ["create" or "drop" or "reindex", _, "concurrently", ..] or ["create", "unique", "index", "concurrently", ..]
        or ["reindex", "database" or "schema" or "system", ..] || PostgresBatches.IsCommittingBlock(sql);

    public override SqlStatementKind Classify(string[] words, string text) => words switch
    {
        ["set" or "reset" or "lock", ..] => SqlStatementKind.NoEffect,
        ["call", ..] or ["drop", "database", ..] => SqlStatementKind.Compound,
        ["do", ..] when text.Contains("commit", StringComparison.OrdinalIgnoreCase) || text.Contains("call", StringComparison.OrdinalIgnoreCase) =>
            SqlStatementKind.Compound,
        ["select", ..] when words.Any(ImmediateFunctions.Contains) => SqlStatementKind.Immediate,
        _ => SqlStatementKind.Transactional,
    };

    public override bool HasRowCount(string[] keywords, string text) =>
        keywords is ["set", ..] || PostgresRowScript.IsCheckingQuery(text) || base.HasRowCount(keywords, text);

    public override bool MayCommit(ImmutableArray<string> statements) => PostgresBatches.MayCommit(statements);

    public override bool IsAction(string sql) => SqlActionFinder.HasAction(sql);

    public override Func<SqlStatement, string?> CreateRoleSelector(PlannedDatabase database, ImmutableArray<SqlStatement> statements) =>
        PostgresOwnership.CreateRoleSelector(database, statements);

    internal override string? ToQuery(List<SqlToken> tokens, string text)
    {
        if (tokens is not [{ IsName: true, Text: var name }, var next, ..])
            return null;
        var literal = $"'SET {text.Replace("'", "''", StringComparison.Ordinal)}'";
        // A custom setting can select a tenant's rows, so it needs the same approval as the function.
        if (next.Matches("."))
            return $"SELECT set_config({literal})";
        return ReadSettings.Contains(name) || name.StartsWith("enable_", StringComparison.Ordinal) ? $"SELECT {literal}" : null;
    }
}
