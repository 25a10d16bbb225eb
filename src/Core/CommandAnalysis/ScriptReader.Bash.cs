namespace Cavra.Actors.CommandAnalysis;

/// <summary>Parses bash extensions: <c>[[ ]]</c>, <c>(( ))</c>, arrays and <c>$'...'</c>.</summary>
internal sealed partial class ScriptReader
{
    private bool StartsTest() =>
        _text.AsSpan(_at).StartsWith("[[", StringComparison.Ordinal) && (_at + 2 == _text.Length || _text[_at + 2] is ' ' or '\t' or '\n' or '\\');

    /// <summary>Reads <c>[[ ... ]]</c>. Its words are only compared, but command substitutions inside them do run.</summary>
    private void ReadTest(CommandBuilder command)
    {
        _at += 2;
        command.Words.Add(new ShellWord(ShellScript.Test));
        while (SkipBlanks() && _text[_at] != ';')
        {
            if (_text.AsSpan(_at).StartsWith("]]", StringComparison.Ordinal)
                && (_at + 2 == _text.Length || _text[_at + 2] is ' ' or '\t' or '\r' or '\n' or ';' or '&' or '|' or ')'))
            {
                _at += 2;
                return;
            }

            var start = _at;
            var word = ReadWord(out _);
            if (_at > start)
                command.Words.Add(word);
            else
                _at++;
        }

        throw new ScriptException("a [[ is not closed");
    }

    /// <summary>Reads the elements of <c>name=(...)</c>, starting after the opening parenthesis.</summary>
    private void ReadArray(string name)
    {
        while (SkipBlanks())
        {
            var start = _at;
            if (_text[_at] is ')' or '\n')
            {
                if (_text[_at++] == ')')
                    return;
                continue;
            }

            _state.Assigned.Add((name, ReadWord(out _)));
            if (_at == start)
                break;
        }

        throw new ScriptException("an array is not closed");
    }

    /// <summary>
    /// Returns whether a second parenthesis opens at this position and closes together with the first. Otherwise the two parentheses open
    /// nested subshells.
    /// </summary>
    private bool IsArithmetic(int at)
    {
        if (at >= _text.Length || _text[at] != '(')
            return false;
        var open = 0;
        for (; at < _text.Length; at++)
        {
            if (_text[at] == '\\')
                at++;
            else if (_text[at] is '\'' or '"' && _text.IndexOf(_text[at], at + 1) is var end and >= 0)
                at = end;
            else if (_text[at] == '(')
                open++;
            else if (_text[at] == ')' && --open == 0)
                return at + 1 < _text.Length && _text[at + 1] == ')';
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
        var first = _state.Trail.Length;
        for (var open = 2; open > 0;)
        {
            if (_at >= _text.Length)
                throw new ScriptException("an arithmetic expansion is not closed");
            var c = _text[_at];
            if (_outermost && _state.Muted == 0 && _state.Contexts.ContainsKey(_at))
            {
                _state.Contexts[_at] = ScriptContext.Arithmetic;
                // When the script is an argument of another program, each template is represented by a one-character marker.
                _at = TemplateMark.Is(c) ? _at + 1 : _text.IndexOf("}}", _at, StringComparison.Ordinal) + 2;
            }
            else if (c is '$' or '`')
            {
                _state.Muted++;
                ReadPiece(new WordBuilder(), c);
                _state.Muted--;
            }
            else if (char.IsAsciiLetter(c) || c == '_')
            {
                var start = _at;
                while (_at < _text.Length && (char.IsAsciiLetterOrDigit(_text[_at]) || _text[_at] == '_'))
                    _at++;
                _state.Trail.Append(_text, start, _at - start).Append(' ');
            }
            else
            {
                open += c == '(' ? 1 : c == ')' ? -1 : 0;
                _at++;
            }
        }

        if (_state.IsBash && _state.Trail.Length > first)
            Add(new ScriptCommand([], [new ShellWord(ShellScript.Arithmetic), new ShellWord("", Dynamic: true, Uses: _state.TrailSince(first))], []));
    }

    /// <summary>Reads <c>$'...'</c> starting at the opening quote and decodes bash escape sequences.</summary>
    private void ReadEscapedQuotes(WordBuilder word)
    {
        var text = new StringBuilder();
        for (_at++; _at < _text.Length && _text[_at] != '\''; _at++)
        {
            if (_text[_at] == '\\' && _at + 1 < _text.Length)
                text.Append(Escape(_text[++_at]));
            else
                text.Append(_text[_at]);
        }

        if (_at++ >= _text.Length)
            throw new ScriptException("a single quote is not closed");
        // Bash truncates the string at the first NUL.
        var all = text.ToString();
        word.Text.Append(all.AsSpan(0, all.IndexOf('\0', StringComparison.Ordinal) is var end and >= 0 ? end : all.Length));
    }

    private string Escape(char c) => c switch
    {
        'n' => "\n",
        't' => "\t",
        'r' => "\r",
        'a' => "\a",
        'b' => "\b",
        'e' or 'E' => "\x1b",
        'f' => "\f",
        'v' => "\v",
        'x' => Number(1, 2, 16),
        'u' => Number(1, 4, 16),
        'U' => Number(1, 8, 16),
        'c' when _at + 1 < _text.Length => ((char)(_text[++_at] & 0x1f)).ToString(),
        >= '0' and <= '7' => Number(0, 3, 8),
        '\\' or '\'' or '"' or '?' => c.ToString(),
        _ => "\\" + c,
    };

    /// <summary>Decodes a numeric escape whose digits start at the given offset. Leaves the position on the last digit.</summary>
    private string Number(int offset, int most, int radix)
    {
        var start = _at + offset;
        var end = start;
        while (end < _text.Length && end - start < most && (radix == 16 ? char.IsAsciiHexDigit(_text[end]) : _text[end] is >= '0' and <= '7'))
            end++;
        if (end == start)
            return "\\" + _text[_at];
        var value = 0L;
        foreach (var digit in _text.AsSpan(start, end - start))
            value = (value * radix) + int.Parse([digit], NumberStyles.HexNumber, CultureInfo.InvariantCulture);
        _at = end - 1;
        return Rune.IsValid((int)Math.Min(value, int.MaxValue)) ? new Rune((int)value).ToString() : "?";
    }

    /// <summary>Marks the templates in an array subscript as unsafe, because the shell evaluates a subscript regardless of quoting.</summary>
    private void Forget(int from, int to)
    {
        for (var at = from; _outermost && _state.Contexts.Count > 0 && at < to; at++)
        {
            if (_state.Contexts.ContainsKey(at))
                _state.Contexts[at] = ScriptContext.Other;
        }
    }
}
