namespace Cavra.Actors.CommandAnalysis.Sql;

/// <summary>The grammar of changes that a server only plans. Planning can call functions, so they must be known too.</summary>
internal sealed partial class ReadOnlySqlParser
{
    /// <summary>Whether a text is one <c>EXPLAIN</c> without <c>ANALYZE</c>, of a query or a change to rows.</summary>
    public static bool OnlyExplains(string sql, SqlDialect dialect) => SqlTokenizer.Tokenize(sql, dialect) is { IsStrict: true } tokens
        && new ReadOnlySqlParser(tokens.Items, dialect) { AllowsRowChanges = true }.ParsePlanRequest();

    private bool ParsePlanRequest()
    {
        var hasOptions = Has(SqlGrammarRules.DescribeStatements) ? ParseMySqlPlanOptions() : TryConsume("explain") && ParseExplainOptions();
        if (!hasOptions || Enumerable.Range(0, _position).Any(EnablesAnalyze))
            return false;
        var isParsed = Has(SqlGrammarRules.DescribeStatements) ? ParseMySqlChange() : ParseQuery();
        return isParsed && Current.Kind == SqlTokenKind.End && !HasAttributeStyleFunctionCall();
    }

    private bool EnablesAnalyze(int index) => _tokens[index].Text is "analyze" or "analyse"
        && !(index + 1 < _position && _tokens[index + 1] is { Kind: SqlTokenKind.Word, Text: "false" or "off" });

    private bool ParseMySqlPlanOptions() => TryConsumeAny("explain", "describe", "desc") && SkipOptional("extended", "partitions")
        && (!TryConsumeSequence("format", "=") || ParseNameOrLiteral());

    private bool ParseMySqlChange()
    {
        if (TryConsumeAny("insert", "replace"))
            return ParseMySqlInsert();
        if (TryConsume("update"))
            return SkipOptional("ignore") && ParseCommaSeparatedList(ParseJoinedTables) && ParseAssignments() && ParseMySqlSelection();
        if (!TryConsume("delete"))
            return ParseQuery();
        return SkipOptional("ignore") && (Current.Matches("from") || ParseCommaSeparatedList(ParseTableName))
            && TryConsume("from") && ParseCommaSeparatedList(ParseJoinedTables) && ParseMySqlSelection();
    }

    private bool ParseMySqlInsert() => SkipOptional("ignore") && SkipOptional("into") && ParseTableName()
        && (Current.Matches("set") ? ParseAssignments() : ParseNewRows())
        && (!TryConsumeSequence("on", "duplicate", "key", "update") || ParseExpressionList());

    private bool ParseMySqlSelection() => ParseFilter() && ParseOrderBy() && (!TryConsume("limit") || TryConsumeKind(SqlTokenKind.Value));
}
