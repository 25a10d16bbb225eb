using static Cavra.Actors.CommandAnalysis.Sql.SqlVocabulary;

namespace Cavra.Actors.CommandAnalysis.Sql.Dialects;

/// <summary>The SQL of MySQL and MariaDB.</summary>
internal static class MySqlDialect
{
    private const SqlTokenRules Tokens =
        SqlTokenRules.HashComments | SqlTokenRules.SpacedDashComments | SqlTokenRules.ExecutableComments | SqlTokenRules.DoubleQuotedStrings
        | SqlTokenRules.BackslashEscapes | SqlTokenRules.BacktickNames | SqlTokenRules.Variables | SqlTokenRules.HexNumbers
        | SqlTokenRules.ScanningClient;

    private const SqlGrammarRules Grammar =
        SqlGrammarRules.DescribeStatements | SqlGrammarRules.PrefixOperators | SqlGrammarRules.QuantifiedSubqueries
        | SqlGrammarRules.IntervalExpressions | SqlGrammarRules.SequenceColumns | SqlGrammarRules.SysFunctions | SqlGrammarRules.Separators
        | SqlGrammarRules.Hints | SqlGrammarRules.StringAliases | SqlGrammarRules.DynamicSql | SqlGrammarRules.SchemasAreDatabases
        | SqlGrammarRules.TruncateFunction;

    private const string Reserved = "binary delimiter div dumpfile force ignore interval lateral lock mod nextval outfile partition procedure "
        + "regexp rlike separator straight_join use xor";

    private const string Functions =
        "adddate any_value bin char connection_id conv convert convert_tz crc32 curdate current_date curtime database "
        + "date_add date_format date_sub datediff day dayname dayofmonth dayofweek dayofyear elt field find_in_set format_bytes format_pico_time "
        + "found_rows from_days from_unixtime group_concat gtid_subset gtid_subtract hex hour if ifnull inet_aton inet_ntoa instr isnull json_array "
        + "json_arrayagg json_contains json_extract json_keys json_length json_object json_objectagg json_pretty json_unquote json_valid json_value "
        + "last_day lcase locate log2 microsecond mid minute month monthname quarter quote rand regexp_like schema sec_to_time second session_user "
        + "sha1 sha2 space std str_to_date strcmp subdate substring_index sysdate system_user time_format time_to_sec timediff timestampadd "
        + "timestampdiff to_days to_seconds truncate ucase unhex unix_timestamp user utc_date utc_time utc_timestamp week weekday year yearweek";

    public static readonly SqlDialect Instance = new(Tokens, Grammar, CreateVocabulary);

    private static SqlVocabulary CreateVocabulary() => new(
        CreateSet(CommonReserved, Reserved), CreateSet(CommonFunctions, ServerFunctions, Functions), CreateSet(CommonOperators, "^ && <=> div mod xor"))
    {
        PatternOperators = CreateSet("regexp rlike"),
        ChangeFunctions = CreateSet(
            "values json_set json_insert json_replace json_remove json_merge_patch json_array_append json_search from_base64 to_base64 uuid",
            "inet6_aton inet6_ntoa addtime subtime makedate regexp_instr uuid_to_bin bin_to_uuid"),
    };
}
