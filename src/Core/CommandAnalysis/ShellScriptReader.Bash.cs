using Cavra.Actors.CommandAnalysis.Pipelines;

namespace Cavra.Actors.CommandAnalysis;

/// <summary>Parses bash extensions: <c>[[ ]]</c>, <c>(( ))</c>, arrays and <c>$'...'</c>.</summary>
internal sealed partial class ShellScriptReader
{
    private bool IsAtText(string text) => _text.AsSpan(_position).StartsWith(text, StringComparison.Ordinal);

    private void RecordShorthand(string syntax, int start, int end, string longForm)
    {
        _state.BashSyntax ??= syntax;
        if (_isOutermost && _state.UnsafeContextDepth == 0)
            _state.LongForms?.Add((start, end, longForm));
    }

    private void RecordBraceExpansion(ScriptCommandBuilder command, int start, ShellWord argument)
    {
        if (_state.LongForms is null || !argument.Splits || !argument.Text.Contains('{', StringComparison.Ordinal))
            return;
        // Written out, the words would be assignments, or the last one could be the descriptor of a redirection.
        if (command.Words is [] or [{ Text: "declare" or "typeset" or "local" or "readonly" or "export" }, ..] || IsAtText("<") || IsAtText(">"))
            return;
        if (BraceExpander.Expand(_text[start.._position]) is { } words)
            RecordShorthand("{a,b}", start, _position, string.Join(' ', words));
    }

    /// <summary>Reads <c>&lt;(...)</c> or <c>&gt;(...)</c> if it starts at the current position.</summary>
    private bool TryReadProcessSubstitution()
    {
        if (!IsAtText("<(") && !IsAtText(">("))
            return false;
        _state.BashSyntax ??= $"{_text[_position]}(...)";
        var start = _position;
        _position += 2;
        ReadCommands(CommandListTerminator.Parenthesis, _text[start] == '<' ? PipelineScope.Substitution : PipelineScope.OutputSubstitution);
        _state.Substitutions.Add((_offset + start, _text[start.._position]));
        return true;
    }

    /// <param name="parameter">The text between <c>${</c> and <c>}</c>.</param>
    private void RecordBashParameter(string parameter)
    {
        if (_state.IsBash && parameter is [' ' or '\t' or '\n' or '|', ..])
            throw new ShellScriptSyntaxException("it uses ${ command; }; write $(command)");
        if (BashFeatureFinder.IsBashParameter(parameter))
            _state.BashSyntax ??= $"${{{ExtractVariableName(parameter)}...}}";
        _state.ExpandsPrompt |= parameter.EndsWith("@P", StringComparison.Ordinal) && BashFeatureFinder.IsBashParameter(parameter);
    }

    private bool IsAtBashTest() =>
        _text.AsSpan(_position).StartsWith("[[", StringComparison.Ordinal)
            && (_position + 2 == _text.Length || _text[_position + 2] is ' ' or '\t' or '\n' or '\\');

    /// <summary>Reads <c>[[ ... ]]</c>. Its words are only compared, but command substitutions inside them do run.</summary>
    private void ReadBashTest(ScriptCommandBuilder command)
    {
        _position += 2;
        _state.BashSyntax ??= "[[ ... ]]";
        command.Words.Add(new ShellWord(ShellScriptParser.TestPseudoProgram));
        while (SkipBlanks() && _text[_position] != ';')
        {
            if (_text.AsSpan(_position).StartsWith("]]", StringComparison.Ordinal)
                && (_position + 2 == _text.Length || _text[_position + 2] is ' ' or '\t' or '\r' or '\n' or ';' or '&' or '|' or ')' or '<' or '>'))
            {
                _position += 2;
                return;
            }

            if (TryReadProcessSubstitution())
                continue;
            var start = _position;
            var word = ReadWord(out _);
            if (_position > start)
                command.Words.Add(word);
            else
                _position++;
        }

        throw new ShellScriptSyntaxException("a [[ test has no closing ]]");
    }

    /// <summary>Reads the elements of <c>name=(...)</c>, starting after the opening parenthesis.</summary>
    private List<ShellWord> ReadArrayElements(string name)
    {
        _state.BashSyntax ??= "name=(...)";
        var elements = new List<ShellWord>();
        while (SkipBlanks())
        {
            var start = _position;
            if (_text[_position] is ')' or '\n')
            {
                if (_text[_position++] == ')')
                    return elements;
                continue;
            }

            elements.Add(ReadWord(out _));
            _state.AssignedValues.Add((name, elements[^1]));
            if (_position == start)
                break;
        }

        throw new ShellScriptSyntaxException("an array is not closed");
    }

    /// <summary>
    /// Returns whether a second parenthesis opens at this position and closes together with the first. Otherwise the two parentheses open
    /// nested subshells.
    /// </summary>
    private bool IsArithmeticStart(int position)
    {
        if (position >= _text.Length || _text[position] != '(')
            return false;
        var depth = 0;
        for (; position < _text.Length; position++)
        {
            if (_text[position] == '\\')
                position++;
            else if (_text[position] is '\'' or '"' && _text.IndexOf(_text[position], position + 1) is var end and >= 0)
                position = end;
            else if (_text[position] == '(')
                depth++;
            else if (_text[position] == ')' && --depth == 0)
                return position + 1 < _text.Length && _text[position + 1] == ')';
        }

        // The parentheses are never closed. Treat them as arithmetic so that the reader reports the error.
        return true;
    }

    /// <summary>
    /// Reads an arithmetic expression after <c>((</c>. Records the variable names, because bash evaluates their values and an array
    /// subscript in a value can run commands.
    /// </summary>
    private void ReadArithmetic()
    {
        var logStart = _state.DependencyLog.Length;
        for (var depth = 2; depth > 0;)
        {
            if (_position >= _text.Length)
                throw new ShellScriptSyntaxException("an arithmetic expansion is not closed");
            var c = _text[_position];
            if (_isOutermost && _state.UnsafeContextDepth == 0 && _state.TemplateContexts.ContainsKey(_position))
            {
                _state.TemplateContexts[_position] = ShellQuotingContext.Arithmetic;
                // When the script is an argument of another program, each template is represented by a one-character marker.
                _position = TemplateMarker.IsMarker(c) ? _position + 1 : _text.IndexOf("}}", _position, StringComparison.Ordinal) + 2;
            }
            else if (c is '$' or '`')
            {
                _state.UnsafeContextDepth++;
                ReadWordPiece(new ShellWordBuilder(), c);
                _state.UnsafeContextDepth--;
            }
            else if (char.IsAsciiLetter(c) || c == '_')
            {
                var start = _position;
                while (_position < _text.Length && (char.IsAsciiLetterOrDigit(_text[_position]) || _text[_position] == '_'))
                    _position++;
                _state.DependencyLog.Append(_text, start, _position - start).Append(' ');
            }
            else
            {
                depth += c == '(' ? 1 : c == ')' ? -1 : 0;
                _position++;
            }
        }

        if (_state.IsBash && _state.DependencyLog.Length > logStart)
            AddCommand(new ScriptCommand([], [new ShellWord(ShellScriptParser.ArithmeticPseudoProgram),
                new ShellWord("", Dynamic: true, Dependencies: _state.GetDependenciesSince(logStart))], []));
    }

    /// <summary>Reads <c>$'...'</c> starting at the opening quote and decodes bash escape sequences.</summary>
    private void ReadAnsiCQuotes(ShellWordBuilder word)
    {
        _state.BashSyntax ??= "$'...'";
        var text = new StringBuilder();
        for (_position++; _position < _text.Length && _text[_position] != '\''; _position++)
        {
            if (_text[_position] == '\\' && _position + 1 < _text.Length)
                text.Append(DecodeEscapeSequence(_text[++_position]));
            else
                text.Append(_text[_position]);
        }

        if (_position++ >= _text.Length)
            throw new ShellScriptSyntaxException("a single quote is not closed");
        // Bash truncates the string at the first NUL.
        var decoded = text.ToString();
        word.Text.Append(decoded.AsSpan(0, decoded.IndexOf('\0', StringComparison.Ordinal) is var end and >= 0 ? end : decoded.Length));
    }

    private string DecodeEscapeSequence(char c) => c switch
    {
        'n' => "\n",
        't' => "\t",
        'r' => "\r",
        'a' => "\a",
        'b' => "\b",
        'e' or 'E' => "\x1b",
        'f' => "\f",
        'v' => "\v",
        'x' or 'c' when IsAtText("x{") || IsAtText("c'") || IsAtText("c\\") =>
            throw new ShellScriptSyntaxException("it uses an unusual escape sequence in $'...'"),
        'x' => DecodeNumericEscape(1, 2, 16),
        'u' => DecodeNumericEscape(1, 4, 16),
        'U' => DecodeNumericEscape(1, 8, 16),
        'c' when _position + 1 < _text.Length => ((char)(_text[++_position] & 0x1f)).ToString(),
        >= '0' and <= '7' => DecodeNumericEscape(0, 3, 8),
        '\\' or '\'' or '"' or '?' => c.ToString(),
        _ => "\\" + c,
    };

    /// <summary>Decodes a numeric escape whose digits start at the given offset. Leaves the position on the last digit.</summary>
    private string DecodeNumericEscape(int offset, int maxDigits, int radix)
    {
        var start = _position + offset;
        var end = start;
        while (end < _text.Length && end - start < maxDigits && (radix == 16 ? char.IsAsciiHexDigit(_text[end]) : _text[end] is >= '0' and <= '7'))
            end++;
        if (end == start)
            return "\\" + _text[_position];
        var value = 0L;
        foreach (var digit in _text.AsSpan(start, end - start))
            value = (value * radix) + int.Parse([digit], NumberStyles.HexNumber, CultureInfo.InvariantCulture);
        _position = end - 1;
        if (radix == 8)
            value &= byte.MaxValue;
        return Rune.IsValid((int)Math.Min(value, int.MaxValue)) ? new Rune((int)value).ToString() : "?";
    }

    /// <summary>Marks the templates in an array subscript as unsafe, because the shell evaluates a subscript regardless of quoting.</summary>
    private void MarkTemplatesUnsafe(int start, int end)
    {
        for (var position = start; _isOutermost && _state.TemplateContexts.Count > 0 && position < end; position++)
        {
            if (_state.TemplateContexts.ContainsKey(position))
                _state.TemplateContexts[position] = ShellQuotingContext.Other;
        }
    }
}
