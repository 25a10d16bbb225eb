namespace Cavra.Actors.CommandAnalysis.Sql;

/// <summary>The grammar of PostgreSQL statements that change rows and have no other effect, so that a rollback leaves nothing behind.</summary>
internal sealed partial class ReadOnlySqlParser
{
    private bool AllowsRowChanges { get; init; }

    /// <summary>Whether a text has only queries, INSERT, UPDATE, DELETE and MERGE, and calls only known functions.</summary>
    public static bool ChangesOnlyRows(string sql, SqlDialect dialect) => SqlTokenizer.Tokenize(sql, dialect) is { IsStrict: true } tokens
        && new ReadOnlySqlParser(tokens.Items, dialect) { AllowsRowChanges = true }.ParseStatements();

    private bool TryConsumeRowChangeFunction() => AllowsRowChanges && TryConsumeAny(_vocabulary.ChangeFunctions);

    private bool IsAtRowChange() => AllowsRowChanges && Current is { Kind: SqlTokenKind.Word, Text: "insert" or "update" or "delete" or "merge" };

    private bool ParseRowChange()
    {
        var isParsed = _tokens[_position++].Text switch
        {
            "insert" => TryConsume("into") && ParseTableName() && (!TryConsume("as") || ParseIdentifier()) && ParseNewRows() && ParseOnConflict(),
            "update" => ParseTarget() && ParseAssignments() && ParseSourcesAndFilter("from"),
            "delete" => TryConsume("from") && ParseTarget() && ParseSourcesAndFilter("using"),
            _ => TryConsume("into") && ParseTarget() && TryConsume("using") && ParseTableReference() && TryConsume("on") && ParseExpression()
                && ParseMergeActions(),
        };
        return isParsed && (!TryConsume("returning") || ParseCommaSeparatedList(ParseSelectItem));
    }

    /// <summary>A rollback releases the locks of clauses such as <c>FOR UPDATE SKIP LOCKED</c>. The paging can also follow them.</summary>
    private bool ParseRowLocks()
    {
        if (!AllowsRowChanges || !Has(SqlGrammarRules.RowLocks) || !Current.Matches("for"))
            return true;

        while (TryConsume("for"))
        {
            var hasStrength = SkipOptional("no") && SkipOptional("key") && TryConsumeAny("update", "share");
            if (!hasStrength || (TryConsume("of") && !ParseCommaSeparatedList(ParseIdentifier)))
                return false;
            if (!TryConsumeSequence("skip", "locked"))
                SkipOptional("nowait");
        }

        return ParseSetOperationsAndPaging();
    }

    private bool ParseTarget() => SkipOptional("only") && ParseTableName() && ParseAlias(out _, []);

    private bool ParseSourcesAndFilter(string keyword) => (!TryConsume(keyword) || ParseCommaSeparatedList(ParseJoinedTables)) && ParseFilter();

    private bool ParseFilter() => !TryConsume("where") || ParseExpression();

    private bool ParseAssignments() => TryConsume("set") && ParseExpressionList();

    private bool ParseNewRows() =>
        (!Current.Matches("(") || IsAtQuery(1) || ParseColumnNames([]))
        && (!TryConsume("overriding") || (TryConsumeAny("system", "user") && TryConsume("value")))
        && (TryConsumeSequence("default", "values") || ParseWithDepthLimit(ParseQuery));

    private bool ParseOnConflict()
    {
        if (!TryConsumeSequence("on", "conflict"))
            return true;
        var hasTarget = TryConsumeSequence("on", "constraint")
            ? ParseIdentifier()
            : !Current.Matches("(") || (ParseParenthesized(ParseExpressionList) && ParseFilter());
        return hasTarget && TryConsume("do") && (TryConsume("nothing") || (TryConsume("update") && ParseAssignments() && ParseFilter()));
    }

    private bool ParseMergeActions()
    {
        while (TryConsume("when"))
        {
            var hasCondition = SkipOptional("not") && TryConsume("matched") && (!TryConsume("by") || TryConsumeAny("source", "target"))
                && (!TryConsume("and") || ParseExpression()) && TryConsume("then");
            if (!hasCondition || !ParseMergeAction())
                return false;
        }

        return true;
    }

    private bool ParseMergeAction() => TryConsume("update") ? ParseAssignments()
        : TryConsume("insert") ? ParseNewRows()
        : TryConsume("delete") || TryConsumeSequence("do", "nothing");
}
