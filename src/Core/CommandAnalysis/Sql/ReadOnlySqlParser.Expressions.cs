using System.Collections.Frozen;

namespace Cavra.Actors.CommandAnalysis.Sql;

/// <summary>The grammar of expressions. Operator precedence does not affect whether an expression writes, so it is ignored.</summary>
internal sealed partial class ReadOnlySqlParser
{
    private static readonly FrozenSet<string> TimeUnits = SqlVocabulary.CreateSet("microsecond second minute hour day week month quarter year");

    private static readonly FrozenSet<string> TypeSuffixes = SqlVocabulary.CreateSet("precision varying integer int");

    private static readonly FrozenSet<string> FrameWords =
        SqlVocabulary.CreateSet("rows range groups between and unbounded preceding following current row");

    private bool ParseExpressions() => ParseList(ParseExpression);

    private bool ParseExpression() => ParseNested(() =>
    {
        while (ParseOperand() && ParsePostfixOperators())
        {
            if (!AcceptBinaryOperator())
                return true;
        }

        return false;
    });

    private bool AcceptBinaryOperator()
    {
        if (Accept(_vocabulary.Operators) || AcceptAny("and", "or", "escape") || (IsMySql && AcceptAny("div", "mod", "xor"))
            || AcceptAll("is", "distinct", "from") || AcceptAll("is", "not", "distinct", "from")
            || (IsPostgres && AcceptAll("at", "time", "zone")))
            return true;
        var start = _position;
        SkipOptional("not");
        if (AcceptAny("like", "between") || _dialect switch
        {
            SqlDialect.Postgres => Accept("ilike") || AcceptAll("similar", "to"),
            SqlDialect.MySql => AcceptAny("regexp", "rlike"),
            _ => AcceptAny("glob", "regexp"),
        })
            return true;
        _position = start;
        return false;
    }

    private bool ParsePostfixOperators()
    {
        while (true)
        {
            bool? isParsed =
                Accept("in") || AcceptAll("not", "in") ? ParseParenthesized(ParseSubqueryOrExpressions)
                : Current.Is("is") && !Peek(1).Is("distinct") && !Peek(2).Is("distinct") ? ParseTruthTest()
                : Accept("collate") ? Advance(Current.IsName)
                : !IsMySql && AcceptAny("isnull", "notnull") ? true
                : IsPostgres && Accept("::") ? ParseType()
                : IsPostgres && Accept("[") ? ParseExpression() && (!Accept(":") || ParseExpression()) && Accept("]")
                // Accept only `.*`, because PostgreSQL treats `(x).f` as a call to the function `f`.
                : IsPostgres && AcceptAll(".", "*") ? true
                : null;
            if (isParsed != true)
                return isParsed is null;
        }
    }

    private bool ParseTruthTest() => Accept("is") && SkipOptional("not") && AcceptAny("null", "true", "false", "unknown");

    private bool ParseOperand()
    {
        while (Current.Is("not") || Current.Is("-") || Current.Is("+") || Current.Is("~") || (IsMySql && (Current.Is("!") || Current.Is("binary"))))
            _position++;
        if (Advance(Current.Kind == SqlTokenKind.Value || Current.IsString))
            return true;
        if (Current.Is("("))
            return ParseParenthesized(ParseSubqueryOrExpressions);
        if (Accept("case"))
            return ParseCase();
        if (Peek(1).Is("(") && Accept("cast"))
            return ParseParenthesized(() => ParseExpression() && Accept("as") && ParseType());
        if (Peek(1).Is("(") && (Accept("exists") || (IsPostgres && AcceptAny("any", "all", "some", "array", "row"))))
            return ParseParenthesized(ParseSubqueryOrExpressions);
        if (IsMySql && Peek(1).Is("(") && IsAtQuery(2) && AcceptAny("any", "all", "some"))
            return ParseParenthesized(ParseQuery);
        if (IsPostgres && AcceptAll("array", "["))
            return (Current.Is("]") || ParseExpressions()) && Accept("]");
        if (IsMySql && Accept("interval"))
            return ParseExpression() && Accept(TimeUnits);
        return IsAtFunctionCall() ? ParseFunctionCall() && ParseAggregateClauses() : ParseColumnOrTypedLiteral();
    }

    private bool ParseSubqueryOrExpressions() => IsAtQuery() ? ParseQuery() : ParseExpressions() && ParseQueryTail();

    private bool ParseCase()
    {
        if (!Current.Is("when") && !ParseExpression())
            return false;
        while (Accept("when"))
        {
            if (!ParseExpression() || !Accept("then") || !ParseExpression())
                return false;
        }

        return (!Accept("else") || ParseExpression()) && Accept("end");
    }

    private bool ParseColumnOrTypedLiteral()
    {
        var name = Current;
        if (!ParseIdentifier())
            return false;
        if (IsPostgres && name.Is("timestamp"))
            SkipTimeZone();
        if (Advance(Current.IsString))
        {
            Advance(name.Is("interval") && TimeUnits.Contains(Current.Text));
            return true;
        }

        while (Accept(".") && !Accept("*"))
        {
            // With sql_mode=ORACLE, MariaDB advances a sequence at s.nextval.
            if (!Current.IsName || (IsMySql && Current.Text.Equals("nextval", StringComparison.OrdinalIgnoreCase)))
                return false;
            _qualifiedColumns.Add((name.Text, Current.Text));
            name = _tokens[_position++];
        }

        return true;
    }

    private bool ParseType()
    {
        if (!Advance(IsIdentifier(Current) || Current.Is("binary")) || (Accept(".") && !ParseIdentifier()))
            return false;
        Accept(TypeSuffixes);
        if (Current.Is("(") && !ParseParenthesized(() => ParseList(() => Accept(SqlTokenKind.Value))))
            return false;
        SkipTimeZone();
        AcceptAll("[", "]");
        return true;
    }

    private void SkipTimeZone()
    {
        if (!AcceptAll("with", "time", "zone"))
            AcceptAll("without", "time", "zone");
    }

    private bool IsAtFunctionCall() => Current.Kind == SqlTokenKind.Word && (Peek(1).Is("(") || (Peek(1).Is(".") && Peek(3).Is("(")));

    private bool ParseFunctionCall()
    {
        // Allow `sys.format_bytes`, which is the same formatting function that MySQL 8 has built in.
        if ((IsPostgres && Current.Is("pg_catalog")) || (IsMySql && Current.Is("sys") && Peek(2).Is("format_bytes")))
            _position += Peek(1).Is(".") ? 2 : 0;
        var name = Current.Text;
        return Accept(_vocabulary.Functions) && ParseParenthesized(() => Current.Is(")") || Accept("*") || ParseArguments(name));
    }

    private bool ParseArguments(string function)
    {
        switch (function)
        {
            case "convert":
                return ParseExpression() && AcceptAny(",", "using") && ParseType();
            case "position":
                return ParseOperand() && Accept("in") && ParseExpression();
            case "trim" when SkipOptional("both", "leading", "trailing") && Accept("from"):
                return ParseExpression();
            default:
                break;
        }

        SkipOptional("distinct", "all");
        // FROM and FOR separate the arguments of extract, substring and trim. Elsewhere FOR could be part of NEXT VALUE FOR.
        return ParseList(ParseArgument)
            && (function is not ("extract" or "substring" or "substr" or "trim") || !Accept("from")
                || (ParseExpression() && (!Accept("for") || ParseExpression())))
            && ParseOrderBy() && (!IsMySql || !Accept("separator") || Accept(SqlTokenKind.String));
    }

    private bool ParseArgument()
    {
        if (IsPostgres && Peek(1).Is("=>") && ParseIdentifier())
            _position++;
        return ParseExpression();
    }

    private bool ParseAggregateClauses() =>
        (!AcceptAll("within", "group") || ParseParenthesized(ParseOrderBy))
        && (!AcceptAll("filter", "(", "where") || (ParseExpression() && Accept(")")))
        && (!Accept("over") || ParseIdentifier() || ParseParenthesized(ParseWindow));

    private bool ParseWindow()
    {
        if ((AcceptAll("partition", "by") && !ParseExpressions()) || !ParseOrderBy())
            return false;
        while (Current.Kind == SqlTokenKind.Value || (Current.Kind == SqlTokenKind.Word && FrameWords.Contains(Current.Text)))
            _position++;
        return true;
    }
}
