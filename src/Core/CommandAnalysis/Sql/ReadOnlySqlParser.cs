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
        (_tokens, _dialect, _vocabulary) = (tokens, dialect, For(dialect));

    private bool IsPostgres => _dialect == SqlDialect.Postgres;

    private bool IsMySql => _dialect == SqlDialect.MySql;

    private SqlToken Current => Peek(0);

    /// <summary>Whether a text has at least one statement, and all of its statements are in the read-only subset.</summary>
    public static bool IsReadOnly(string sql, SqlDialect dialect) =>
        SqlTokenizer.Tokenize(sql, dialect) is { IsStrict: true } tokens && new ReadOnlySqlParser(tokens.Items, dialect).ParseStatements();

    private bool ParseStatements()
    {
        do
        {
            if (!ParseStatement() || (Current.Kind != SqlTokenKind.End && !Accept(";")))
                return false;
            while (Current.Is(";"))
                _position++;
        }
        while (Current.Kind != SqlTokenKind.End);
        return !CallsFunctionByAttribute();
    }

    private bool ParseStatement() => _dialect switch
    {
        SqlDialect.Postgres when Accept("show") => ParsePostgresShow(),
        SqlDialect.Postgres when Accept("explain") => ParseExplainOptions() && ParseQuery(),
        SqlDialect.MySql when Accept("show") => ParseMySqlShow(),
        SqlDialect.MySql when Accept("use") => ParseIdentifier(),
        SqlDialect.MySql when AcceptAny("explain", "describe", "desc") => ParseMySqlExplain(),
        // The client joins its -e arguments, so a leading parenthesis could turn the previous word into a function call.
        SqlDialect.MySql when Current.Is("(") => false,
        SqlDialect.Sqlite when Accept("pragma") => ParsePragma(),
        SqlDialect.Sqlite when Accept("explain") => (!Accept("query") || Accept("plan")) && ParseQuery(),
        _ => ParseQuery(),
    };

    /// <summary>
    /// Parses the rest of a SHOW statement. Accepts several words, for settings such as TIME ZONE and for PgBouncer console commands.
    /// </summary>
    private bool ParsePostgresShow()
    {
        var start = _position;
        while (Current.IsName || Current.Is("."))
            _position++;
        return _position > start;
    }

    private bool ParseExplainOptions()
    {
        if (Current.Is("(") && ExplainOptions.Contains(Peek(1).Text))
            return ParseParenthesized(() => ParseList(() => Accept(ExplainOptions) && (Current.Is(",") || Current.Is(")") || ParseNameOrLiteral())));
        AcceptAny("analyze", "analyse");
        Accept("verbose");
        return true;
    }

    private bool ParseMySqlExplain()
    {
        if (Accept("for"))
            return Accept("connection") && Accept(SqlTokenKind.Value);
        var hasOptions = AcceptAny("extended", "partitions", "analyze");
        if (AcceptAll("format", "="))
            return ParseNameOrLiteral() && ParseQuery();
        return hasOptions || IsAtQuery()
            ? ParseQuery()
            : ParseTableName() && (!Current.IsName || ParseIdentifier());
    }

    private bool ParseMySqlShow()
    {
        Accept(ShowModifiers);
        if (!Accept(ShowSubjects))
            return false;
        while (!Current.Is(";") && Current.Kind != SqlTokenKind.End)
        {
            if (Accept("where"))
                return ParseExpression();
            if (Current.Is("into") || Current.Is("next") || Current.Is("nextval") || Current.Is("select"))
                return false;
            if (!AcceptAll("current_user", "(", ")") && !AcceptAny(".", ",") && !ParseNameOrLiteral())
                return false;
        }

        return true;
    }

    private bool ParsePragma()
    {
        if (Current.IsName && Peek(1).Is("."))
            _position += 2;
        return Accept(ValuePragmas) || (Accept(InspectionPragmas) && (!Current.Is("(") || ParseParenthesized(ParseNameOrLiteral)));
    }

    private bool ParseNameOrLiteral() =>
        Accept(SqlTokenKind.Word) || Accept(SqlTokenKind.QuotedName) || Accept(SqlTokenKind.String) || Accept(SqlTokenKind.Value);

    private bool ParseIdentifier() => Advance(IsIdentifier(Current));

    private bool IsIdentifier(SqlToken token) =>
        token.Kind == SqlTokenKind.QuotedName || (token.Kind == SqlTokenKind.Word && !_vocabulary.Reserved.Contains(token.Text));

    private bool ParseList(Func<bool> parseItem)
    {
        while (parseItem())
        {
            if (!Accept(","))
                return true;
        }

        return false;
    }

    private bool ParseParenthesized(Func<bool> parseContent) => Accept("(") && ParseNested(parseContent) && Accept(")");

    private bool ParseNested(Func<bool> parse)
    {
        var isParsed = ++_depth <= MaxDepth && parse();
        _depth--;
        return isParsed;
    }

    private SqlToken Peek(int offset) => _position + offset < _tokens.Count ? _tokens[_position + offset] : new SqlToken(SqlTokenKind.End, "");

    private bool Accept(string text) => Advance(Current.Is(text));

    private bool Accept(SqlTokenKind kind) => Advance(Current.Kind == kind);

    private bool Accept(FrozenSet<string> texts) => Advance(Current.Kind is SqlTokenKind.Word or SqlTokenKind.Symbol && texts.Contains(Current.Text));

    private bool AcceptAny(params ReadOnlySpan<string> texts) =>
        Advance(Current.Kind is SqlTokenKind.Word or SqlTokenKind.Symbol && texts.Contains(Current.Text));

    /// <summary>Consumes the whole sequence of keywords and symbols if it is next; otherwise consumes nothing.</summary>
    private bool AcceptAll(params ReadOnlySpan<string> texts)
    {
        for (var i = 0; i < texts.Length; i++)
        {
            if (!Peek(i).Is(texts[i]))
                return false;
        }

        _position += texts.Length;
        return true;
    }

    private bool Advance(bool isMatch)
    {
        _position += isMatch ? 1 : 0;
        return isMatch;
    }
}
