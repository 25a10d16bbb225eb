namespace Cavra.Actors.CommandAnalysis.Reading;

internal enum AwkTokenKind
{
    Newline,
    Name,
    Number,
    Text,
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
    private int _at;

    private AwkToken Previous => _tokens.Count > 0 ? _tokens[^1] : new AwkToken(AwkTokenKind.Newline, "");

    public List<AwkToken> Tokenize()
    {
        while (SkipBlanks())
        {
            var start = _at;
            var kind = ReadToken();
            _at = kind == AwkTokenKind.Ambiguous ? program.Length : _at;
            _tokens.Add(new AwkToken(kind, program[start.._at]));
        }

        return _tokens;
    }

    private char Peek(int offset = 0) => _at + offset < program.Length ? program[_at + offset] : '\0';

    private static bool IsNameCharacter(char c) => char.IsAsciiLetterOrDigit(c) || c == '_';

    private bool SkipBlanks()
    {
        while (Peek() is ' ' or '\t' or '#' || (Peek() == '\\' && Peek(1) == '\n'))
            _at = Peek() == '#' ? FindLineEnd() : _at + (Peek() == '\\' ? 2 : 1);
        return _at < program.Length;
    }

    private int FindLineEnd() => program.IndexOf('\n', _at) is var end and >= 0 ? end : program.Length;

    private AwkTokenKind ReadToken()
    {
        var c = Peek();
        if (c == '\n')
            return Advance(1, AwkTokenKind.Newline);
        if (char.IsAsciiDigit(c) || (c == '.' && char.IsAsciiDigit(Peek(1))))
            return ReadNumber();
        if (IsNameCharacter(c))
        {
            SkipWhile(IsNameCharacter);
            return AwkTokenKind.Name;
        }

        return c switch
        {
            '"' => ReadQuoted('"', AwkTokenKind.Text),
            '/' => ReadSlash(),
            _ => ReadSymbol(c),
        };
    }

    private AwkTokenKind Advance(int length, AwkTokenKind kind)
    {
        _at += length;
        return kind;
    }

    private void SkipWhile(Func<char, bool> matches)
    {
        while (matches(Peek()))
            _at++;
    }

    /// <summary>Reads a number. A letter directly after it is ambiguous: gawk reads <c>0xFsystem</c> as a number and a name.</summary>
    private AwkTokenKind ReadNumber()
    {
        SkipWhile(c => char.IsAsciiDigit(c) || c == '.');
        var exponent = Peek(1) is '+' or '-' ? 2 : 1;
        if (Peek() is 'e' or 'E' && char.IsAsciiDigit(Peek(exponent)))
        {
            _at += exponent;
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
        return Array.Exists(LongSymbols, s => s[0] == c && s[1] == Peek(1)) ? Advance(2, AwkTokenKind.Symbol)
            : Symbols.Contains(c, StringComparison.Ordinal) ? Advance(1, AwkTokenKind.Symbol)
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
            { Kind: AwkTokenKind.Name } name => AwkProgram.IsReserved(name.Text) ? null : true,
            { Kind: AwkTokenKind.Symbol, Text: ")" } => _closedCondition ? null : true,
            { Kind: AwkTokenKind.Symbol, Text: "++" or "--" or "$" } or { Kind: AwkTokenKind.Pattern } => null,
            { Kind: AwkTokenKind.Symbol } symbol => symbol.Text == "]",
            var token => token.Kind != AwkTokenKind.Newline,
        };
        if (isAfterValue == false)
            return ReadQuoted('/', AwkTokenKind.Pattern);
        if (isAfterValue == true && Peek(1) != '=')
            return Advance(1, AwkTokenKind.Symbol);
        // Without a second slash on the line, this slash cannot start a regex.
        var line = program.AsSpan()[(_at + 1)..FindLineEnd()];
        return line.Contains('/') || line.EndsWith('\\') ? AwkTokenKind.Ambiguous : Advance(1, AwkTokenKind.Symbol);
    }

    private AwkTokenKind ReadQuoted(char quote, AwkTokenKind kind)
    {
        for (_at++; _at < program.Length && Peek() != '\n'; _at++)
        {
            if (Peek() == quote)
                return Advance(1, kind);
            if (Peek() == '\\')
                _at++;
            else if (quote == '/' && Peek() == '[' && !BracketExpression.Skip(program, ref _at))
                break;
        }

        return AwkTokenKind.Ambiguous;
    }
}
