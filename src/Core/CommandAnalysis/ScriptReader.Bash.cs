namespace Cavra.Actors.CommandAnalysis;

/// <summary>What bash adds to a plain shell: <c>[[ ]]</c>, <c>(( ))</c>, arrays and <c>$'...'</c>.</summary>
internal sealed partial class ScriptReader
{
    private bool StartsTest() =>
        _text.AsSpan(_at).StartsWith("[[", StringComparison.Ordinal) && (_at + 2 == _text.Length || _text[_at + 2] is ' ' or '\t' or '\n' or '\\');

    /// <summary>Reads <c>[[ ... ]]</c>. Its words are compared and never run; substitutions in them are.</summary>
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

    /// <summary>Reads the words of <c>name=(...)</c> behind the parenthesis.</summary>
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

    /// <summary>Whether a second parenthesis opens here and closes together with the first; otherwise both open subshells.</summary>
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

        // Not closed at all: reading it says so.
        return true;
    }

    /// <summary>
    /// Reads arithmetic behind two parentheses. Bash computes with what variables hold, and an index in there may run commands; so the names are
    /// kept.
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
                // Where the shell is another program's argument, a mark of one character stands for the template.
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

    /// <summary>Reads <c>$'...'</c> from its quote on, with the escapes that bash knows.</summary>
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
        // Bash ends the text at a NUL.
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

    /// <summary>A character by its number, whose digits start at an offset from here; the last digit stays the current character.</summary>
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

    /// <summary>Templates in an index are computed with, whatever quotes stand around them.</summary>
    private void Forget(int from, int to)
    {
        for (var at = from; _outermost && _state.Contexts.Count > 0 && at < to; at++)
        {
            if (_state.Contexts.ContainsKey(at))
                _state.Contexts[at] = ScriptContext.Other;
        }
    }
}
