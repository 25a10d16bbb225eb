using System.Buffers;
using Cavra.Actors.Runbooks;

namespace Cavra.Actors.CommandAnalysis.Sql;

/// <summary>
/// Splits SQL into tokens as the dialect's server does with default settings. It accepts any text, and reports whether the result is reliable.
/// </summary>
internal sealed class SqlTokenizer
{
    private const int LongTextLength = 16 * 1024;
    private const long TokenBytes = 48;

    // PostgreSQL truncates longer identifiers, so two different names could mean the same thing.
    private const int MaxNameBytes = 63;
    private const string OperatorCharacters = "+-*/<>=~!@#%^&|`?";

    private static readonly SearchValues<char> NonStandardOperatorCharacters = SearchValues.Create("~!@#%^&|`?");

    private static readonly SearchValues<char> ControlCharacters = SearchValues.Create(
        [.. Enumerable.Range(0, 256).Select(code => (char)code).Where(c => char.IsControl(c) && c is not ('\t' or '\n' or '\r'))]);

    private static readonly string[] LongSymbols = ["<=>", "->>", "->", "<=", ">=", "<>", "!=", "==", "||", "&&", "<<", ">>", ":=", "::"];

    // The mysql client can run these commands when they start a line, even inside a statement.
    private static readonly string[] LineCommands = ["system", "source", "tee", "pager", "edit", "connect", "charset"];

    private readonly string _text;
    private readonly SqlDialect _dialect;
    private readonly List<SqlToken> _tokens = [];
    private int _position;
    private bool _isAmbiguous;
    private bool _isUnusual;
    private bool _mayMisleadClient;

    private SqlTokenizer(string text, SqlDialect dialect) => (_text, _dialect) = (text, dialect);

    public static SqlTokenizeResult Tokenize(string text, SqlDialect dialect)
    {
        // A short text can belong to a static initializer, which must never be cancelled.
        if (text.Length >= LongTextLength)
            PlanningScope.Cancellation.ThrowIfCancellationRequested();
        return PlanningScope.GetOrCompute(
            (text, dialect), () => ReadTokens(text, dialect), tokens => (4L * text.Length) + (TokenBytes * tokens.Items.Count));
    }

    private static SqlTokenizeResult ReadTokens(string text, SqlDialect dialect)
    {
        var tokenizer = new SqlTokenizer(text, dialect) { _isUnusual = HasControlCharacters(text), _mayMisleadClient = DependsOnEncoding(text) };
        var ranges = new List<Range>();
        while (tokenizer._position < text.Length)
        {
            var start = tokenizer._position;
            tokenizer.ReadToken();
            if (tokenizer._tokens.Count > ranges.Count)
                ranges.Add(start..Math.Min(tokenizer._position, text.Length));
        }

        var isStrict = !tokenizer._isAmbiguous && !tokenizer._isUnusual;
        return new(tokenizer._tokens, tokenizer._isAmbiguous, isStrict && !tokenizer._mayMisleadClient)
        {
            Ranges = ranges,
            IsStrictForServer = isStrict,
        };
    }

    /// <summary>Finds backslashes or backticks that encodings such as GBK would merge into the character before.</summary>
    private static bool DependsOnEncoding(string text) =>
        !Ascii.IsValid(text) && text.Index().Any(c => c is { Item: '\\' or '`', Index: > 0 } && !char.IsAscii(text[c.Index - 1]));

    private static bool HasControlCharacters(string text) =>
        text.AsSpan().ContainsAny(ControlCharacters) || text.AsSpan().Count('\r') != text.AsSpan().Count("\r\n");

    private void ReadToken()
    {
        var c = Peek();
        if (c <= ' ')
            _position++;
        else if (c is '(' or ')' or ',' or ';')
            AddPunctuation(c);
        else if (IsWordStart(c))
            ReadWord();
        else if (IsAtText("--") || (c == '#' && Has(SqlTokenRules.HashComments)))
            ReadLineComment();
        else if (IsAtText("/*"))
            ReadBlockComment();
        else if (FindSecretNameEnd() is { } nameEnd)
            ReadSecret(nameEnd);
        else if (c == '\'' || (c == '"' && Has(SqlTokenRules.DoubleQuotedStrings)))
            ReadQuotedToken(SqlTokenKind.String, c, hasEscapes: Has(SqlTokenRules.BackslashEscapes));
        else if (IsNameQuote(c))
            ReadQuotedToken(SqlTokenKind.QuotedName, c == '[' ? ']' : c, hasEscapes: false);
        else if (c == '$' && Has(SqlTokenRules.DollarQuotes))
            ReadDollarStringOrParameter();
        else if (c == '\\')
            ReadClientCommand();
        else if (char.IsAsciiDigit(c) || (c == '.' && char.IsAsciiDigit(Peek(1))))
            ReadNumber();
        else if (c is '@' or '?' && Has(SqlTokenRules.Variables))
            AddToken(SqlTokenKind.Value, c == '?'
                ? _position + 1
                : FindEndOfSequence(_position, next => next is '@' or '.' or '_' || char.IsAsciiLetterOrDigit(next)));
        else
            ReadSymbol();
    }

    private bool IsNameQuote(char c) => c switch
    {
        '`' => Has(SqlTokenRules.BacktickNames),
        '[' => Has(SqlTokenRules.BracketNames),
        _ => c == '"',
    };

    private int? FindSecretNameEnd()
    {
        if (!IsAtText(":'"))
            return null;
        var end = FindEndOfSequence(_position + 2, c => char.IsAsciiLetterOrDigit(c) || c == '_');
        return _text.AsSpan(end).StartsWith("'" + SqlToken.SecretMarker) ? end : null;
    }

    private void ReadSecret(int nameEnd)
    {
        _tokens.Add(new SqlToken(SqlTokenKind.String, _text[(_position + 2)..nameEnd]) { IsSecret = true });
        _position = nameEnd + 1 + SqlToken.SecretMarker.Length;
    }

    private void ReadLineComment()
    {
        if (Has(SqlTokenRules.SpacedDashComments) && Peek() == '-' && Peek(2) > ' ')
        {
            // The server reads two minus signs here, but the client reads a comment at the start of a statement.
            _isAmbiguous = true;
            AddToken(SqlTokenKind.Symbol, _position + 1);
            return;
        }

        var length = _text.AsSpan(_position).IndexOfAny(Has(SqlTokenRules.CarriageReturns) ? "\n\r" : "\n");
        SkipComment(length < 0 ? _text.Length : _position + length);
    }

    private void ReadBlockComment()
    {
        if (Has(SqlTokenRules.ExecutableComments) && (Peek(2) is '!' or '+' || IsAtText("/*M!")))
        {
            // Whether the server executes or skips the content depends on its version. Read it as code.
            _isAmbiguous = true;
            _position = FindEndOfSequence(_position + (Peek(2) == 'M' ? 4 : 3), char.IsAsciiDigit);
            return;
        }

        var (depth, end) = (1, _position + 2);
        while (depth > 0 && end < _text.Length)
        {
            var change = _text.AsSpan(end) switch
            {
                ['*', '/', ..] => -1,
                ['/', '*', ..] when Has(SqlTokenRules.NestedComments) => 1,
                _ => 0,
            };
            depth += change;
            end += change == 0 ? 1 : 2;
        }

        _isUnusual |= depth > 0;
        SkipComment(end);
    }

    private void SkipComment(int end)
    {
        // The mysql client scans comments with its own rules before the server sees them.
        var content = _text.AsSpan(_position + 1, end - _position - 1);
        _mayMisleadClient |= Has(SqlTokenRules.ScanningClient) && content.ContainsAny("'\"`\\;");
        _isUnusual |= Has(SqlTokenRules.ExecutableComments) && content.Contains("/*", StringComparison.Ordinal);
        _position = end;
    }

    /// <summary>Reads a quoted string or identifier.</summary>
    /// <param name="hasEscapes">Whether a backslash escapes the next character by default.</param>
    /// <param name="isEscapeString">Whether backslash escapes apply regardless of settings, as in PostgreSQL's <c>E'...'</c>.</param>
    private void ReadQuotedToken(SqlTokenKind kind, char quote, bool hasEscapes, bool isEscapeString = false)
    {
        var value = new StringBuilder();
        var backslashes = 0;
        var dependsOnSettings = Has(SqlTokenRules.BackslashEscapes) || (Has(SqlTokenRules.EscapeStrings) && kind == SqlTokenKind.String);
        for (_position++; _position < _text.Length; _position++)
        {
            // Only quotes, backslashes and what follows a backslash need a closer look.
            if (backslashes == 0)
            {
                var rest = _text.AsSpan(_position);
                var plainLength = rest.IndexOfAny(quote, '\\') is >= 0 and var next ? next : rest.Length - 1;
                value.Append(_text, _position, plainLength);
                _position += plainLength;
            }

            var c = Peek();
            var isAfterEscape = backslashes % 2 == 1;
            backslashes = c == '\\' ? backslashes + 1 : 0;
            // NO_BACKSLASH_ESCAPES, ANSI_QUOTES and standard_conforming_strings decide whether this quote ends the token.
            _isAmbiguous |= isAfterEscape && c == quote && !isEscapeString && dependsOnSettings;
            _isUnusual |= isAfterEscape && (c == quote || c is '\n' or '\r');
            if (c != quote || (hasEscapes && isAfterEscape))
                value.Append(c);
            else if (Peek(1) == quote && quote != ']')
                value.Append(_text[++_position]);
            else
                break;
        }

        _isUnusual |= _position++ >= _text.Length || (kind == SqlTokenKind.QuotedName && IsIdentifierTooLong(value.ToString()));
        _tokens.Add(new SqlToken(kind, value.ToString()));
    }

    private void ReadDollarStringOrParameter()
    {
        if (char.IsAsciiDigit(Peek(1)))
        {
            AddToken(SqlTokenKind.Value, FindEndOfSequence(_position + 1, char.IsAsciiDigit));
            _isUnusual |= IsWordPart(Peek());
            return;
        }

        var tagEnd = FindEndOfSequence(_position + 1, c => c != '$' && IsWordPart(c));
        if (tagEnd == _text.Length || _text[tagEnd] != '$')
        {
            AddToken(SqlTokenKind.Symbol, _position + 1);
            return;
        }

        var tag = _text[_position..(tagEnd + 1)];
        var end = _text.IndexOf(tag, tagEnd + 1, StringComparison.Ordinal);
        _isUnusual |= end < 0 || !Ascii.IsValid(tag);
        _tokens.Add(new SqlToken(SqlTokenKind.DollarString, _text[(tagEnd + 1)..(end < 0 ? _text.Length : end)]));
        _position = end < 0 ? _text.Length : end + tag.Length;
    }

    private void ReadClientCommand()
    {
        if (Has(SqlTokenRules.ScanningClient) && Peek(1) is 'G' or 'g')
        {
            _tokens.Add(new SqlToken(SqlTokenKind.Symbol, ";"));
            _position += 2;
            return;
        }

        // SQL may follow the command on the same line.
        _isAmbiguous = true;
        _position++;
        AddToken(SqlTokenKind.ClientCommand, FindEndOfSequence(_position, c => c != '\n'));
    }

    private void ReadNumber()
    {
        var isHex = IsAtText("0x") && char.IsAsciiHexDigit(Peek(2)) && Has(SqlTokenRules.HexNumbers);
        var end = isHex ? FindEndOfSequence(_position + 2, char.IsAsciiHexDigit) : FindEndOfSequence(_position, char.IsAsciiDigit);
        if (!isHex && Peek(end - _position) == '.')
            end = FindEndOfSequence(end + 1, char.IsAsciiDigit);
        var digits = end + (Peek(end - _position + 1) is '+' or '-' ? 2 : 1);
        if (!isHex && Peek(end - _position) is 'e' or 'E' && char.IsAsciiDigit(Peek(digits - _position)))
            end = FindEndOfSequence(digits, char.IsAsciiDigit);
        AddToken(SqlTokenKind.Value, end);
        // Servers tokenize forms such as `1from` and `1.e(x)` differently.
        _isUnusual |= IsWordPart(Peek()) || Peek() == '.';
    }

    private void ReadWord()
    {
        var start = _position;
        _position = FindEndOfSequence(start, IsWordPart);
        var word = _text[start.._position].ToLowerInvariant();
        if (Has(SqlTokenRules.EscapeStrings) && word == "e" && Peek() == '\'')
        {
            ReadQuotedToken(SqlTokenKind.String, '\'', hasEscapes: true, isEscapeString: true);
            return;
        }

        _tokens.Add(new SqlToken(SqlTokenKind.Word, word));
        _isAmbiguous |= Has(SqlTokenRules.ScanningClient) && word == "delimiter";
        _isUnusual |= !Ascii.IsValid(_text.AsSpan(start, _position - start)) || IsIdentifierTooLong(word)
            || (Has(SqlTokenRules.DollarQuotes) && word.Contains('$', StringComparison.Ordinal))
            || (Has(SqlTokenRules.EscapeStrings) && word == "u" && Peek() == '&')
            || (Has(SqlTokenRules.ScanningClient) && LineCommands.Contains(word) && Peek() <= ' '
                && _text.AsSpan(0, start).TrimEnd(" \t") is [] or [.., '\n']);
    }

    private void ReadSymbol()
    {
        if (!Has(SqlTokenRules.CustomOperators) || !OperatorCharacters.Contains(Peek(), StringComparison.Ordinal))
        {
            AddToken(SqlTokenKind.Symbol, _position + (Array.Find(LongSymbols, IsAtText)?.Length ?? 1));
            return;
        }

        // A PostgreSQL operator ends before a comment. It ends with + or - only if it contains a character that standard SQL does not use.
        var length = 1;
        while (OperatorCharacters.Contains(Peek(length), StringComparison.Ordinal) && length < MaxNameBytes
            && (Peek(length), Peek(length + 1)) is not (('-', '-') or ('/', '*')))
            length++;
        if (!_text.AsSpan(_position, length).ContainsAny(NonStandardOperatorCharacters))
            length = Math.Max(1, _text.AsSpan(_position, length).TrimEnd("+-").Length);
        AddToken(SqlTokenKind.Symbol, _position + length);
    }

    /// <summary>Half of a long list's tokens are these, so they share their strings.</summary>
    private void AddPunctuation(char c)
    {
        _tokens.Add(new SqlToken(SqlTokenKind.Symbol, c switch { '(' => "(", ')' => ")", ',' => ",", _ => ";" }));
        _position++;
    }

    private void AddToken(SqlTokenKind kind, int end)
    {
        _tokens.Add(new SqlToken(kind, _text[_position..end]));
        _position = end;
    }

    private int FindEndOfSequence(int start, Func<char, bool> predicate)
    {
        while (start < _text.Length && predicate(_text[start]))
            start++;
        return start;
    }

    private char Peek(int offset = 0) => _position + offset < _text.Length ? _text[_position + offset] : '\0';

    private bool Has(SqlTokenRules rule) => _dialect.Has(rule);

    private bool IsAtText(string text) => _text.AsSpan(_position).StartsWith(text);

    private bool IsIdentifierTooLong(string name) => Has(SqlTokenRules.TruncatedNames) && Encoding.UTF8.GetByteCount(name) > MaxNameBytes;

    private static bool IsWordStart(char c) => char.IsAsciiLetter(c) || c == '_' || !char.IsAscii(c);

    private static bool IsWordPart(char c) => IsWordStart(c) || char.IsAsciiDigit(c) || c == '$';
}
