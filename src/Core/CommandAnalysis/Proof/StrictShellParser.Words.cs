namespace Cavra.Actors.CommandAnalysis.Proof;

/// <summary>Parses words, quoting and expansions.</summary>
internal sealed partial class StrictShellParser
{
    private static readonly string[] ParameterOperators = [":-", ":+", ":?", "-", "+", "?", "%%", "%", "##", "#"];

    private int _substitutions;

    private StrictWord ParseWord()
    {
        if (_isBash && IsAt("<("))
        {
            _at += 2;
            ParseSubstitution(isQuoted: true);
            Require(IsDelimiter(Current), "text after a process substitution");
            return new StrictWord([new WordPiece(PieceKind.Unknown, "/dev/fd/")]);
        }

        var (start, pieces, brace) = (_at, new List<WordPiece>(), -1);
        while (!IsDelimiter(Current) && !IsAt("\\\n"))
        {
            brace = brace < 0 && Current == '{' ? _at : brace;
            ParsePiece(pieces, isFirst: _at == start);
        }

        Require(_at > start, "unexpected shell syntax");
        Require(!IsAt("\\\n") || Peek(2) is ' ' or '\t', "a line continuation inside a word");
        // Bash parses `12>x` as a redirection of descriptor 12, and `{name}>x` as an assignment to `name`.
        Require(Current is not ('<' or '>') || (brace < 0 && !_text[start.._at].All(char.IsAsciiDigit)),
            "a redirection of an unsupported file descriptor");
        var braced = brace < 0 ? "" : _text[brace.._at];
        var expandsBraces = braced.Contains(',', StringComparison.Ordinal) || braced.Contains("..", StringComparison.Ordinal);
        // Brace expansion runs first and can join a dollar sign with the text after the braces.
        Require(!expandsBraces || _text.AsSpan(start, _at - start).IndexOfAny("$`\\") < 0, "an expansion next to a brace expansion");
        Require(!expandsBraces || !braced.Contains("..", StringComparison.Ordinal) || !braced.Any(char.IsAsciiLetter), "a range of letters");
        return new StrictWord(expandsBraces ? [new WordPiece(PieceKind.Unknown, IsQuoted: false)] : pieces);
    }

    private void ParsePiece(List<WordPiece> pieces, bool isFirst)
    {
        var c = _text[_at++];
        switch (c)
        {
            case '\\':
                Require(Current != '\0', "a trailing backslash");
                pieces.Add(new WordPiece(PieceKind.Literal, _text[_at++].ToString()));
                break;
            case '\'':
                pieces.Add(new WordPiece(PieceKind.Literal, ReadUntil('\'')));
                break;
            case '"':
                ParseDoubleQuotes(pieces);
                break;
            case '$':
                pieces.Add(ParseExpansion(isQuoted: false));
                break;
            case '`':
                pieces.Add(ParseBackquotes(isQuoted: false));
                break;
            case '~' when isFirst || Peek(-2) is '=' or ':':
                Require(Current == '/' || IsDelimiter(Current), "a tilde prefix other than ~/");
                pieces.Add(new WordPiece(PieceKind.Unknown, isFirst ? "/" : ""));
                break;
            case '*' or '?':
            case '[' when !IsDelimiter(Current):
                pieces.Add(new WordPiece(PieceKind.Pattern, IsQuoted: false));
                break;
            default:
                Require(char.IsAscii(c), "an unquoted non-ASCII character");
                var start = _at - 1;
                while (char.IsAsciiLetterOrDigit(Current) || Current is '-' or '/' or '.' or '_')
                    _at++;
                pieces.Add(new WordPiece(PieceKind.Literal, _text[start.._at]));
                break;
        }
    }

    private string ReadUntil(char quote)
    {
        var end = _text.IndexOf(quote, _at);
        Require(end >= 0, "an unclosed quote");
        var text = _text[_at..end];
        _at = end + 1;
        return text;
    }

    private void ParseDoubleQuotes(List<WordPiece> pieces)
    {
        var text = new StringBuilder();
        while (Current != '"')
        {
            Require(Current != '\0', "an unclosed quote");
            var c = _text[_at++];
            if (c is '$' or '`')
            {
                pieces.Add(new WordPiece(PieceKind.Literal, text.ToString()));
                pieces.Add(c == '$' ? ParseExpansion(isQuoted: true) : ParseBackquotes(isQuoted: true));
                text.Clear();
            }
            else if (c == '\\' && Current == '\n')
            {
                Require(Peek(-2) is ' ' or '\t' or ',', "a line continuation inside a word");
                _at++;
            }
            else
            {
                text.Append(c == '\\' && Current is '$' or '`' or '"' or '\\' ? _text[_at++] : c);
            }
        }

        _at++;
        pieces.Add(new WordPiece(PieceKind.Literal, text.ToString()));
    }

    /// <summary>Parses what follows a dollar sign.</summary>
    private WordPiece ParseExpansion(bool isQuoted)
    {
        if (ReadName() is { Length: > 0 } name)
            return CreateVariable(name, isQuoted);
        Require(Current != '[' && !IsAt("\\\n") && (isQuoted || Current != '"'), "an expansion that shells interpret differently");
        if (Current == '\'' && !isQuoted)
            return ParseEscapedQuotes();
        if (Current is not ('(' or '{' or '?' or '$' or '#' or '!' or '-' or '@' or '*' or (>= '0' and <= '9')))
            return new WordPiece(PieceKind.Literal, "$");
        var c = _text[_at++];
        return c switch
        {
            '(' when Current == '(' => ParseArithmetic(),
            '(' => ParseSubstitution(isQuoted),
            '{' => ParseParameter(isQuoted),
            '?' or '$' or '#' => new WordPiece(PieceKind.Number),
            _ => new WordPiece(PieceKind.Unknown, IsQuoted: isQuoted && c != '@'),
        };
    }

    private WordPiece CreateVariable(string name, bool isQuoted) => new(PieceKind.Variable, name, isQuoted, _assigned.Contains(name));

    private string ReadName()
    {
        var start = _at;
        while (char.IsAsciiLetter(Current) || Current == '_' || (_at > start && char.IsAsciiDigit(Current)))
            _at++;
        return _text[start.._at];
    }

    private WordPiece ParseEscapedQuotes()
    {
        _at++;
        var text = ReadUntil('\'').Replace("\\t", "\t", StringComparison.Ordinal).Replace("\\n", "\n", StringComparison.Ordinal);
        Require(_isBash && !text.Contains('\\', StringComparison.Ordinal), "$'...' quoting");
        return new WordPiece(PieceKind.Literal, text);
    }

    /// <summary>Parses <c>${name}</c>, <c>${#name}</c>, and default-value or trimming operators with a constant word.</summary>
    private WordPiece ParseParameter(bool isQuoted)
    {
        var isLength = Current == '#';
        _at += isLength ? 1 : 0;
        var name = ReadName();
        var rest = ReadUntil('}');
        Require(name.Length > 0, "a parameter expansion");
        if (rest.Length == 0)
            return isLength ? new WordPiece(PieceKind.Number) : CreateVariable(name, isQuoted);
        Require(!isLength && Array.Exists(ParameterOperators, o => rest.StartsWith(o, StringComparison.Ordinal))
            && rest.All(c => char.IsAsciiLetterOrDigit(c) || " _-+.,:/%#?*=@".Contains(c, StringComparison.Ordinal)), "a parameter expansion");
        return new WordPiece(PieceKind.Unknown, IsQuoted: isQuoted);
    }

    private WordPiece ParseSubstitution(bool isQuoted)
    {
        var (first, start) = (_script.Commands.Count, _at);
        _substitutions++;
        ParseConditionally(ParseList);
        Require(Take(")") && _documents.Count == 0, "an unclosed command substitution");
        _substitutions--;
        return _script.Commands.Count == first + 1 && _script.Commands[first].Words is [{ Literal: "cat" }, { Literal: { } file }]
            && _text[start..(_at - 1)] == "cat " + file
            ? new WordPiece(PieceKind.FileContent, file, isQuoted)
            : new WordPiece(PieceKind.Unknown, IsQuoted: isQuoted);
    }

    private WordPiece ParseBackquotes(bool isQuoted)
    {
        var inner = ReadUntil('`');
        Require(inner.AsSpan().IndexOfAny(isQuoted ? "\\\n#\"" : "\\\n#") < 0, "escapes, comments or quotes inside backquotes");
        new StrictShellParser(inner, _isBash, _script) { _depth = _depth, _assigned = _assigned, _substitutions = 1 }.ParseAll();
        return new WordPiece(PieceKind.Unknown, IsQuoted: isQuoted);
    }

    /// <summary>
    /// Parses <c>$((...))</c> without assignments, subscripts and substitutions. The caller checks that its variables hold integers.
    /// </summary>
    private WordPiece ParseArithmetic()
    {
        _at++;
        _script.Numbers.Add(StrictWord.FromText("0"));
        for (var open = 0; open > 0 || !IsAt("))");)
        {
            if (Current is '$' or '_' || char.IsAsciiLetterOrDigit(Current))
            {
                ParseArithmeticOperand();
                continue;
            }

            var length = Current is '=' or '!' or '<' or '>' && Peek(1) == '=' && Peek(-1) is not ('<' or '>') ? 2 : 1;
            Require((length == 2 || " \t+-*/%()<>!&|?:".Contains(Current, StringComparison.Ordinal)) && !IsAt("++") && !IsAt("--"),
                "arithmetic that assigns or evaluates");
            open += Current switch { '(' => 1, ')' => -1, _ => 0 };
            Require(open >= 0, "unexpected shell syntax");
            _at += length;
        }

        _at += 2;
        return new WordPiece(PieceKind.Number);
    }

    private void ParseArithmeticOperand()
    {
        if (char.IsAsciiDigit(Current))
        {
            while (char.IsAsciiDigit(Current))
                _at++;
        }
        else if (ReadName() is { Length: > 0 } name)
        {
            _script.Numbers.Add(new StrictWord([CreateVariable(name, isQuoted: true)]));
            // Treat the variable as assigned, because an adjacent expansion could form a `++` or `--` operator.
            _script.Assignments.Add(new StrictAssignment(name, new StrictWord([new WordPiece(PieceKind.Number)])));
        }
        else
        {
            _at++;
            Require(Current != '(', "arithmetic on the output of a command");
            _script.Numbers.Add(new StrictWord([ParseExpansion(isQuoted: true)]));
        }

        Require(Current is not ('$' or '_') && !char.IsAsciiLetterOrDigit(Current), "arithmetic that assigns or evaluates");
    }
}
