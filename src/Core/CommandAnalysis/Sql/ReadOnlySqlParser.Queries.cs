using System.Collections.Frozen;

namespace Cavra.Actors.CommandAnalysis.Sql;

/// <summary>The grammar of queries and their FROM clauses.</summary>
internal sealed partial class ReadOnlySqlParser
{
    // Result columns of the known table functions. No built-in function with side effects has one of these names.
    private static readonly FrozenSet<string> FunctionColumns =
        SqlVocabulary.CreateSet("key value name size modification ordinality grantor grantee privilege_type is_grantable");

    // PostgreSQL functions that are called without parentheses. In a FROM clause they look like table names.
    private static readonly FrozenSet<string> ValueFunctions = SqlVocabulary.CreateSet(
        "current_catalog current_date current_role current_schema current_time current_timestamp current_user localtime localtimestamp",
        "session_user system_user user");

    private readonly List<(string Alias, HashSet<string> Columns)> _tableFunctions = [];
    private readonly HashSet<(string Qualifier, string Column)> _qualifiedColumns = [];

    /// <summary>PostgreSQL runs <c>g.f</c> as <c>f(g)</c> when <c>g</c> is a function in FROM and has no column <c>f</c>.</summary>
    private bool HasAttributeStyleFunctionCall()
    {
        var columns = _qualifiedColumns.ToLookup(c => c.Qualifier, c => c.Column, StringComparer.Ordinal);
        return Has(SqlGrammarRules.AttributeCalls)
            && _tableFunctions.Exists(f => columns[f.Alias].Any(c => !f.Columns.Contains(c) && !FunctionColumns.Contains(c)));
    }

    private bool IsAtQuery(int offset = 0) =>
        Peek(offset) is { Kind: SqlTokenKind.Word, Text: "select" or "with" or "values" or "table" };

    private bool ParseQuery()
    {
        if (TryConsume("with") && !(SkipOptional("recursive") && ParseCommaSeparatedList(ParseCommonTableExpression)))
            return false;
        return IsAtRowChange() ? ParseRowChange() : ParseQueryTerm() && ParseSetOperationsAndPaging() && ParseRowLocks();
    }

    private bool ParseCommonTableExpression() =>
        ParseIdentifier() && (!Current.Matches("(") || ParseColumnNames([])) && TryConsume("as")
        && SkipOptional("not") && SkipOptional("materialized") && ParseParenthesized(ParseQuery);

    private bool ParseQueryTerm() =>
        TryConsume("select") ? ParseSelect()
        : TryConsume("values") ? ParseCommaSeparatedList(() => SkipOptional("row") && ParseParenthesized(ParseExpressionList))
        : TryConsume("table") ? ParseTableName()
        : ParseParenthesized(ParseQuery);

    private bool ParseSetOperationsAndPaging()
    {
        while (TryConsumeAny("union", "intersect", "except"))
        {
            if (!SkipOptional("all", "distinct") || !ParseQueryTerm())
                return false;
        }

        return ParseOrderBy() && ParseOffset() && (!TryConsume("limit") || TryConsume("all") || ParseExpressionList()) && ParseOffset()
            && (!TryConsume("fetch")
                || (TryConsumeAny("first", "next") && TryConsumeKind(SqlTokenKind.Value) && TryConsumeAny("row", "rows") && TryConsume("only")));
    }

    private bool ParseOffset() => !TryConsume("offset") || (ParseExpression() && SkipOptional("row", "rows"));

    private bool ParseOrderBy() => !TryConsumeSequence("order", "by")
        || ParseCommaSeparatedList(
            () => ParseExpression() && SkipOptional("asc", "desc") && (!TryConsume("nulls") || TryConsumeAny("first", "last")));

    private bool ParseSelect()
    {
        if (Has(SqlGrammarRules.DistinctOn) && TryConsumeSequence("distinct", "on") && !ParseParenthesized(ParseExpressionList))
            return false;
        SkipOptional("all", "distinct");
        if (Has(SqlGrammarRules.Hints))
            SkipOptional("sql_no_cache", "sql_calc_found_rows", "straight_join");
        return (Current.Matches("from") || ParseCommaSeparatedList(ParseSelectItem))
            && (!TryConsume("from") || ParseCommaSeparatedList(ParseJoinedTables))
            && (!TryConsume("where") || ParseExpression())
            && (!TryConsumeSequence("group", "by") || ParseGroupBy())
            && (!TryConsume("having") || ParseExpression())
            && (!TryConsume("window")
                || ParseCommaSeparatedList(() => ParseIdentifier() && TryConsume("as") && ParseParenthesized(ParseWindowDefinition)));
    }

    private bool ParseSelectItem()
    {
        if (TryConsume("*"))
            return true;
        if (!ParseExpression())
            return false;
        if (TryConsume("as"))
            return Has(SqlGrammarRules.StringAliases) ? ParseIdentifier() || TryConsumeKind(SqlTokenKind.String) : AdvanceIf(Current.IsName);
        AdvanceIf(IsIdentifier(Current) || (Has(SqlGrammarRules.StringAliases) && Current.IsString));
        return true;
    }

    private bool ParseGroupBy() =>
        ParseCommaSeparatedList(
            () => Has(SqlGrammarRules.GroupingSets) && Peek(1).Matches("(") && TryConsumeAny("rollup", "cube")
                ? ParseParenthesized(ParseExpressionList)
                : ParseExpression())
        && (!TryConsume("with") || TryConsume("rollup"));

    private bool ParseJoinedTables() => ParseTableReference() && ParseJoins();

    private bool ParseJoins()
    {
        while (true)
        {
            var start = _position;
            SkipOptional("natural");
            SkipOptional("inner", "cross", "left", "right", "full");
            SkipOptional("outer");
            if (!TryConsumeAny("join", "straight_join"))
                return _position == start;
            if (!ParseTableReference() || (TryConsume("on") ? !ParseExpression() : TryConsume("using") && !ParseColumnNames([])))
                return false;
        }
    }

    private bool ParseTableReference()
    {
        SkipOptional("lateral", "only");
        if (Current.Matches("("))
            return ParseParenthesized(ParseSubqueryOrJoin) && ParseAlias(out _, []);
        if (IsAtFunctionCall())
            return ParseTableFunction();
        return ParseTableName() && ParseAlias(out _, [])
            && (!Has(SqlGrammarRules.Hints) || !TryConsumeAny("use", "force", "ignore") || (TryConsumeAny("index", "key") && ParseColumnNames([])));
    }

    private bool ParseSubqueryOrJoin() => IsAtQuery() ? ParseQuery() : ParseJoinedTables() && ParseSetOperationsAndPaging();

    private bool ParseTableName()
    {
        if (Has(SqlGrammarRules.ValueFunctions) && TryConsumeAny(ValueFunctions))
            return false;
        var name = Current;
        if (!ParseIdentifier())
            return false;
        while (TryConsume("."))
        {
            name = Current;
            if (!AdvanceIf(name.IsName))
                return false;
        }

        // SQLite runs a pragma when a query names it as a table, and `pragma_optimize` writes.
        return !Has(SqlGrammarRules.Pragmas) || !name.Text.StartsWith("pragma_", StringComparison.OrdinalIgnoreCase)
            || _vocabulary.Functions.Contains(name.Text);
    }

    private bool ParseTableFunction()
    {
        var name = Current.Matches("pg_catalog") ? Peek(2).Text : Current.Text;
        var columns = new HashSet<string>(StringComparer.Ordinal);
        // The server gives these special forms another name than the written one.
        if (name is "trim" or "extract" || !ParseFunctionCall() || (TryConsume("with") && !TryConsume("ordinality"))
            || !ParseAlias(out var alias, columns))
            return false;
        _tableFunctions.Add((alias ?? name, columns));
        return true;
    }

    private bool ParseAlias(out string? alias, HashSet<string> columns)
    {
        var isRequired = TryConsume("as");
        alias = IsIdentifier(Current) && (isRequired || !Current.Matches("offset")) ? _tokens[_position++].Text : null;
        return alias is null ? !isRequired : !Current.Matches("(") || ParseColumnNames(columns);
    }

    private bool ParseColumnNames(HashSet<string> names) => ParseParenthesized(() => ParseCommaSeparatedList(() =>
    {
        names.Add(Current.Text);
        return ParseIdentifier();
    }));

    /// <summary>Consumes one of the keywords if it is next. Always returns true, so that it can be chained.</summary>
    private bool SkipOptional(params ReadOnlySpan<string> keywords)
    {
        TryConsumeAny(keywords);
        return true;
    }
}
