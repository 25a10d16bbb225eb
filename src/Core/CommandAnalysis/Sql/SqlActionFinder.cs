using System.Collections.Frozen;

namespace Cavra.Actors.CommandAnalysis.Sql;

/// <summary>Finds PostgreSQL's administrative functions, which make a <c>SELECT</c> a change that no rollback undoes.</summary>
internal static class SqlActionFinder
{
    private static readonly FrozenSet<string> Functions = SqlVocabulary.CreateSet(
        "pg_terminate_backend pg_cancel_backend pg_reload_conf pg_rotate_logfile pg_promote pg_switch_wal pg_create_restore_point",
        "pg_wal_replay_pause pg_wal_replay_resume pg_drop_replication_slot pg_create_physical_replication_slot",
        "pg_create_logical_replication_slot pg_replication_slot_advance pg_stat_reset pg_stat_reset_shared",
        "pg_stat_reset_single_table_counters pg_stat_statements_reset setval nextval");

    public static bool HasAction(string sql)
    {
        var tokens = SqlTokenizer.Tokenize(sql, SqlDialect.Postgres).Items;
        return tokens.Zip(tokens.Skip(1)).Any(pair => pair.First.IsName && Functions.Contains(pair.First.Text) && pair.Second.Matches("("));
    }

    public static bool HasAction(AnalyzedCommand command) =>
        command.Program == "psql" && SqlArgumentExtractor.FindSqlArguments("psql", command.Arguments).Exists(sql => HasAction(sql.Word.Text));
}
