using System.Collections.Frozen;

namespace Cavra.Actors.CommandAnalysis.Sql;

/// <summary>The grammar of expressions. Operator precedence does not affect whether an expression writes, so it is ignored.</summary>
internal sealed partial class ReadOnlySqlParser
{
    private static readonly FrozenSet<string> TimeUnits = SqlVocabulary.CreateSet("microsecond second minute hour day week month quarter year");

    private static readonly FrozenSet<string> TypeSuffixes = SqlVocabulary.CreateSet("precision varying integer int");

    private static readonly FrozenSet<string> WindowFrameKeywords =
        SqlVocabulary.CreateSet("rows range groups between and unbounded preceding following current row");

    private bool ParseExpressionList() => ParseCommaSeparatedList(ParseExpression);

    private bool ParseExpression() => ParseWithDepthLimit(() =>
    {
        while (ParseOperand() && ParsePostfixOperators())
        {
            if (!TryConsumeBinaryOperator())
                return true;
        }

        return false;
    });

    private bool TryConsumeBinaryOperator()
    {
        if (TryConsumeAny(_vocabulary.Operators) || TryConsumeAny("and", "or", "escape")
            || TryConsumeSequence("is", "distinct", "from") || TryConsumeSequence("is", "not", "distinct", "from")
            || (Has(SqlGrammarRules.TimeZones) && TryConsumeSequence("at", "time", "zone")))
            return true;
        var start = _position;
        SkipOptional("not");
        if (TryConsumeAny("like", "between") || TryConsumeAny(_vocabulary.PatternOperators)
            || (Has(SqlGrammarRules.SimilarTo) && TryConsumeSequence("similar", "to")))
            return true;
        _position = start;
        return false;
    }

    private bool ParsePostfixOperators()
    {
        while (true)
        {
            bool? isParsed =
                TryConsume("in") || TryConsumeSequence("not", "in") ? ParseParenthesized(ParseSubqueryOrExpressions)
                : Current.Matches("is") && !Peek(1).Matches("distinct") && !Peek(2).Matches("distinct") ? ParseTruthTest()
                : TryConsume("collate") ? AdvanceIf(Current.IsName)
                : Has(SqlGrammarRules.NullTests) && TryConsumeAny("isnull", "notnull") ? true
                : Has(SqlGrammarRules.CastOperator) && TryConsume("::") ? ParseTypeName()
                : Has(SqlGrammarRules.Arrays) && TryConsume("[") ? ParseExpression() && (!TryConsume(":") || ParseExpression()) && TryConsume("]")
                // Accept only `.*`, because PostgreSQL treats `(x).f` as a call to the function `f`.
                : Has(SqlGrammarRules.AttributeCalls) && TryConsumeSequence(".", "*") ? true
                : null;
            if (isParsed != true)
                return isParsed is null;
        }
    }

    private bool ParseTruthTest() => TryConsume("is") && SkipOptional("not") && TryConsumeAny("null", "true", "false", "unknown");

    private bool ParseOperand()
    {
        while (Current.Matches("not") || Current.Matches("-") || Current.Matches("+") || Current.Matches("~")
            || (Has(SqlGrammarRules.PrefixOperators) && (Current.Matches("!") || Current.Matches("binary"))))
            _position++;
        if (AdvanceIf(Current.Kind == SqlTokenKind.Value || Current.IsString) || (AllowsRowChanges && TryConsume("default")))
            return true;
        if (Current.Matches("("))
            return ParseParenthesized(ParseSubqueryOrExpressions);
        if (TryConsume("case"))
            return ParseCaseExpression();
        if (Peek(1).Matches("(") && TryConsume("cast"))
            return ParseParenthesized(() => ParseExpression() && TryConsume("as") && ParseTypeName());
        if (Peek(1).Matches("(") && (TryConsume("exists") || (Has(SqlGrammarRules.Arrays) && TryConsumeAny("any", "all", "some", "array", "row"))))
            return ParseParenthesized(ParseSubqueryOrExpressions);
        if (Has(SqlGrammarRules.QuantifiedSubqueries) && Peek(1).Matches("(") && IsAtQuery(2) && TryConsumeAny("any", "all", "some"))
            return ParseParenthesized(ParseQuery);
        if (Has(SqlGrammarRules.Arrays) && TryConsumeSequence("array", "["))
            return (Current.Matches("]") || ParseExpressionList()) && TryConsume("]");
        if (Has(SqlGrammarRules.IntervalExpressions) && TryConsume("interval"))
            return ParseExpression() && TryConsumeAny(TimeUnits);
        return IsAtFunctionCall() ? ParseFunctionCall() && ParseAggregateClauses() : ParseColumnOrTypedLiteral();
    }

    private bool ParseSubqueryOrExpressions() => IsAtQuery() ? ParseQuery() : ParseExpressionList() && ParseSetOperationsAndPaging();

    private bool ParseCaseExpression()
    {
        if (!Current.Matches("when") && !ParseExpression())
            return false;
        while (TryConsume("when"))
        {
            if (!ParseExpression() || !TryConsume("then") || !ParseExpression())
                return false;
        }

        return (!TryConsume("else") || ParseExpression()) && TryConsume("end");
    }

    private bool ParseColumnOrTypedLiteral()
    {
        var name = Current;
        if (!ParseIdentifier())
            return false;
        if (Has(SqlGrammarRules.TimeZones) && name.Matches("timestamp"))
            SkipTimeZone();
        if (AdvanceIf(Current.IsString))
        {
            AdvanceIf(name.Matches("interval") && TimeUnits.Contains(Current.Text));
            return true;
        }

        while (TryConsume(".") && !TryConsume("*"))
        {
            // With sql_mode=ORACLE, MariaDB advances a sequence at s.nextval.
            if (!Current.IsName || (Has(SqlGrammarRules.SequenceColumns) && Current.Text.Equals("nextval", StringComparison.OrdinalIgnoreCase)))
                return false;
            _qualifiedColumns.Add((name.Text, Current.Text));
            name = _tokens[_position++];
        }

        return true;
    }

    private bool ParseTypeName()
    {
        if (!AdvanceIf(IsIdentifier(Current) || Current.Matches("binary")) || (TryConsume(".") && !ParseIdentifier()))
            return false;
        TryConsumeAny(TypeSuffixes);
        if (Current.Matches("(") && !ParseParenthesized(() => ParseCommaSeparatedList(() => TryConsumeKind(SqlTokenKind.Value))))
            return false;
        SkipTimeZone();
        TryConsumeSequence("[", "]");
        return true;
    }

    private void SkipTimeZone()
    {
        if (!TryConsumeSequence("with", "time", "zone"))
            TryConsumeSequence("without", "time", "zone");
    }

    private bool IsAtFunctionCall() => Current.Kind == SqlTokenKind.Word && (Peek(1).Matches("(") || (Peek(1).Matches(".") && Peek(3).Matches("(")));

    private bool ParseFunctionCall()
    {
        // Allow `sys.format_bytes`, which is the same formatting function that MySQL 8 has built in.
        if ((Has(SqlGrammarRules.CatalogFunctions) && Current.Matches("pg_catalog"))
            || (Has(SqlGrammarRules.SysFunctions) && Current.Matches("sys") && Peek(2).Matches("format_bytes")))
            _position += Peek(1).Matches(".") ? 2 : 0;
        var name = Current.Text;
        return (TryConsumeAny(_vocabulary.Functions) || TryConsumeRowChangeFunction())
            && ParseParenthesized(() => Current.Matches(")") || TryConsume("*") || ParseFunctionArguments(name));
    }

    private bool ParseFunctionArguments(string function)
    {
        switch (function)
        {
            case "convert":
                return ParseExpression() && TryConsumeAny(",", "using") && ParseTypeName();
            case "position":
                return ParseOperand() && TryConsume("in") && ParseExpression();
            case "trim" when SkipOptional("both", "leading", "trailing") && TryConsume("from"):
                return ParseExpression();
            default:
                break;
        }

        SkipOptional("distinct", "all");
        // FROM and FOR separate the arguments of extract, substring and trim. Elsewhere FOR could be part of NEXT VALUE FOR.
        return ParseCommaSeparatedList(ParseArgument)
            && (function is not ("extract" or "substring" or "substr" or "trim") || !TryConsume("from")
                || (ParseExpression() && (!TryConsume("for") || ParseExpression())))
            && ParseOrderBy() && (!Has(SqlGrammarRules.Separators) || !TryConsume("separator") || TryConsumeKind(SqlTokenKind.String));
    }

    private bool ParseArgument()
    {
        if (Has(SqlGrammarRules.NamedArguments) && Peek(1).Matches("=>") && ParseIdentifier())
            _position++;
        return ParseExpression();
    }

    private bool ParseAggregateClauses() =>
        (!TryConsumeSequence("within", "group") || ParseParenthesized(ParseOrderBy))
        && (!TryConsumeSequence("filter", "(", "where") || (ParseExpression() && TryConsume(")")))
        && (!TryConsume("over") || ParseIdentifier() || ParseParenthesized(ParseWindowDefinition));

    private bool ParseWindowDefinition()
    {
        if ((TryConsumeSequence("partition", "by") && !ParseExpressionList()) || !ParseOrderBy())
            return false;
        while (Current.Kind == SqlTokenKind.Value || (Current.Kind == SqlTokenKind.Word && WindowFrameKeywords.Contains(Current.Text)))
            _position++;
        return true;
    }
}
