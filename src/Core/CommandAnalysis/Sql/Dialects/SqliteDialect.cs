using static Cavra.Actors.CommandAnalysis.Sql.SqlVocabulary;

namespace Cavra.Actors.CommandAnalysis.Sql.Dialects;

/// <summary>The SQL of SQLite.</summary>
internal static class SqliteDialect
{
    private const SqlTokenRules Tokens =
        SqlTokenRules.BacktickNames | SqlTokenRules.BracketNames | SqlTokenRules.HexNumbers | SqlTokenRules.DotCommands;

    private const SqlGrammarRules Grammar =
        SqlGrammarRules.Pragmas | SqlGrammarRules.NullTests | SqlGrammarRules.StringAliases | SqlGrammarRules.TruncateFunction;

    private const string Functions = "char datetime glob group_concat hex if ifnull iif instr json json_array json_array_length json_each "
        + "json_extract json_group_array json_group_object json_object json_tree json_type json_valid julianday generate_series printf quote random "
        + "sqlite_version strftime string_agg timediff total trunc typeof unicode unixepoch pragma_database_list pragma_foreign_key_list "
        + "pragma_freelist_count pragma_index_info pragma_index_list pragma_page_count pragma_page_size pragma_table_info pragma_table_list "
        + "pragma_table_xinfo";

    public static readonly SqlDialect Instance = new(Tokens, Grammar, CreateVocabulary);

    private static SqlVocabulary CreateVocabulary() => new(
        CreateSet(CommonReserved, "full glob indexed isnull notnull"), CreateSet(CommonFunctions, Functions), CreateSet(CommonOperators, "=="))
    {
        PatternOperators = CreateSet("glob regexp"),
    };
}
