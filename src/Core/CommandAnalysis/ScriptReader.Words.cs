using System.Buffers;

namespace Cavra.Actors.CommandAnalysis;

internal sealed partial class ScriptReader
{
    private static readonly SearchValues<char> BracketEnds = SearchValues.Create(" \t\n;]");

    private int _bracketEnd;

    /// <summary>Reads one shell word.</summary>
    /// <param name="quotedFrom">The offset of the first quote or backslash in the word, or -1 if there is none.</param>
    private ShellWord ReadWord(out int quotedFrom)
    {
        var word = new WordBuilder();
        var start = _at;
        var first = -1;
        while (_at < _text.Length)
        {
            var c = _text[_at];
            if (c is ' ' or '\t' or '\r' or '\n' or ';' or '&' or '|' or '<' or '>' or '(' or ')')
                break;
            if (first < 0 && c is '\\' or '\'' or '"')
                first = _at - start;
            ReadPiece(word, c);
        }

        quotedFrom = first;
        var raw = _text.AsSpan(start, _at - start);
        // Brace expansion is not POSIX, but shells that support it produce several words. A leading tilde produces one word, like
        // `"$HOME"`.
        if (raw.Contains('{') && raw.Contains('}') && (raw.Contains(',') || raw.IndexOf("..") >= 0))
            word.MarkDynamic(splits: true);
        else if (raw.StartsWith('~'))
            word.MarkDynamic(splits: false);
        var bare = raw is ['"', .. var quoted, '"'] ? quoted : raw;
        var name = bare is ['$', '{', .. var braced, '}'] ? braced : bare is ['$', .. var rest] ? rest : [];
        return word.Build() is { Dynamic: true } built && IsName(name) ? built with { Variable = name.ToString() } : word.Build();
    }

    private void ReadPiece(WordBuilder word, char c)
    {
        switch (c)
        {
            case '\\':
                if (_at + 1 < _text.Length && _text[_at + 1] != '\n')
                    word.Text.Append(_text[_at + 1]);
                _at = Math.Min(_text.Length, _at + 2);
                break;
            case '\'':
                ReadSingleQuotes(word);
                break;
            case '"':
                ReadDoubleQuotes(word);
                break;
            case '$':
                ReadDollar(word, quoted: false);
                break;
            case '`':
                ReadBackquotes(word);
                word.MarkDynamic(splits: true);
                break;
            case '*' or '?':
                // A glob pattern that starts with literal text cannot expand to an option.
                word.MarkDynamic(splits: word.Text.Length == 0);
                goto default;
            case '[' when ClosesBracket():
                word.MarkDynamic(splits: word.Text.Length == 0);
                goto default;
            default:
                Note(ScriptContext.Plain);
                word.Text.Append(c);
                _at++;
                break;
        }
    }

    /// <summary>
    /// Returns whether a bracket is closed within the same word, which makes it a glob pattern. Caches the position of the next terminator
    /// so that a run of brackets is scanned only once.
    /// </summary>
    private bool ClosesBracket()
    {
        if (_bracketEnd <= _at)
            _bracketEnd = _text.AsSpan(_at).IndexOfAny(BracketEnds) is var end and >= 0 ? _at + end : _text.Length;
        return _bracketEnd < _text.Length && _text[_bracketEnd] == ']';
    }

    private void Note(ScriptContext context)
    {
        if (_outermost && _state.Muted == 0 && _state.Contexts.ContainsKey(_at))
            _state.Contexts[_at] = context;
    }

    private void ReadSingleQuotes(WordBuilder word)
    {
        var end = _text.IndexOf('\'', _at + 1);
        if (end < 0)
            throw new ScriptException("a single quote is not closed");
        if (_outermost && _state.Muted == 0 && _state.Contexts.Count > 0)
            NoteSingleQuoted(end);
        word.Text.Append(_text, _at + 1, end - _at - 1);
        _at = end + 1;
    }

    private void NoteSingleQuoted(int end)
    {
        for (var at = _at + 1; at < end; at++)
        {
            if (_state.Contexts.ContainsKey(at))
                _state.Contexts[at] = ScriptContext.SingleQuoted;
        }
    }

    private void ReadDoubleQuotes(WordBuilder word)
    {
        _at++;
        while (_at < _text.Length)
        {
            var c = _text[_at];
            switch (c)
            {
                case '"':
                    _at++;
                    return;
                case '\\' when _at + 1 < _text.Length && _text[_at + 1] is '$' or '`' or '"' or '\\' or '\n':
                    if (_text[_at + 1] != '\n')
                        word.Text.Append(_text[_at + 1]);
                    _at += 2;
                    break;
                case '$':
                    ReadDollar(word, quoted: true);
                    break;
                case '`':
                    ReadBackquotes(word);
                    word.MarkDynamic(splits: false);
                    break;
                default:
                    Note(ScriptContext.DoubleQuoted);
                    word.Text.Append(c);
                    _at++;
                    break;
            }
        }

        throw new ScriptException("a double quote is not closed");
    }

    private void ReadDollar(WordBuilder word, bool quoted)
    {
        if (++_state.Depth > ScriptState.MaxDepth)
            throw new ScriptException("it is nested too deeply");
        ReadExpansion(word, quoted);
        _state.Depth--;
    }

    private void ReadExpansion(WordBuilder word, bool quoted)
    {
        var next = _at + 1 < _text.Length ? _text[_at + 1] : '\0';
        switch (next)
        {
            case '(' when IsArithmetic(_at + 2):
                _at += 3;
                ReadArithmetic();
                word.MarkDynamic(!quoted);
                break;
            case '(':
                _at += 2;
                var first = _state.Trail.Length;
                ReadCommands(End.Parenthesis);
                word.MarkDynamic(!quoted, _state.TrailSince(first));
                break;
            case '{':
                _at += 2;
                ReadParameter(word, quoted);
                break;
            case '\'' when !quoted && _state.IsBash:
                _at++;
                ReadEscapedQuotes(word);
                break;
            case '\'' when !quoted:
                throw new ScriptException("it uses $'...' quoting, which requires bash; start the script with #!/bin/bash");
            case '"' when !quoted:
                _at++;
                ReadDoubleQuotes(word);
                word.MarkDynamic(splits: false);
                break;
            case '_' or (>= 'A' and <= 'Z') or (>= 'a' and <= 'z'):
                _at++;
                var start = _at;
                while (_at < _text.Length && (char.IsAsciiLetterOrDigit(_text[_at]) || _text[_at] == '_'))
                    _at++;
                TakeVariable(word, _text[start.._at], quoted);
                break;
            case '@' or '*' or '#' or '?' or '-' or '$' or '!' or (>= '0' and <= '9'):
                _at += 2;
                Use(word, next.ToString(), !quoted || next == '@');
                break;
            default:
                word.Text.Append('$');
                _at++;
                break;
        }
    }

    private void TakeVariable(WordBuilder word, string name, bool quoted)
    {
        if (quoted && _state.Known.TryGetValue(name, out var value))
            word.Text.Append(value);
        else
            Use(word, name, !quoted);
    }

    private void Use(WordBuilder word, string name, bool splits)
    {
        _state.Trail.Append(name).Append(' ');
        word.MarkDynamic(splits, name);
    }

    /// <summary>Reads <c>${...}</c> after the opening brace. Commands in a default value are recorded as commands of the script.</summary>
    private void ReadParameter(WordBuilder word, bool quoted)
    {
        var start = _at;
        var inner = new WordBuilder();
        _state.Muted++;
        while (_at < _text.Length && _text[_at] != '}')
        {
            if (_text[_at] == '\\')
                _at += 2;
            else if (_text[_at] == '\'' && !quoted)
                ReadSingleQuotes(inner);
            else if (_text[_at] == '"')
                ReadDoubleQuotes(inner);
            else if (_text[_at] == '$')
                ReadDollar(inner, quoted);
            else if (_text[_at] == '`')
                ReadBackquotes(inner);
            else
                _at++;
        }

        _state.Muted--;
        if (_at >= _text.Length)
            throw new ScriptException("a brace is not closed");
        var name = _text[start.._at];
        if (IsName(name))
            TakeVariable(word, name, quoted);
        else
            Use(word, NameIn(name) + " " + inner.Build().Uses, !quoted);
        _at++;
    }

    private void ReadBackquotes(WordBuilder word)
    {
        var inner = new StringBuilder();
        for (_at++; _at < _text.Length && _text[_at] != '`'; _at++)
        {
            if (_text[_at] == '\\' && _at + 1 < _text.Length && _text[_at + 1] is '`' or '\\' or '$')
                _at++;
            inner.Append(_text[_at]);
        }

        if (_at >= _text.Length)
            throw new ScriptException("a backquote is not closed");
        _at++;
        var first = _state.Trail.Length;
        new ScriptReader(inner.ToString(), _state).ReadAll();
        word.MarkDynamic(splits: false, _state.TrailSince(first));
    }

    /// <summary>Records the word if it is a <c>NAME=value</c> assignment before a command.</summary>
    private bool TakeAssignment(CommandBuilder command, int start, int quotedFrom, ShellWord word)
    {
        var raw = _text.AsSpan(start, _at - start);
        var equals = raw.IndexOf('=');
        if (equals <= 0)
            return false;
        var name = raw[..equals].TrimEnd('+');
        var subscript = name.IndexOf('[');
        if (subscript > 0 && name[^1] == ']')
            name = name[..subscript];
        if (!IsName(name) || (quotedFrom >= 0 && quotedFrom < name.Length))
            return false;
        if (subscript > 0)
            Forget(start + subscript, start + equals);
        if (equals == raw.Length - 1 && _at < _text.Length && _text[_at] == '(')
        {
            _at++;
            ReadArray(name.ToString());
        }

        command.Assignments.Add(name.ToString());
        _state.Assigned.Add((name.ToString(), word));
        if (name.StartsWith(ShellScript.ReservedPrefix, StringComparison.Ordinal))
        {
            if (word.Dynamic || !_outermost || raw[equals - 1] == '+' || _state.Known.ContainsKey(name.ToString()))
                throw new ScriptException($"it sets {name}, which is reserved");
            _state.Known[name.ToString()] = word.Text[(name.Length + 1)..];
        }

        return true;
    }

    /// <summary>Returns the variable name in a parameter expansion such as <c>${name:-default}</c>.</summary>
    private static string NameIn(string parameter)
    {
        var start = parameter.AsSpan().IndexOfAnyExcept('#', '!') is var at and >= 0 ? at : 0;
        var end = start;
        while (end < parameter.Length && (char.IsAsciiLetterOrDigit(parameter[end]) || parameter[end] is '_' or '@' or '*'))
            end++;
        return parameter[start..end];
    }

    private static bool IsName(ReadOnlySpan<char> text)
    {
        if (text.IsEmpty || char.IsAsciiDigit(text[0]))
            return false;
        foreach (var c in text)
        {
            if (!char.IsAsciiLetterOrDigit(c) && c != '_')
                return false;
        }

        return true;
    }

    private sealed class WordBuilder
    {
        private bool _dynamic;
        private bool _splits;
        private StringBuilder? _uses;

        public StringBuilder Text { get; } = new();

        public void MarkDynamic(bool splits, string? uses = null)
        {
            _dynamic = true;
            _splits |= splits;
            if (!string.IsNullOrWhiteSpace(uses))
                (_uses ??= new StringBuilder()).Append(uses).Append(' ');
        }

        public ShellWord Build() => new(Text.ToString(), _dynamic, _splits, _uses?.ToString());
    }
}
