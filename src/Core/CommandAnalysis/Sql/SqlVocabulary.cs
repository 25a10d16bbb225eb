using System.Collections.Frozen;

namespace Cavra.Actors.CommandAnalysis.Sql;

/// <summary>The keywords, functions and operators that read-only SQL may use in one dialect.</summary>
/// <param name="Reserved">Keywords that are never treated as identifiers.</param>
/// <param name="Functions">Built-in functions without side effects. Any other function may write, as <c>nextval</c> does.</param>
/// <param name="Operators">Built-in binary operators.</param>
internal sealed record SqlVocabulary(FrozenSet<string> Reserved, FrozenSet<string> Functions, FrozenSet<string> Operators)
{
    private const string CommonReserved = "all and as asc between by case collate create cross delete desc distinct else except exists for from "
        + "group having in inner insert intersect into is join left like limit natural not on or order outer returning right select set table then "
        + "union update using values when where window with";

    private const string CommonFunctions = "abs avg ceil ceiling char_length character_length coalesce concat concat_ws count cume_dist date "
        + "dense_rank exp first_value floor format lag last_value lead length ln log log10 lower ltrim max min mod nth_value ntile nullif octet_length "
        + "percent_rank pi pow power rank replace round row_number rtrim sign sqrt substr substring sum time trim upper";

    private const string ServerFunctions = "ascii bit_and bit_length bit_or current_time current_timestamp current_user extract greatest least left "
        + "localtime localtimestamp lpad md5 now position regexp_replace regexp_substr repeat reverse right rpad stddev stddev_pop stddev_samp "
        + "timestamp var_pop var_samp variance version percentile_cont percentile_disc to_char";

    private const string CommonOperators = "+ - * / % = < > <= >= <> != || & | << >> -> ->>";

    private const string PostgresReserved = "analyse analyze any array asymmetric authorization binary both cast check collation column concurrently "
        + "constraint default deferrable do end fetch foreign freeze full grant ilike initially isnull lateral leading notnull offset only overlaps "
        + "placing primary references similar some symmetric tablesample to trailing unique variadic verbose";

    private const string PostgresFunctions = "age array_agg array_append array_cat array_dims array_length array_lower array_position array_remove "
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

    private const string MySqlReserved = "binary delimiter div dumpfile force ignore interval lateral lock mod nextval outfile partition procedure "
        + "regexp rlike separator straight_join use xor";

    private const string MySqlFunctions =
        "adddate any_value bin char connection_id conv convert convert_tz crc32 curdate current_date curtime database "
        + "date_add date_format date_sub datediff day dayname dayofmonth dayofweek dayofyear elt field find_in_set format_bytes format_pico_time "
        + "found_rows from_days from_unixtime group_concat gtid_subset gtid_subtract hex hour if ifnull inet_aton inet_ntoa instr isnull json_array "
        + "json_arrayagg json_contains json_extract json_keys json_length json_object json_objectagg json_pretty json_unquote json_valid json_value "
        + "last_day lcase locate log2 microsecond mid minute month monthname quarter quote rand regexp_like schema sec_to_time second session_user "
        + "sha1 sha2 space std str_to_date strcmp subdate substring_index sysdate system_user time_format time_to_sec timediff timestampadd "
        + "timestampdiff to_days to_seconds truncate ucase unhex unix_timestamp user utc_date utc_time utc_timestamp week weekday year yearweek";

    private const string SqliteFunctions = "char datetime glob group_concat hex if ifnull iif instr json json_array json_array_length json_each "
        + "json_extract json_group_array json_group_object json_object json_tree json_type json_valid julianday generate_series printf quote random "
        + "sqlite_version strftime string_agg timediff total trunc typeof unicode unixepoch pragma_database_list pragma_foreign_key_list "
        + "pragma_freelist_count pragma_index_info pragma_index_list pragma_page_count pragma_page_size pragma_table_info pragma_table_list "
        + "pragma_table_xinfo";

    private static readonly SqlVocabulary Postgres = new(
        CreateSet(CommonReserved, PostgresReserved),
        CreateSet(CommonFunctions, ServerFunctions, PostgresFunctions),
        CreateSet(CommonOperators, "^ # ~ ~* !~ !~* ~~ ~~* !~~ !~~* @> <@ && #> #>> ? ?| ?& <<= >>="));

    private static readonly SqlVocabulary MySql = new(
        CreateSet(CommonReserved, MySqlReserved), CreateSet(CommonFunctions, ServerFunctions, MySqlFunctions),
        CreateSet(CommonOperators, "^ && <=>"));

    private static readonly SqlVocabulary Sqlite = new(
        CreateSet(CommonReserved, "full glob indexed isnull notnull"), CreateSet(CommonFunctions, SqliteFunctions), CreateSet(CommonOperators, "=="));

    public static SqlVocabulary ForDialect(SqlDialect dialect) => dialect switch
    {
        SqlDialect.Postgres => Postgres,
        SqlDialect.MySql => MySql,
        _ => Sqlite,
    };

    /// <summary>Creates a set from space-separated word lists.</summary>
    public static FrozenSet<string> CreateSet(params string[] lists) => lists.SelectMany(list => list.Split(' ')).ToFrozenSet(StringComparer.Ordinal);
}
