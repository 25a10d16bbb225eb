namespace Cavra.Actors.CommandAnalysis;

internal sealed partial class ShellScriptReader
{
    private bool IsAtRedirect()
    {
        var position = _position + GetDescriptorLength();
        return position < _text.Length && _text[position] is '<' or '>';
    }

    /// <summary>Measures what may precede a redirection operator: digits, and in bash also <c>&amp;</c> or <c>{name}</c>.</summary>
    private int GetDescriptorLength()
    {
        if (_state.IsBash && IsAtText("&>"))
            return 1;
        var rest = _text.AsSpan(_position);
        if (_state.IsBash && rest[0] == '{' && rest.IndexOfAny('}', ' ', '\n') is > 0 and var end && rest[end] == '}')
            return IsValidVariableName(rest[1..end]) ? end + 1 : 0;
        return Math.Max(0, rest.IndexOfAnyExceptInRange('0', '9'));
    }

    private void ReadRedirect(ScriptCommandBuilder command)
    {
        var start = _position;
        _position += GetDescriptorLength();
        var descriptor = _text[start.._position];
        if (descriptor == "&" || descriptor.Length > 1)
            _state.BashSyntax ??= descriptor + _text[_position];
        if (TryReadProcessSubstitution())
        {
            command.Words.Add(new ShellWord("", Dynamic: true));
            return;
        }

        var operation = ReadRedirectOperator();
        SkipBlanks();
        // Handle process substitution as a redirection target, as in `done < <(find ...)`.
        if (operation is "<" or ">" or ">>" && TryReadProcessSubstitution())
            return;

        // Templates are unsafe in a here-document delimiter: a value could end the document early and turn the remaining lines into
        // commands.
        _state.UnsafeContextDepth += operation is "<<" or "<<-" ? 1 : 0;
        var word = ReadWord(out var quotedFrom);
        _state.UnsafeContextDepth -= operation is "<<" or "<<-" ? 1 : 0;
        if (operation == ">&" && descriptor is "" or "1")
            RecordOutputDuplication(start, start + descriptor.Length + operation.Length, word);
        switch (operation)
        {
            case "<<" or "<<-":
                command.Document = new HereDocument();
                _hereDocuments.Enqueue((word.Text, operation == "<<-", quotedFrom < 0, command.Document));
                break;
            case "<":
                break;
            case "<<<":
                _state.BashSyntax ??= "<<<";
                command.Input = word;
                break;
            case ">&" or "<&" when word.Text is "-" || word.Text.All(char.IsAsciiDigit):
                break;
            default:
                command.Writes.Add(word);
                break;
        }
    }

    /// <summary>In bash, <c>&gt;&amp;</c> writes to a file unless its target is a descriptor.</summary>
    private void RecordOutputDuplication(int start, int end, ShellWord target)
    {
        if (!target.Text.TrimEnd('-').All(char.IsAsciiDigit))
            RecordShorthand(">& FILE", start, end, " &>");
        else if (target.Dynamic && _isOutermost)
            _state.LongForms?.Add((start, end, " &>"));
    }

    private string ReadRedirectOperator()
    {
        ReadOnlySpan<string> operators = ["<<<", "<<-", "<<", "<&", "<>", ">>", ">&", ">|", "<", ">"];
        foreach (var operation in operators)
        {
            if (!_text.AsSpan(_position).StartsWith(operation, StringComparison.Ordinal))
                continue;
            _position += operation.Length;
            return operation;
        }

        throw new ShellScriptSyntaxException("a redirection cannot be parsed");
    }

    private void ReadHereDocuments()
    {
        while (_hereDocuments.TryDequeue(out var document))
        {
            var start = _position;
            var bodyEnd = _text.Length;
            while (_position < _text.Length)
            {
                var lineStart = _position;
                var lineEnd = _text.IndexOf('\n', _position) is var end && end < 0 ? _text.Length : end;
                var line = _text.AsSpan(lineStart, lineEnd - lineStart);
                _position = Math.Min(_text.Length, lineEnd + 1);
                if (!(document.StripTabs ? line.TrimStart('\t') : line).SequenceEqual(document.Delimiter))
                    continue;
                bodyEnd = lineStart;
                break;
            }

            var body = _text[start..bodyEnd].TrimEnd('\n');
            if (!document.Expands)
            {
                document.Document.Body.Add(new ShellWord(body));
                continue;
            }

            var logStart = _state.DependencyLog.Length;
            var recordsTemplates = _isOutermost && _state.UnsafeContextDepth == 0;
            document.Document.Body.Add(new ShellScriptReader(body, _state, offset: _offset + start).ReadExpandedText(recordsTemplates));
            document.Document.Dependencies = _state.GetDependenciesSince(logStart);
        }
    }

    /// <summary>Reads text that expands as if it were double-quoted, to find the commands in its substitutions.</summary>
    private ShellWord ReadExpandedText(bool recordsTemplates)
    {
        var word = new ShellWordBuilder();
        while (_position < _text.Length)
        {
            if (_text[_position] == '\\' && _position + 1 < _text.Length && _text[_position + 1] is '$' or '`' or '\\' or '\n')
            {
                word.Text.Append(_text, _position + 1, _text[_position + 1] == '\n' ? 0 : 1);
                _position += 2;
            }
            else if (_text[_position] == '$')
            {
                ReadExpansionWithDepthLimit(word, quoted: true);
            }
            else if (_text[_position] == '`')
            {
                ReadBackquotes(word, quoted: true);
            }
            else if (_text.AsSpan(_position).StartsWith("\\{", StringComparison.Ordinal))
            {
                // The backslash would escape the reference that replaces a template, so a template here is not recorded.
                word.Text.Append(_text, _position, 2);
                _position += 2;
            }
            else
            {
                if (recordsTemplates && _state.TemplateContexts.ContainsKey(_offset + _position))
                    _state.TemplateContexts[_offset + _position] = ShellQuotingContext.HereDocument;
                word.Text.Append(_text[_position++]);
            }
        }

        return word.Build(0, 0);
    }
}
