using System.Collections.Frozen;

namespace Cavra.Actors.CommandAnalysis.Sql;

/// <summary>The keywords, functions and operators that read-only SQL may use in one dialect.</summary>
/// <param name="Reserved">Keywords that are never treated as identifiers.</param>
/// <param name="Functions">Built-in functions without side effects. Any other function may write, as <c>nextval</c> does.</param>
/// <param name="Operators">Built-in binary operators.</param>
public sealed record SqlVocabulary(FrozenSet<string> Reserved, FrozenSet<string> Functions, FrozenSet<string> Operators)
{
    internal const string CommonReserved = "all and as asc between by case collate create cross delete desc distinct else except exists for from "
        + "group having in inner insert intersect into is join left like limit natural not on or order outer returning right select set table then "
        + "union update using values when where window with";

    internal const string CommonFunctions = "abs avg ceil ceiling char_length character_length coalesce concat concat_ws count cume_dist date "
        + "dense_rank exp first_value floor format lag last_value lead length ln log log10 lower ltrim max min mod nth_value ntile nullif octet_length "
        + "percent_rank pi pow power rank replace round row_number rtrim sign sqrt substr substring sum time trim upper";

    internal const string ServerFunctions = "ascii bit_and bit_length bit_or current_time current_timestamp current_user extract greatest least left "
        + "localtime localtimestamp lpad md5 now position regexp_replace regexp_substr repeat reverse right rpad stddev stddev_pop stddev_samp "
        + "timestamp var_pop var_samp variance version percentile_cont percentile_disc to_char";

    internal const string CommonOperators = "+ - * / % = < > <= >= <> != || & | << >> -> ->>";

    /// <summary>The operators that can follow <c>NOT</c>, apart from <c>LIKE</c> and <c>BETWEEN</c>.</summary>
    public FrozenSet<string> PatternOperators { get; init; } = FrozenSet<string>.Empty;

    /// <summary>Further functions that a change to rows may call, because a rollback removes all of their effects.</summary>
    public FrozenSet<string> ChangeFunctions { get; init; } = FrozenSet<string>.Empty;

    /// <summary>Creates a set from space-separated word lists.</summary>
    public static FrozenSet<string> CreateSet(params string[] lists) => lists.SelectMany(list => list.Split(' ')).ToFrozenSet(StringComparer.Ordinal);
}
