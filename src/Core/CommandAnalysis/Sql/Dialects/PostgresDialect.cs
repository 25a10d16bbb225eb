using static Cavra.Actors.CommandAnalysis.Sql.SqlVocabulary;

namespace Cavra.Actors.CommandAnalysis.Sql.Dialects;

/// <summary>The SQL of PostgreSQL.</summary>
internal static class PostgresDialect
{
    private const SqlTokenRules Tokens =
        SqlTokenRules.CarriageReturns | SqlTokenRules.NestedComments | SqlTokenRules.EscapeStrings | SqlTokenRules.DollarQuotes
        | SqlTokenRules.TruncatedNames | SqlTokenRules.CustomOperators | SqlTokenRules.MetaCommands;

    private const SqlGrammarRules Grammar =
        SqlGrammarRules.ShowSettings | SqlGrammarRules.ExplainOptions | SqlGrammarRules.TimeZones | SqlGrammarRules.SimilarTo
        | SqlGrammarRules.NullTests | SqlGrammarRules.CastOperator | SqlGrammarRules.Arrays | SqlGrammarRules.AttributeCalls
        | SqlGrammarRules.CatalogFunctions | SqlGrammarRules.NamedArguments | SqlGrammarRules.ValueFunctions | SqlGrammarRules.DistinctOn
        | SqlGrammarRules.GroupingSets | SqlGrammarRules.RowLocks | SqlGrammarRules.QuotedBodies;

    private const string Reserved = "analyse analyze any array asymmetric authorization binary both cast check collation column concurrently "
        + "constraint default deferrable do end fetch foreign freeze full grant ilike initially isnull lateral leading notnull offset only overlaps "
        + "placing primary references similar some symmetric tablesample to trailing unique variadic verbose";

    private const string Functions = "age array_agg array_append array_cat array_dims array_length array_lower array_position array_remove "
        + "array_to_json array_to_string array_upper bool_and bool_or btrim cardinality chr clock_timestamp convert_from current_database current_query "
        + "current_schema current_schemas current_setting date_bin date_part date_trunc decode div encode every generate_series generate_subscripts "
        + "host initcap json_agg json_array_elements json_array_elements_text json_array_length json_build_array json_build_object json_each "
        + "json_each_text json_extract_path json_extract_path_text json_object_agg json_object_keys json_typeof jsonb_agg jsonb_array_elements "
        + "jsonb_array_elements_text jsonb_array_length jsonb_build_array jsonb_build_object jsonb_each jsonb_each_text jsonb_extract_path "
        + "jsonb_extract_path_text jsonb_object_agg jsonb_object_keys jsonb_pretty jsonb_typeof justify_hours justify_interval make_date make_interval "
        + "mode mxid_age quote_ident quote_literal quote_nullable random regexp_match regexp_matches regexp_split_to_array regexp_split_to_table "
        + "row_to_json split_part starts_with statement_timestamp string_agg string_to_array strpos text timezone to_date to_hex to_json to_jsonb "
        + "to_number to_timestamp transaction_timestamp translate trunc unnest width_bucket "
        + "aclexplode col_description format_type has_database_privilege has_schema_privilege has_table_privilege inet_client_addr inet_client_port "
        + "inet_server_addr inet_server_port obj_description regclass shobj_description to_regclass txid_current_snapshot txid_snapshot_xmax "
        + "txid_snapshot_xmin pg_backend_pid pg_blocking_pids pg_column_size pg_conf_load_time pg_control_checkpoint pg_control_recovery "
        + "pg_control_system pg_current_logfile pg_current_snapshot pg_current_wal_flush_lsn pg_current_wal_insert_lsn pg_current_wal_lsn "
        + "pg_current_xlog_location pg_database_size pg_encoding_to_char pg_get_constraintdef pg_get_expr pg_get_function_arguments "
        + "pg_get_function_identity_arguments pg_get_function_result pg_get_functiondef pg_get_indexdef pg_get_serial_sequence pg_get_triggerdef "
        + "pg_get_partkeydef pg_get_ruledef pg_get_statisticsobjdef "
        + "pg_get_userbyid pg_get_viewdef pg_has_role pg_indexes_size pg_is_in_recovery pg_is_wal_replay_paused pg_last_wal_receive_lsn "
        + "pg_last_wal_replay_lsn pg_last_xact_replay_timestamp pg_last_xlog_receive_location pg_last_xlog_replay_location pg_ls_archive_statusdir "
        + "pg_ls_logdir pg_ls_tmpdir pg_ls_waldir pg_postmaster_start_time pg_relation_filenode pg_relation_filepath pg_relation_size pg_size_bytes "
        + "pg_size_pretty pg_snapshot_xmax pg_snapshot_xmin pg_stat_get_dead_tuples pg_stat_get_live_tuples pg_table_is_visible pg_table_size "
        + "pg_tablespace_location pg_tablespace_size pg_total_relation_size pg_typeof pg_wal_lsn_diff pg_walfile_name pg_xlog_location_diff";

    public static readonly SqlDialect Instance = new(Tokens, Grammar, CreateVocabulary);

    private static SqlVocabulary CreateVocabulary() => new(
        CreateSet(CommonReserved, Reserved),
        CreateSet(CommonFunctions, ServerFunctions, Functions),
        CreateSet(CommonOperators, "^ # ~ ~* !~ !~* ~~ ~~* !~~ !~~* @> <@ && #> #>> ? ?| ?& <<= >>="))
    {
        PatternOperators = CreateSet("ilike"),
        ChangeFunctions = CreateSet("gen_random_uuid uuidv4 uuidv7 jsonb_set jsonb_insert jsonb_strip_nulls array_prepend array_replace"),
    };
}
