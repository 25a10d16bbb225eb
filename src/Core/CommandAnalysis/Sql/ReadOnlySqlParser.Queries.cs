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
    private bool CallsFunctionByAttribute()
    {
        var columns = _qualifiedColumns.ToLookup(c => c.Qualifier, c => c.Column, StringComparer.Ordinal);
        return IsPostgres && _tableFunctions.Exists(f => columns[f.Alias].Any(c => !f.Columns.Contains(c) && !FunctionColumns.Contains(c)));
    }

    private bool IsAtQuery(int offset = 0) =>
        Peek(offset) is { Kind: SqlTokenKind.Word, Text: "select" or "with" or "values" or "table" };

    private bool ParseQuery()
    {
        if (Accept("with") && !(SkipOptional("recursive") && ParseList(ParseCommonTableExpression)))
            return false;
        return ParseQueryTerm() && ParseQueryTail();
    }

    private bool ParseCommonTableExpression() =>
        ParseIdentifier() && (!Current.Is("(") || ParseColumnNames([])) && Accept("as")
        && SkipOptional("not") && SkipOptional("materialized") && ParseParenthesized(ParseQuery);

    private bool ParseQueryTerm() =>
        Accept("select") ? ParseSelect()
        : Accept("values") ? ParseList(() => SkipOptional("row") && ParseParenthesized(ParseExpressions))
        : Accept("table") ? ParseTableName()
        : ParseParenthesized(ParseQuery);

    private bool ParseQueryTail()
    {
        while (AcceptAny("union", "intersect", "except"))
        {
            if (!SkipOptional("all", "distinct") || !ParseQueryTerm())
                return false;
        }

        return ParseOrderBy() && ParseOffset() && (!Accept("limit") || Accept("all") || ParseExpressions()) && ParseOffset()
            && (!Accept("fetch") || (AcceptAny("first", "next") && Accept(SqlTokenKind.Value) && AcceptAny("row", "rows") && Accept("only")));
    }

    private bool ParseOffset() => !Accept("offset") || (ParseExpression() && SkipOptional("row", "rows"));

    private bool ParseOrderBy() => !AcceptAll("order", "by")
        || ParseList(() => ParseExpression() && SkipOptional("asc", "desc") && (!Accept("nulls") || AcceptAny("first", "last")));

    private bool ParseSelect()
    {
        if (IsPostgres && AcceptAll("distinct", "on") && !ParseParenthesized(ParseExpressions))
            return false;
        SkipOptional("all", "distinct");
        if (IsMySql)
            SkipOptional("sql_no_cache", "sql_calc_found_rows", "straight_join");
        return (Current.Is("from") || ParseList(ParseSelectItem))
            && (!Accept("from") || ParseList(ParseJoinedTables))
            && (!Accept("where") || ParseExpression())
            && (!AcceptAll("group", "by") || ParseGroupBy())
            && (!Accept("having") || ParseExpression())
            && (!Accept("window") || ParseList(() => ParseIdentifier() && Accept("as") && ParseParenthesized(ParseWindow)));
    }

    private bool ParseSelectItem()
    {
        if (Accept("*"))
            return true;
        if (!ParseExpression())
            return false;
        if (Accept("as"))
            return IsPostgres ? Advance(Current.IsName) : ParseIdentifier() || Accept(SqlTokenKind.String);
        Advance(IsIdentifier(Current) || (!IsPostgres && Current.IsString));
        return true;
    }

    private bool ParseGroupBy() =>
        ParseList(() => IsPostgres && Peek(1).Is("(") && AcceptAny("rollup", "cube") ? ParseParenthesized(ParseExpressions) : ParseExpression())
        && (!Accept("with") || Accept("rollup"));

    private bool ParseJoinedTables() => ParseTable() && ParseJoins();

    private bool ParseJoins()
    {
        while (true)
        {
            var start = _position;
            SkipOptional("natural");
            SkipOptional("inner", "cross", "left", "right", "full");
            SkipOptional("outer");
            if (!AcceptAny("join", "straight_join"))
                return _position == start;
            if (!ParseTable() || (Accept("on") ? !ParseExpression() : Accept("using") && !ParseColumnNames([])))
                return false;
        }
    }

    private bool ParseTable()
    {
        SkipOptional("lateral", "only");
        if (Current.Is("("))
            return ParseParenthesized(ParseSubqueryOrJoin) && ParseAlias(out _, []);
        if (IsAtFunctionCall())
            return ParseTableFunction();
        return ParseTableName() && ParseAlias(out _, [])
            && (!IsMySql || !AcceptAny("use", "force", "ignore") || (AcceptAny("index", "key") && ParseColumnNames([])));
    }

    private bool ParseSubqueryOrJoin() => IsAtQuery() ? ParseQuery() : ParseJoinedTables() && ParseQueryTail();

    private bool ParseTableName()
    {
        if (IsPostgres && Accept(ValueFunctions))
            return false;
        var name = Current;
        if (!ParseIdentifier())
            return false;
        while (Accept("."))
        {
            name = Current;
            if (!Advance(name.IsName))
                return false;
        }

        // SQLite runs a pragma when a query names it as a table, and `pragma_optimize` writes.
        return _dialect != SqlDialect.Sqlite || !name.Text.StartsWith("pragma_", StringComparison.OrdinalIgnoreCase)
            || _vocabulary.Functions.Contains(name.Text);
    }

    private bool ParseTableFunction()
    {
        var name = Current.Is("pg_catalog") ? Peek(2).Text : Current.Text;
        var columns = new HashSet<string>(StringComparer.Ordinal);
        // The server gives these special forms another name than the written one.
        if (name is "trim" or "extract" || !ParseFunctionCall() || (Accept("with") && !Accept("ordinality")) || !ParseAlias(out var alias, columns))
            return false;
        _tableFunctions.Add((alias ?? name, columns));
        return true;
    }

    private bool ParseAlias(out string? alias, HashSet<string> columns)
    {
        var isRequired = Accept("as");
        alias = IsIdentifier(Current) && (isRequired || !Current.Is("offset")) ? _tokens[_position++].Text : null;
        return alias is null ? !isRequired : !Current.Is("(") || ParseColumnNames(columns);
    }

    private bool ParseColumnNames(HashSet<string> names) => ParseParenthesized(() => ParseList(() =>
    {
        names.Add(Current.Text);
        return ParseIdentifier();
    }));

    /// <summary>Consumes one of the keywords if it is next. Always returns true, so that it can be chained.</summary>
    private bool SkipOptional(params ReadOnlySpan<string> keywords)
    {
        AcceptAny(keywords);
        return true;
    }
}
