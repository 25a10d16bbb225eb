namespace Cavra.Actors.CommandAnalysis.Proof;

/// <summary>Parses words, quoting and expansions.</summary>
internal sealed partial class StrictShellParser
{
    private static readonly string[] ParameterOperators = [":-", ":+", ":?", "-", "+", "?", "%%", "%", "##", "#"];

    private int _substitutionDepth;

    private UnexpandedWord ParseWord()
    {
        if (_isBash && IsAtText("<("))
        {
            _position += 2;
            ParseCommandSubstitution(isQuoted: true);
            ThrowUnlessSupported(IsDelimiter(Current), "text after a process substitution");
            return new UnexpandedWord([new ShellWordPiece(ShellWordPieceKind.Unknown, "/dev/fd/")]);
        }

        var (start, pieces, braceIndex) = (_position, new List<ShellWordPiece>(), -1);
        var braces = default(BraceExpansionDetector);
        while (!IsDelimiter(Current) && !IsAtText("\\\n"))
        {
            var pieceStart = _position;
            braceIndex = braceIndex < 0 && Current == '{' ? _position : braceIndex;
            ParseWordPiece(pieces, isFirst: _position == start);
            braces.AddUnquoted(_text[pieceStart] is '\\' or '\'' or '"' or '$' or '`' ? " " : _text.AsSpan(pieceStart, _position - pieceStart));
        }

        ThrowUnlessSupported(_position > start, "unexpected shell syntax");
        ThrowUnlessSupported(!IsAtText("\\\n") || Peek(2) is ' ' or '\t', "a line continuation inside a word");
        // Bash parses `12>x` as a redirection of descriptor 12, and `{name}>x` as an assignment to `name`.
        ThrowUnlessSupported(Current is not ('<' or '>') || (braceIndex < 0 && !_text[start.._position].All(char.IsAsciiDigit)),
            "a redirection of an unsupported file descriptor");
        return new UnexpandedWord(braces.IsFound ? DescribeBraceExpansion(_text[start..braceIndex], _text[braceIndex.._position]) : pieces);
    }

    /// <summary>Treats a brace expansion after plain text like a file name pattern, and any other as arbitrary words.</summary>
    private static List<ShellWordPiece> DescribeBraceExpansion(string prefix, string braced)
    {
        // Brace expansion runs first and can join a dollar sign with the text after the braces.
        ThrowUnlessSupported((prefix + braced).AsSpan().IndexOfAny("$`\\") < 0, "an expansion next to a brace expansion");
        ThrowUnlessSupported(
            !braced.Contains("..", StringComparison.Ordinal) || !braced.Any(char.IsAsciiLetter), "a brace expansion with a range of letters");
        return ConstantVariableFinder.IsSingleWord(prefix)
            ? [new ShellWordPiece(ShellWordPieceKind.Literal, prefix), new ShellWordPiece(ShellWordPieceKind.Pattern, IsQuoted: false)]
            : [new ShellWordPiece(ShellWordPieceKind.Unknown, IsQuoted: false)];
    }

    private void ParseWordPiece(List<ShellWordPiece> pieces, bool isFirst)
    {
        var c = _text[_position++];
        switch (c)
        {
            case '\\':
                ThrowUnlessSupported(Current != '\0', "a trailing backslash");
                pieces.Add(new ShellWordPiece(ShellWordPieceKind.Literal, _text[_position++].ToString()));
                break;
            case '\'':
                pieces.Add(new ShellWordPiece(ShellWordPieceKind.Literal, ReadUntilDelimiter('\'')));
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
                ThrowUnlessSupported(Current == '/' || IsDelimiter(Current), "a tilde prefix other than ~/");
                pieces.Add(new ShellWordPiece(ShellWordPieceKind.Unknown, isFirst ? "/" : "") { Symbol = "~" });
                break;
            case '*' or '?':
            case '[' when !IsDelimiter(Current):
                pieces.Add(new ShellWordPiece(ShellWordPieceKind.Pattern, IsQuoted: false) { Symbol = c.ToString() });
                break;
            default:
                ThrowUnlessSupported(char.IsAscii(c), "an unquoted non-ASCII character");
                var start = _position - 1;
                while (char.IsAsciiLetterOrDigit(Current) || Current is '-' or '/' or '.' or '_')
                    _position++;
                var text = _text[start.._position];
                pieces.Add(new ShellWordPiece(ShellWordPieceKind.Literal, text) { Symbol = text });
                break;
        }
    }

    private string ReadUntilDelimiter(char quote)
    {
        var end = _text.IndexOf(quote, _position);
        ThrowUnlessSupported(end >= 0, "an unclosed quote");
        var text = _text[_position..end];
        _position = end + 1;
        return text;
    }

    private void ParseDoubleQuotes(List<ShellWordPiece> pieces)
    {
        var text = new StringBuilder();
        while (Current != '"')
        {
            ThrowUnlessSupported(Current != '\0', "an unclosed quote");
            var c = _text[_position++];
            if (c is '$' or '`')
            {
                pieces.Add(new ShellWordPiece(ShellWordPieceKind.Literal, text.ToString()));
                pieces.Add(c == '$' ? ParseExpansion(isQuoted: true) : ParseBackquotes(isQuoted: true));
                text.Clear();
            }
            else if (c == '\\' && Current == '\n')
            {
                ThrowUnlessSupported(Peek(-2) is ' ' or '\t' or ',', "a line continuation inside a word");
                _position++;
            }
            else
            {
                text.Append(c == '\\' && Current is '$' or '`' or '"' or '\\' ? _text[_position++] : c);
            }
        }

        _position++;
        pieces.Add(new ShellWordPiece(ShellWordPieceKind.Literal, text.ToString()));
    }

    /// <summary>Parses what follows a dollar sign.</summary>
    private ShellWordPiece ParseExpansion(bool isQuoted)
    {
        if (ReadVariableName() is { Length: > 0 } name)
            return CreateVariablePiece(name, isQuoted);
        ThrowUnlessSupported(Current != '[' && !IsAtText("\\\n") && (isQuoted || Current != '"'), "an expansion that shells interpret differently");
        if (Current == '\'' && !isQuoted)
            return ParseAnsiCQuotes();
        if (Current is not ('(' or '{' or '?' or '$' or '#' or '!' or '-' or '@' or '*' or (>= '0' and <= '9')))
            return new ShellWordPiece(ShellWordPieceKind.Literal, "$");
        var c = _text[_position++];
        return c switch
        {
            '(' when Current == '(' => ParseArithmetic(),
            '(' => ParseCommandSubstitution(isQuoted),
            '{' => ParseParameterExpansion(isQuoted),
            '?' or '$' or '#' => new ShellWordPiece(ShellWordPieceKind.Number),
            _ => new ShellWordPiece(ShellWordPieceKind.Unknown, IsQuoted: isQuoted && c != '@'),
        };
    }

    private ShellWordPiece CreateVariablePiece(string name, bool isQuoted)
    {
        // Bash sets `_` to the last argument of each command, regardless of what the script assigned.
        var isAssigned = name != "_" && _assigned.Contains(name);
        if (!isAssigned)
            _script.ReadBeforeAssignment.Add(name);
        return new(ShellWordPieceKind.Variable, name, isQuoted, isAssigned);
    }

    private string ReadVariableName()
    {
        var start = _position;
        while (char.IsAsciiLetter(Current) || Current == '_' || (_position > start && char.IsAsciiDigit(Current)))
            _position++;
        return _text[start.._position];
    }

    private ShellWordPiece ParseAnsiCQuotes()
    {
        _position++;
        var text = ReadUntilDelimiter('\'').Replace("\\t", "\t", StringComparison.Ordinal).Replace("\\n", "\n", StringComparison.Ordinal);
        ThrowUnlessSupported(_isBash && !text.Contains('\\', StringComparison.Ordinal), "$'...' quoting");
        return new ShellWordPiece(ShellWordPieceKind.Literal, text);
    }

    /// <summary>Parses <c>${name}</c>, <c>${#name}</c>, and default-value or trimming operators with a constant word.</summary>
    private ShellWordPiece ParseParameterExpansion(bool isQuoted)
    {
        var isLength = Current == '#';
        _position += isLength ? 1 : 0;
        var name = ReadVariableName();
        var rest = ReadUntilDelimiter('}');
        ThrowUnlessSupported(name.Length > 0, "a parameter expansion");
        if (rest.Length == 0)
            return isLength ? new ShellWordPiece(ShellWordPieceKind.Number) : CreateVariablePiece(name, isQuoted);
        ThrowUnlessSupported(!isLength && Array.Exists(ParameterOperators, o => rest.StartsWith(o, StringComparison.Ordinal))
            && rest.All(c => char.IsAsciiLetterOrDigit(c) || " _-+.,:/%#?*=@".Contains(c, StringComparison.Ordinal)), "a parameter expansion");
        return new ShellWordPiece(ShellWordPieceKind.Unknown, IsQuoted: isQuoted);
    }

    private ShellWordPiece ParseCommandSubstitution(bool isQuoted)
    {
        var (firstCommand, start) = (_script.Commands.Count, _position);
        _substitutionDepth++;
        var last = ParseConditionally(ParseCommandList);
        ThrowUnlessSupported(TryConsume(")") && _pendingHeredocs.Count == 0, "an unclosed command substitution");
        _substitutionDepth--;
        return _script.Commands.Count == firstCommand + 1 && _script.Commands[firstCommand].Words is [{ Literal: "cat" }, { Literal: { } file }]
            && _text[start..(_position - 1)] == "cat " + file
            ? new ShellWordPiece(ShellWordPieceKind.FileContent, file, isQuoted)
            : CreateOutputPiece(last, isQuoted);
    }

    private static ShellWordPiece CreateOutputPiece(UnexpandedCommand? command, bool isQuoted) =>
        new(command is null ? ShellWordPieceKind.Unknown : ShellWordPieceKind.Output, IsQuoted: isQuoted) { Command = command };

    private ShellWordPiece ParseBackquotes(bool isQuoted)
    {
        var offset = _offset + _position;
        var inner = ReadUntilDelimiter('`');
        ThrowUnlessSupported(inner.AsSpan().IndexOfAny(isQuoted ? "\\\n#\"" : "\\\n#") < 0, "escapes, comments or quotes inside backquotes");
        var parser = new StrictShellParser(inner, _isBash, _script)
        {
            _depth = _depth,
            _assigned = _assigned,
            _substitutionDepth = 1,
            _offset = offset,
        };
        return CreateOutputPiece(parser.ParseToEnd(), isQuoted);
    }

    /// <summary>
    /// Parses <c>$((...))</c> without assignments, subscripts and substitutions. The caller checks that its variables hold integers.
    /// </summary>
    private ShellWordPiece ParseArithmetic()
    {
        _position++;
        _script.ArithmeticOperands.Add(UnexpandedWord.FromText("0"));
        for (var openParentheses = 0; openParentheses > 0 || !IsAtText("))");)
        {
            if (Current is '$' or '_' || char.IsAsciiLetterOrDigit(Current))
            {
                ParseArithmeticOperand();
                continue;
            }

            var length = Current is '=' or '!' or '<' or '>' && Peek(1) == '=' && Peek(-1) is not ('<' or '>') ? 2 : 1;
            ThrowUnlessSupported((length == 2 || " \t+-*/%()<>!&|?:".Contains(Current, StringComparison.Ordinal)) && !IsAtText("++")
                && !IsAtText("--"),
                "arithmetic that may assign a variable or run code");
            openParentheses += Current switch { '(' => 1, ')' => -1, _ => 0 };
            ThrowUnlessSupported(openParentheses >= 0, "unexpected shell syntax");
            _position += length;
        }

        _position += 2;
        return new ShellWordPiece(ShellWordPieceKind.Number);
    }

    private void ParseArithmeticOperand()
    {
        if (char.IsAsciiDigit(Current))
        {
            while (char.IsAsciiDigit(Current))
                _position++;
        }
        else if (ReadVariableName() is { Length: > 0 } name)
        {
            _script.ArithmeticOperands.Add(new UnexpandedWord([CreateVariablePiece(name, isQuoted: true)]));
            // Treat the variable as assigned, because an adjacent expansion could form a `++` or `--` operator.
            _script.Assignments.Add(new ShellVariableAssignment(name, new UnexpandedWord([new ShellWordPiece(ShellWordPieceKind.Number)])));
        }
        else
        {
            _position++;
            ThrowUnlessSupported(Current != '(', "arithmetic on the output of a command");
            _script.ArithmeticOperands.Add(new UnexpandedWord([ParseExpansion(isQuoted: true)]));
        }

        ThrowUnlessSupported(Current is not ('$' or '_') && !char.IsAsciiLetterOrDigit(Current), "arithmetic that may assign a variable or run code");
    }
}
