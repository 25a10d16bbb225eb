namespace Cavra.Actors.CommandAnalysis.Reading;

internal enum AwkTokenKind
{
    Newline,
    Name,
    Number,
    StringLiteral,
    Pattern,
    Symbol,

    /// <summary>The rest of the program, starting where awk implementations disagree on tokenization.</summary>
    Ambiguous,
}

/// <summary>A token and its source text.</summary>
internal readonly record struct AwkToken(AwkTokenKind Kind, string Text);

/// <summary>Splits an awk program into tokens, stopping where gawk, mawk and BusyBox would tokenize it differently.</summary>
internal sealed class AwkTokenizer(string program)
{
    private const string Symbols = "{}()[];,+-*/%^!<>|?:~$=&@";

    private static readonly string[] LongSymbols = ["++", "--", "&&", "||", "==", "!=", "<=", ">=", ">>", "!~", "+=", "-=", "*=", "%=", "^="];

    private readonly List<AwkToken> _tokens = [];

    // For each open parenthesis: whether it holds the condition of a statement.
    private readonly Stack<bool> _parentheses = new();
    private bool _closedCondition;
    private int _position;

    private AwkToken Previous => _tokens.Count > 0 ? _tokens[^1] : new AwkToken(AwkTokenKind.Newline, "");

    public List<AwkToken> Tokenize()
    {
        while (SkipBlanks())
        {
            var start = _position;
            var kind = ReadToken();
            _position = kind == AwkTokenKind.Ambiguous ? program.Length : _position;
            _tokens.Add(new AwkToken(kind, program[start.._position]));
        }

        return _tokens;
    }

    private char Peek(int offset = 0) => _position + offset < program.Length ? program[_position + offset] : '\0';

    private static bool IsNameCharacter(char c) => char.IsAsciiLetterOrDigit(c) || c == '_';

    private bool SkipBlanks()
    {
        while (Peek() is ' ' or '\t' or '#' || (Peek() == '\\' && Peek(1) == '\n'))
            _position = Peek() == '#' ? FindLineEnd() : _position + (Peek() == '\\' ? 2 : 1);
        return _position < program.Length;
    }

    private int FindLineEnd() => program.IndexOf('\n', _position) is var end and >= 0 ? end : program.Length;

    private AwkTokenKind ReadToken()
    {
        var c = Peek();
        if (c == '\n')
            return ConsumeToken(1, AwkTokenKind.Newline);
        if (char.IsAsciiDigit(c) || (c == '.' && char.IsAsciiDigit(Peek(1))))
            return ReadNumber();
        if (IsNameCharacter(c))
        {
            SkipWhile(IsNameCharacter);
            return AwkTokenKind.Name;
        }

        return c switch
        {
            '"' => ReadDelimitedLiteral('"', AwkTokenKind.StringLiteral),
            '/' => ReadSlash(),
            _ => ReadSymbol(c),
        };
    }

    private AwkTokenKind ConsumeToken(int length, AwkTokenKind kind)
    {
        _position += length;
        return kind;
    }

    private void SkipWhile(Func<char, bool> matches)
    {
        while (matches(Peek()))
            _position++;
    }

    /// <summary>Reads a number. A letter directly after it is ambiguous: gawk reads <c>0xFsystem</c> as a number and a name.</summary>
    private AwkTokenKind ReadNumber()
    {
        SkipWhile(c => char.IsAsciiDigit(c) || c == '.');
        var exponent = Peek(1) is '+' or '-' ? 2 : 1;
        if (Peek() is 'e' or 'E' && char.IsAsciiDigit(Peek(exponent)))
        {
            _position += exponent;
            SkipWhile(char.IsAsciiDigit);
        }

        return IsNameCharacter(Peek()) ? AwkTokenKind.Ambiguous : AwkTokenKind.Number;
    }

    private AwkTokenKind ReadSymbol(char c)
    {
        if (c == '(')
            _parentheses.Push(Previous is { Kind: AwkTokenKind.Name, Text: "if" or "while" or "for" or "switch" });
        else if (c == ')')
            _closedCondition = !_parentheses.TryPop(out var isCondition) || isCondition;
        return Array.Exists(LongSymbols, s => s[0] == c && s[1] == Peek(1)) ? ConsumeToken(2, AwkTokenKind.Symbol)
            : Symbols.Contains(c, StringComparison.Ordinal) ? ConsumeToken(1, AwkTokenKind.Symbol)
            : AwkTokenKind.Ambiguous;
    }

    /// <summary>
    /// Reads a slash, which is division after a value and starts a regex elsewhere. After some tokens, awk implementations disagree.
    /// </summary>
    private AwkTokenKind ReadSlash()
    {
        bool? isAfterValue = Previous switch
        {
            { Kind: AwkTokenKind.Name, Text: "print" or "printf" or "return" or "else" or "do" or "exit" } => false,
            { Kind: AwkTokenKind.Name } name => AwkProgramClassifier.IsReservedName(name.Text) ? null : true,
            { Kind: AwkTokenKind.Symbol, Text: ")" } => _closedCondition ? null : true,
            { Kind: AwkTokenKind.Symbol, Text: "++" or "--" or "$" } or { Kind: AwkTokenKind.Pattern } => null,
            { Kind: AwkTokenKind.Symbol } symbol => symbol.Text == "]",
            var token => token.Kind != AwkTokenKind.Newline,
        };
        if (isAfterValue == false)
            return ReadDelimitedLiteral('/', AwkTokenKind.Pattern);
        if (isAfterValue == true && Peek(1) != '=')
            return ConsumeToken(1, AwkTokenKind.Symbol);
        // Without a second slash on the line, this slash cannot start a regex.
        var line = program.AsSpan()[(_position + 1)..FindLineEnd()];
        return line.Contains('/') || line.EndsWith('\\') ? AwkTokenKind.Ambiguous : ConsumeToken(1, AwkTokenKind.Symbol);
    }

    private AwkTokenKind ReadDelimitedLiteral(char quote, AwkTokenKind kind)
    {
        for (_position++; _position < program.Length && Peek() != '\n'; _position++)
        {
            if (Peek() == quote)
                return ConsumeToken(1, kind);
            if (Peek() == '\\')
                _position++;
            else if (quote == '/' && Peek() == '[' && !BracketExpressionScanner.TrySkipExpression(program, ref _position))
                break;
        }

        return AwkTokenKind.Ambiguous;
    }
}
