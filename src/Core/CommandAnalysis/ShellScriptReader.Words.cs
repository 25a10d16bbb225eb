using System.Buffers;
using Cavra.Actors.CommandAnalysis.Pipelines;
using Cavra.Actors.CommandAnalysis.Proof;
using Cavra.Actors.CommandAnalysis.Values;

namespace Cavra.Actors.CommandAnalysis;

internal sealed partial class ShellScriptReader
{
    private static readonly SearchValues<char> BracketTerminators = SearchValues.Create(" \t\n;]");

    private int _bracketEnd;

    /// <summary>Reads one shell word.</summary>
    /// <param name="quotedFrom">The offset of the first quote or backslash in the word, or -1 if there is none.</param>
    private ShellWord ReadWord(out int quotedFrom)
    {
        var word = new ShellWordBuilder();
        var start = _position;
        var quoteOffset = -1;
        var braces = default(BraceExpansionDetector);
        StringBuilder? braced = null;
        while (_position < _text.Length)
        {
            var c = _text[_position];
            if (c is ' ' or '\t' or '\r' or '\n' or ';' or '&' or '|' or '<' or '>' or '(' or ')')
                break;
            if (quoteOffset < 0 && c is '\\' or '\'' or '"')
                quoteOffset = _position - start;
            braces.AddUnquoted([c]);
            if (c == '{' || braced is not null)
                (braced ??= new()).Append(c);
            ReadWordPiece(word, c);
        }

        quotedFrom = quoteOffset;
        var raw = _text.AsSpan(start, _position - start);
        if (braces.IsFound && BashFeatureFinder.HasBraceExpansion(braced!.ToString()))
            _state.BashSyntax ??= "{a,b}";
        // Brace expansion is not POSIX, but shells that support it produce several words. A leading tilde produces one word, like
        // `"$HOME"`.
        if (braces.IsFound || (!_isOutermost && HasBracesInNestedQuotes(raw)))
            word.MarkPattern(splits: true);
        else if (raw.StartsWith('~'))
            word.MarkPattern(splits: false);
        return word.Build(_offset + start, _position - start);
    }

    /// <summary>Inside quoted backquotes or <c>"${...}"</c>, bash's brace expansion takes a double quote for the end of the outer one.</summary>
    private static bool HasBracesInNestedQuotes(ReadOnlySpan<char> inner) =>
        inner.IndexOf('"') is var quote and >= 0 && BraceExpansionDetector.IsFoundIn(inner[quote..]);

    private void ReadWordPiece(ShellWordBuilder word, char c)
    {
        switch (c)
        {
            case '\\':
                if (_position + 1 < _text.Length && _text[_position + 1] != '\n')
                    word.Text.Append(_text[_position + 1]);
                _position = Math.Min(_text.Length, _position + 2);
                break;
            case '\'':
                ReadSingleQuotes(word);
                break;
            case '"':
                ReadDoubleQuotes(word);
                break;
            case '$':
                ReadExpansionWithDepthLimit(word, quoted: false);
                break;
            case '`':
                ReadBackquotes(word, quoted: false);
                break;
            case '*' or '?':
                // A glob pattern that starts with literal text cannot expand to an option.
                word.MarkPattern(splits: word.Text.Length == 0, word.Text.Length);
                goto default;
            case '[' when IsBracketClosedInWord():
                word.MarkPattern(splits: word.Text.Length == 0, word.Text.Length);
                goto default;
            default:
                RecordTemplateContext(ShellQuotingContext.Unquoted);
                word.Text.Append(c);
                _position++;
                break;
        }
    }

    /// <summary>
    /// Returns whether a bracket is closed within the same word, which makes it a glob pattern. Caches the position of the next terminator
    /// so that a run of brackets is scanned only once.
    /// </summary>
    private bool IsBracketClosedInWord()
    {
        if (_bracketEnd <= _position)
            _bracketEnd = _text.AsSpan(_position).IndexOfAny(BracketTerminators) is var end and >= 0 ? _position + end : _text.Length;
        return _bracketEnd < _text.Length && _text[_bracketEnd] == ']';
    }

    private void RecordTemplateContext(ShellQuotingContext context)
    {
        if (_isOutermost && _state.UnsafeContextDepth == 0 && _state.TemplateContexts.ContainsKey(_position))
            _state.TemplateContexts[_position] = context;
    }

    private void ReadSingleQuotes(ShellWordBuilder word)
    {
        var end = _text.IndexOf('\'', _position + 1);
        if (end < 0)
            throw new ShellScriptSyntaxException("a single quote is not closed");
        if (_isOutermost && _state.UnsafeContextDepth == 0 && _state.TemplateContexts.Count > 0)
            MarkTemplatesSingleQuoted(end);
        word.Text.Append(_text, _position + 1, end - _position - 1);
        _position = end + 1;
    }

    private void MarkTemplatesSingleQuoted(int end)
    {
        for (var position = _position + 1; position < end; position++)
        {
            if (_state.TemplateContexts.ContainsKey(position))
                _state.TemplateContexts[position] = ShellQuotingContext.SingleQuoted;
        }
    }

    private void ReadDoubleQuotes(ShellWordBuilder word)
    {
        _position++;
        while (_position < _text.Length)
        {
            var c = _text[_position];
            switch (c)
            {
                case '"':
                    _position++;
                    return;
                case '\\' when _position + 1 < _text.Length && _text[_position + 1] is '$' or '`' or '"' or '\\' or '\n':
                    if (_text[_position + 1] != '\n')
                        word.Text.Append(_text[_position + 1]);
                    _position += 2;
                    break;
                case '$':
                    ReadExpansionWithDepthLimit(word, quoted: true);
                    break;
                case '`':
                    ReadBackquotes(word, quoted: true);
                    break;
                default:
                    RecordTemplateContext(ShellQuotingContext.DoubleQuoted);
                    word.Text.Append(c);
                    _position++;
                    break;
            }
        }

        throw new ShellScriptSyntaxException("a double quote is not closed");
    }

    private void ReadExpansionWithDepthLimit(ShellWordBuilder word, bool quoted)
    {
        if (++_state.Depth > ShellScriptParseState.MaxDepth)
            throw new ShellScriptSyntaxException("it is nested too deeply");
        ReadExpansion(word, quoted);
        _state.Depth--;
    }

    private void ReadExpansion(ShellWordBuilder word, bool quoted)
    {
        var next = _position + 1 < _text.Length ? _text[_position + 1] : '\0';
        if (next == '[' || (IsAtText("$(<") && !IsAtText("$(<<")))
            _state.BashSyntax ??= next == '[' ? "$[...]" : "$(<FILE)";
        switch (next)
        {
            case '(' when IsArithmeticStart(_position + 2):
                _position += 3;
                ReadArithmetic();
                word.AddExpansion(new(0, quoted), !quoted);
                break;
            case '(':
                ReadSubstitution(word, quoted);
                break;
            case '{':
                _position += 2;
                ReadParameterExpansion(word, quoted);
                break;
            case '\'' when !quoted && _state.IsBash:
                _position++;
                ReadAnsiCQuotes(word);
                break;
            case '\'' when !quoted:
                throw new ShellScriptSyntaxException("it uses $'...' quoting, which requires bash; start the script with #!/bin/bash");
            case '"' when !quoted:
                _state.BashSyntax ??= "$\"...\"";
                _position++;
                ReadDoubleQuotes(word);
                word.MarkPattern(splits: false);
                break;
            case '_' or (>= 'A' and <= 'Z') or (>= 'a' and <= 'z'):
                _position++;
                var start = _position;
                while (_position < _text.Length && (char.IsAsciiLetterOrDigit(_text[_position]) || _text[_position] == '_'))
                    _position++;
                AppendVariable(word, _text[start.._position], quoted);
                break;
            case '@' or '*' or '#' or '?' or '-' or '$' or '!' or (>= '0' and <= '9'):
                _position += 2;
                var parameter = next is '@' or '*' or (>= '1' and <= '9') ? next.ToString() : null;
                RecordVariableUse(word, new(0, quoted, parameter), next.ToString(), !quoted || next == '@');
                break;
            default:
                word.Text.Append('$');
                _position++;
                break;
        }
    }

    private void ReadSubstitution(ShellWordBuilder word, bool quoted)
    {
        var start = _position;
        _position += 2;
        var logStart = _state.DependencyLog.Length;
        var firstCommand = _state.Commands.Count;
        ReadCommands(CommandListTerminator.Parenthesis, PipelineScope.Substitution);
        _state.Substitutions.Add((_offset + start, _text[start.._position]));
        word.AddExpansion(CreateSubstitution(firstCommand, quoted), !quoted, _state.GetDependenciesSince(logStart));
    }

    private void AppendVariable(ShellWordBuilder word, string name, bool quoted)
    {
        if (BashFeatureFinder.IsBashVariable(name) && !_state.AssignedValues.Exists(assigned => assigned.Name == name))
            _state.BashSyntax ??= "$" + name;
        if (quoted && _state.ReservedVariables.TryGetValue(name, out var value))
            word.Text.Append(value);
        else if (_state.Constants?.GetValueOrDefault(name) is { } constant && (quoted || ConstantVariableFinder.IsSingleWord(constant)))
            word.Text.Append(constant);
        else
            RecordVariableUse(word, new(0, quoted, name), name, !quoted);
    }

    private void RecordVariableUse(ShellWordBuilder word, ShellExpansion expansion, string name, bool splits)
    {
        _state.DependencyLog.Append(name).Append(' ');
        if (expansion is { Name: not null, Operator: "=" or ":=" })
            _state.Flow.RecordDefaultAssignment(expansion);
        word.AddExpansion(expansion, splits, name);
    }

    /// <summary>Reads <c>${...}</c> after the opening brace. Commands in a default value are recorded as commands of the script.</summary>
    private void ReadParameterExpansion(ShellWordBuilder word, bool quoted)
    {
        var start = _position;
        var inner = new ShellWordBuilder();
        _state.UnsafeContextDepth++;
        while (_position < _text.Length && _text[_position] != '}')
        {
            if (_text[_position] == '\\')
                ReadWordPiece(inner, '\\');
            else if (_text[_position] == '\'' && !quoted)
                ReadSingleQuotes(inner);
            else if (_text[_position] == '"')
                ReadDoubleQuotes(inner);
            else if (_text[_position] == '$')
                ReadExpansionWithDepthLimit(inner, quoted);
            else if (_text[_position] == '`')
                ReadBackquotes(inner, quoted);
            else if (quoted || !_state.IsBash || !TryReadProcessSubstitution())
                inner.Text.Append(_text[_position++]);
        }

        _state.UnsafeContextDepth--;
        if (_position >= _text.Length)
            throw new ShellScriptSyntaxException("a brace is not closed");
        var name = _text[start.._position];
        RecordBashParameter(name);
        var content = inner.Build(0, 0);
        if (HasBracesInNestedQuotes(_text.AsSpan(start, _position + 1 - start)))
            word.MarkPattern(splits: true);
        if (IsValidVariableName(name))
            AppendVariable(word, name, quoted);
        else
            RecordVariableUse(word, ShellParameterParser.Parse(content, quoted), ExtractVariableName(name) + " " + content.Dependencies, !quoted);
        _position++;
    }

    private void ReadBackquotes(ShellWordBuilder word, bool quoted)
    {
        var start = _position + 1;
        var inner = new StringBuilder();
        for (_position++; _position < _text.Length && _text[_position] != '`'; _position++)
        {
            if (_text[_position] == '\\' && _position + 1 < _text.Length && _text[_position + 1] is '`' or '\\' or '$')
                _position++;
            inner.Append(_text[_position]);
        }

        if (_position >= _text.Length)
            throw new ShellScriptSyntaxException("a backquote is not closed");
        _position++;
        if (HasBracesInNestedQuotes(_text.AsSpan(start, _position - start)))
            word.MarkPattern(splits: true);
        var logStart = _state.DependencyLog.Length;
        var firstCommand = _state.Commands.Count;
        new ShellScriptReader(inner.ToString(), _state, offset: _offset + start).ReadToEnd();
        // Removed backslashes shift the positions.
        if (inner.Length != _position - 1 - start)
            _state.Pipelines?.Pipelines.RemoveAll(pipeline => pipeline.Start >= _offset + start && pipeline.Start < _offset + _position);
        _state.Substitutions.Add((_offset + start - 1, _text[(start - 1).._position]));
        word.AddExpansion(CreateSubstitution(firstCommand, quoted), !quoted, _state.GetDependenciesSince(logStart));
    }

    private ShellExpansion CreateSubstitution(int firstCommand, bool quoted) => new(0, quoted)
    {
        PrintedWords = _state.Commands.Count != firstCommand + 1 || _state.Commands[^1].Writes.Count > 0 ? null : _state.Commands[^1].Words switch
        {
            [{ Text: "echo" }, { Text: not ("-n" or "-e" or "-E") }, ..] words => [.. words.Skip(1)],
            [{ Text: "printf" }, { Text: "%s" or "%s\\n" }, var text] => [text],
            [{ Text: "cat" }] => _state.Commands[^1].Document?.Body,
            _ => null,
        },
    };

    /// <summary>Records the word if it is a <c>NAME=value</c> assignment before a command.</summary>
    private bool TryRecordAssignment(ScriptCommandBuilder command, int start, int quotedFrom, ShellWord word)
    {
        var raw = _text.AsSpan(start, _position - start);
        var equalsIndex = raw.IndexOf('=');
        if (equalsIndex <= 0)
            return false;
        var name = raw[..equalsIndex].TrimEnd('+');
        var subscript = name.IndexOf('[');
        if (subscript > 0 && name[^1] == ']')
            name = name[..subscript];
        if (!IsValidVariableName(name) || (quotedFrom >= 0 && quotedFrom < name.Length))
            return false;
        if (name.Length < equalsIndex)
            _state.BashSyntax ??= subscript > 0 ? "name[...]=" : "name+=";
        if (subscript > 0)
            MarkTemplatesUnsafe(start + subscript, start + equalsIndex);
        List<ShellWord>? elements = null;
        if (equalsIndex == raw.Length - 1 && _position < _text.Length && _text[_position] == '(')
        {
            _position++;
            elements = ReadArrayElements(name.ToString());
        }

        command.Assignments.Add(name.ToString());
        command.AssignmentWords.Add(new(word, elements));
        _state.AssignedValues.Add((name.ToString(), word));
        if (name.StartsWith(ShellScriptParser.ReservedPrefix, StringComparison.Ordinal))
        {
            if (word.Dynamic || !_isOutermost || raw[equalsIndex - 1] == '+' || _state.ReservedVariables.ContainsKey(name.ToString()))
                throw new ShellScriptSyntaxException($"it sets {name}, which is reserved");
            _state.ReservedVariables[name.ToString()] = word.Text[(name.Length + 1)..];
        }

        return true;
    }

    /// <summary>Returns the variable name in a parameter expansion such as <c>${name:-default}</c>.</summary>
    private static string ExtractVariableName(string parameter)
    {
        var start = parameter.AsSpan().IndexOfAnyExcept('#', '!') is var index and >= 0 ? index : 0;
        var end = start;
        while (end < parameter.Length && (char.IsAsciiLetterOrDigit(parameter[end]) || parameter[end] is '_' or '@' or '*'))
            end++;
        return parameter[start..end];
    }

    private static bool IsValidVariableName(ReadOnlySpan<char> text)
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
}
