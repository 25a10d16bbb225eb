using System.Collections.Frozen;
using static Cavra.Actors.CommandAnalysis.Sql.SqlVocabulary;

namespace Cavra.Actors.CommandAnalysis.Sql;

/// <summary>
/// Recognizes the subset of each dialect that cannot change anything. The grammar is an allow-list: it has no rule for INTO, locking clauses,
/// assignments, writing statements or unknown functions. Each Parse method returns false when the text is outside the subset.
/// </summary>
/// <remarks>Views, operators and overloads that are defined on the server are invisible here. The read-only transaction covers them.</remarks>
internal sealed partial class ReadOnlySqlParser
{
    private const int MaxDepth = 100;

    private static readonly FrozenSet<string> ExplainOptions =
        CreateSet("analyze analyse verbose costs settings buffers wal timing summary memory generic_plan format");

    private static readonly FrozenSet<string> ShowModifiers = CreateSet("all extended full global local session storage");

    private static readonly FrozenSet<string> ShowSubjects = CreateSet(
        "binary binlog character charset collation columns create databases engine engines errors events fields function grants index indexes keys",
        "master open plugins privileges procedure processlist profile profiles relaylog replica replicas schemas slave slaves status table tables",
        "triggers variables warnings");

    // These pragmas report a value when they have no argument. With an argument, most of them set it.
    private static readonly FrozenSet<string> ValuePragmas = CreateSet(
        "application_id auto_vacuum busy_timeout cache_size collation_list compile_options data_version database_list encoding foreign_keys",
        "freelist_count function_list journal_mode page_count page_size schema_version synchronous user_version wal_autocheckpoint");

    private static readonly FrozenSet<string> InspectionPragmas =
        CreateSet("foreign_key_check foreign_key_list index_info index_list index_xinfo integrity_check quick_check table_info table_list table_xinfo");

    private readonly IReadOnlyList<SqlToken> _tokens;
    private readonly SqlDialect _dialect;
    private readonly SqlVocabulary _vocabulary;
    private int _position;
    private int _depth;

    private ReadOnlySqlParser(IReadOnlyList<SqlToken> tokens, SqlDialect dialect) =>
        (_tokens, _dialect, _vocabulary) = (tokens, dialect, dialect.Vocabulary);

    private SqlToken Current => Peek(0);

    /// <summary>Whether a text has at least one statement, and all of its statements are in the read-only subset.</summary>
    public static bool IsReadOnly(string sql, SqlDialect dialect) =>
        SqlTokenizer.Tokenize(sql, dialect) is { IsStrict: true } tokens && new ReadOnlySqlParser(tokens.Items, dialect).ParseStatements();

    private bool ParseStatements()
    {
        do
        {
            if (!ParseStatement() || (Current.Kind != SqlTokenKind.End && !TryConsume(";")))
                return false;
            while (Current.Matches(";"))
                _position++;
        }
        while (Current.Kind != SqlTokenKind.End);
        return !HasAttributeStyleFunctionCall();
    }

    private bool ParseStatement()
    {
        if (Has(SqlGrammarRules.ShowSettings) && TryConsume("show"))
            return ParseShownSetting();
        if (Has(SqlGrammarRules.ExplainOptions) && TryConsume("explain"))
            return ParseExplainOptions() && ParseQuery();
        if (Has(SqlGrammarRules.DescribeStatements) && TryConsume("show"))
            return ParseMySqlShow();
        if (Has(SqlGrammarRules.DescribeStatements) && TryConsume("use"))
            return ParseIdentifier();
        if (Has(SqlGrammarRules.DescribeStatements) && TryConsumeAny("explain", "describe", "desc"))
            return ParseMySqlExplain();
        if (Has(SqlGrammarRules.Pragmas) && TryConsume("pragma"))
            return ParsePragma();
        if (Has(SqlGrammarRules.Pragmas) && TryConsume("explain"))
            return (!TryConsume("query") || TryConsume("plan")) && ParseQuery();
        // The client joins its -e arguments, so a leading parenthesis could turn the previous word into a function call.
        if (_dialect.Has(SqlTokenRules.ScanningClient) && Current.Matches("("))
            return false;
        return ParseQuery();
    }

    private bool Has(SqlGrammarRules rule) => _dialect.Has(rule);

    /// <summary>
    /// Parses the rest of a SHOW statement. Accepts several words, for settings such as TIME ZONE and for PgBouncer console commands.
    /// </summary>
    private bool ParseShownSetting()
    {
        var start = _position;
        while (Current.IsName || Current.Matches("."))
            _position++;
        return _position > start;
    }

    private bool ParseExplainOptions()
    {
        if (Current.Matches("(") && ExplainOptions.Contains(Peek(1).Text))
            return ParseParenthesized(() => ParseCommaSeparatedList(
                () => TryConsumeAny(ExplainOptions) && (Current.Matches(",") || Current.Matches(")") || ParseNameOrLiteral())));
        TryConsumeAny("analyze", "analyse");
        TryConsume("verbose");
        return true;
    }

    private bool ParseMySqlExplain()
    {
        if (TryConsume("for"))
            return TryConsume("connection") && TryConsumeKind(SqlTokenKind.Value);
        var hasOptions = TryConsumeAny("extended", "partitions", "analyze");
        if (TryConsumeSequence("format", "="))
            return ParseNameOrLiteral() && ParseQuery();
        return hasOptions || IsAtQuery()
            ? ParseQuery()
            : ParseTableName() && (!Current.IsName || ParseIdentifier());
    }

    private bool ParseMySqlShow()
    {
        TryConsumeAny(ShowModifiers);
        if (!TryConsumeAny(ShowSubjects))
            return false;
        while (!Current.Matches(";") && Current.Kind != SqlTokenKind.End)
        {
            if (TryConsume("where"))
                return ParseExpression();
            if (Current.Matches("into") || Current.Matches("next") || Current.Matches("nextval") || Current.Matches("select"))
                return false;
            if (!TryConsumeSequence("current_user", "(", ")") && !TryConsumeAny(".", ",") && !ParseNameOrLiteral())
                return false;
        }

        return true;
    }

    private bool ParsePragma()
    {
        if (Current.IsName && Peek(1).Matches("."))
            _position += 2;
        return TryConsumeAny(ValuePragmas) || (TryConsumeAny(InspectionPragmas) && (!Current.Matches("(") || ParseParenthesized(ParseNameOrLiteral)));
    }

    private bool ParseNameOrLiteral() =>
        TryConsumeKind(SqlTokenKind.Word) || TryConsumeKind(SqlTokenKind.QuotedName) || TryConsumeKind(SqlTokenKind.String)
            || TryConsumeKind(SqlTokenKind.Value);

    private bool ParseIdentifier() => AdvanceIf(IsIdentifier(Current));

    private bool IsIdentifier(SqlToken token) =>
        token.Kind == SqlTokenKind.QuotedName || (token.Kind == SqlTokenKind.Word && !_vocabulary.Reserved.Contains(token.Text));

    private bool ParseCommaSeparatedList(Func<bool> parseItem)
    {
        while (parseItem())
        {
            if (!TryConsume(","))
                return true;
        }

        return false;
    }

    private bool ParseParenthesized(Func<bool> parseContent) => TryConsume("(") && ParseWithDepthLimit(parseContent) && TryConsume(")");

    private bool ParseWithDepthLimit(Func<bool> parse)
    {
        var isParsed = ++_depth <= MaxDepth && parse();
        _depth--;
        return isParsed;
    }

    private SqlToken Peek(int offset) => _position + offset < _tokens.Count ? _tokens[_position + offset] : new SqlToken(SqlTokenKind.End, "");

    private bool TryConsume(string text) => AdvanceIf(Current.Matches(text));

    private bool TryConsumeKind(SqlTokenKind kind) => AdvanceIf(Current.Kind == kind);

    private bool TryConsumeAny(FrozenSet<string> texts) =>
        AdvanceIf(Current.Kind is SqlTokenKind.Word or SqlTokenKind.Symbol && texts.Contains(Current.Text));

    private bool TryConsumeAny(params ReadOnlySpan<string> texts) =>
        AdvanceIf(Current.Kind is SqlTokenKind.Word or SqlTokenKind.Symbol && texts.Contains(Current.Text));

    /// <summary>Consumes the whole sequence of keywords and symbols if it is next; otherwise consumes nothing.</summary>
    private bool TryConsumeSequence(params ReadOnlySpan<string> texts)
    {
        for (var i = 0; i < texts.Length; i++)
        {
            if (!Peek(i).Matches(texts[i]))
                return false;
        }

        _position += texts.Length;
        return true;
    }

    private bool AdvanceIf(bool isMatch)
    {
        _position += isMatch ? 1 : 0;
        return isMatch;
    }
}
