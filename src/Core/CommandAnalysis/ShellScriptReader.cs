using Cavra.Actors.CommandAnalysis.Pipelines;

namespace Cavra.Actors.CommandAnalysis;

/// <summary>
/// Parses the commands of a shell script: separators, keywords, redirections and here-documents. Words are parsed in another file of this
/// partial class.
/// </summary>
internal sealed partial class ShellScriptReader
{
    private static readonly HashSet<string> SkippedKeywords = ["if", "then", "elif", "else", "fi", "while", "until", "do", "done", "{",
        "}", "!", "time"];

    private readonly string _text;
    private readonly ShellScriptParseState _state;
    private readonly bool _isOutermost;
    private readonly int _offset;
    private readonly Queue<(string Delimiter, bool StripTabs, bool Expands, HereDocument Document)> _hereDocuments = [];
    private int _position;
    private ShellWord? _pipedInput;

    /// <param name="offset">The position of the text in the outermost script.</param>
    public ShellScriptReader(string text, ShellScriptParseState state, bool isOutermost = false, int offset = 0)
    {
        _text = text;
        _state = state;
        _isOutermost = isOutermost;
        _offset = offset;
    }

    private enum CommandListTerminator
    {
        Text,
        Parenthesis,
        CaseItem,
    }

    public void ReadToEnd() => ReadCommands(CommandListTerminator.Text, _isOutermost ? PipelineScope.Block : PipelineScope.Substitution);

    private void ReadCommands(CommandListTerminator end, PipelineScope scope)
    {
        if (++_state.Depth > ShellScriptParseState.MaxDepth)
            throw new ShellScriptSyntaxException("it is nested too deeply");
        _state.Tracker.OpenBlock(")");
        _state.Flow.OpenBlock(")", isSubshell: end == CommandListTerminator.Parenthesis);
        var outerVariables = _state.ReservedVariables.Count == 0 ? [] : _state.ReservedVariables.Keys.ToArray();
        _state.Pipelines?.OpenList(scope);
        ReadCommandList(end);
        _state.Pipelines?.CloseList();
        // The assignments of a subshell end with it, so each item of a loop can bind the same names.
        if (end == CommandListTerminator.Parenthesis && _state.ReservedVariables.Count > outerVariables.Length)
            _state.ReservedVariables.Keys.Except(outerVariables).ToList().ForEach(name => _state.ReservedVariables.Remove(name));
        _state.Flow.CloseBlock(")");
        _state.Tracker.CloseBlock(")");
        _state.Depth--;
    }

    private void ReadCommandList(CommandListTerminator end)
    {
        var command = new ScriptCommandBuilder();
        while (SkipBlanks())
        {
            var c = _text[_position];
            if (c == ')')
            {
                CompleteCommand(command);
                if (end != CommandListTerminator.Parenthesis)
                    throw new ShellScriptSyntaxException("a closing parenthesis has no matching opening parenthesis");
                _position++;
                return;
            }

            if (c is '\n' or ';' or '&' or '|' && !IsAtRedirect())
            {
                var start = _position;
                if (ReadSeparator(command, end))
                    return;
                _state.Pipelines?.RecordSeparator(_text.AsSpan(start));
                continue;
            }

            _state.Pipelines?.BeginToken(_offset + _position);
            if (c == '(')
            {
                ReadParenthesis(command);
            }
            else if (IsAtRedirect())
            {
                _state.Tracker.RecordWord();
                command.HasPrefix = true;
                ReadRedirect(command);
            }
            else if (ReadCommandWord(command, end))
            {
                return;
            }

            _state.Pipelines?.EndToken(_offset + _position);
        }

        CompleteCommand(command);
        if (end == CommandListTerminator.Parenthesis)
            throw new ShellScriptSyntaxException("a parenthesis is not closed");
    }

    /// <summary>Skips whitespace, line continuations and comments. Returns false at the end of the text.</summary>
    private bool SkipBlanks()
    {
        while (_position < _text.Length)
        {
            if (_text[_position] is ' ' or '\t' or '\r')
                _position++;
            else if (_text[_position] == '\\' && _position + 1 < _text.Length && _text[_position + 1] == '\n')
                _position += 2;
            else if (_text[_position] == '#' && (_position == 0 || _text[_position - 1] is ' ' or '\t' or '\n' or ';' or '&' or '|' or '(' or ')'))
                _position = _text.IndexOf('\n', _position) is var end && end < 0 ? _text.Length : end;
            else
                return true;
        }

        return false;
    }

    /// <summary>Reads one command separator. Returns true if it ends the enclosing case item.</summary>
    private bool ReadSeparator(ScriptCommandBuilder command, CommandListTerminator end)
    {
        var c = _text[_position++];
        var next = _position < _text.Length ? _text[_position] : '\0';
        var piped = c == '|' && next != '|' ? CreatePipedOutputWord(command) : (ShellWord?)null;
        CompleteCommand(command);
        _state.Tracker.RecordSeparator(c, c == next, _state.Commands.Count);
        _state.Flow.RecordSeparator(c, c == next);
        _pipedInput = piped;
        if (c == '|' && next == '&')
            RecordShorthand("|&", _position - 1, _position + 1, " 2>&1 |");
        if (c == '\n')
        {
            ReadHereDocuments();
        }
        else if (c == ';' && next is ';' or '&')
        {
            while (_position < _text.Length && _text[_position] is ';' or '&')
                _position++;
            if (_text[_position - 1] == '&')
                _state.BashSyntax ??= ";&";
            return end == CommandListTerminator.CaseItem;
        }
        else if (c == next || (c == '|' && next == '&'))
        {
            _position++;
        }

        return false;
    }

    private void ReadParenthesis(ScriptCommandBuilder command)
    {
        var isArray = _position > 0 && _text[_position - 1] == '='
            && command.Words is [{ Text: "declare" or "typeset" or "local" or "readonly" or "export" }, ..];
        _position++;
        if (isArray)
        {
            (command.Arrays ??= [])[command.Words.Count - 1] = ReadArrayElements(command.Words[^1].Text.TrimEnd('=', '+'));
            return;
        }

        // `for ((...))` is arithmetic in every shell. Elsewhere, a POSIX shell reads `((` as two subshells.
        if (command.Words.Count == 0 && (command.IsLoopHeader || _state.IsBash) && IsArithmeticStart(_position))
        {
            _position++;
            _state.Tracker.RecordWord();
            _state.BashSyntax ??= "((...))";
            ReadArithmetic();
            return;
        }

        if (command.Words.Count == 1 && !command.Words[0].Dynamic && SkipBlanks() && _text[_position] == ')')
        {
            _position++;
            _state.Functions.Add(command.Words[0].Text);
            _state.Flow.RecordFunctionHeader(command.Words[0].Text);
            // Bash reports a quoted name as an error and continues without the function.
            _state.Tracker.RecordDefinition(command.HasPrefix ? "" : command.Words[0].Text, wordCount: 1);
            command.Clear();
            return;
        }

        if (command.Words.Count > 0)
            throw new ShellScriptSyntaxException("an opening parenthesis appears where a command cannot start");
        ReadCommands(CommandListTerminator.Parenthesis, PipelineScope.Subshell);
    }

    /// <summary>Reads one word of a command. Returns true if it is the <c>esac</c> that ends the enclosing case item.</summary>
    private bool ReadCommandWord(ScriptCommandBuilder command, CommandListTerminator end)
    {
        var start = _position;
        if (_text[_position] != '{' || (_position + 1 < _text.Length && _text[_position + 1] is not (' ' or '\t' or '\n')))
            _state.Tracker.RecordWord();
        if (_state.IsBash && command is { Words.Count: 0, IsLoopHeader: false } && IsAtBashTest())
        {
            ReadBashTest(command);
            return false;
        }

        var word = ReadWord(out var quotedFrom);
        if (_position == start)
            throw new ShellScriptSyntaxException($"unexpected character {_text[_position]}");
        // The body can follow `for name` and `for ((...))` without a separator.
        if (command is { IsLoopHeader: true, Words.Count: <= 1 } && quotedFrom < 0 && word is { Dynamic: false, Text: "do" or "{" })
            CompleteCommand(command);
        if (command.Words.Count > 0 || command.IsLoopHeader)
        {
            RecordBraceExpansion(command, start, word);
            command.Words.Add(word);
            return false;
        }

        if (TryRecordAssignment(command, start, quotedFrom, word))
            return false;
        if (quotedFrom >= 0 || word.Dynamic || command.Assignments.Count > 0)
        {
            command.HasPrefix = true;
            command.Words.Add(word);
            return false;
        }

        return ProcessKeywordOrProgram(command, word, end);
    }

    private bool ProcessKeywordOrProgram(ScriptCommandBuilder command, ShellWord unquoted, CommandListTerminator end)
    {
        var word = unquoted.Text;
        _state.Flow.RecordKeyword(word);
        _state.Tracker.RecordKeyword(word, command.HasPrefix);
        command.HasPrefix |= word is "time" or "!";
        if (word is "select" or "coproc" or "function")
            _state.BashSyntax ??= word;
        if (word == "time" && _state.IsBash && SkipBlanks() && IsAtText("-p "))
            _position += 2;
        switch (word)
        {
            case "esac" when end == CommandListTerminator.CaseItem:
                _position -= 4;
                return true;
            case "for" or "select":
                command.IsLoopHeader = true;
                break;
            case "case":
                ReadCaseStatement();
                break;
            case "coproc":
                throw new ShellScriptSyntaxException("it uses coproc; start the command with & and read its output from a file");
            case "function":
                ReadFunctionHeader(command);
                break;
            default:
                if (!SkippedKeywords.Contains(word))
                    command.Words.Add(unquoted);
                break;
        }

        _state.Pipelines?.RecordKeyword(word);
        return false;
    }

    /// <summary>
    /// Reads the header after the <c>function</c> keyword. Dash does not support this keyword and continues with the next line.
    /// </summary>
    private void ReadFunctionHeader(ScriptCommandBuilder command)
    {
        SkipBlanks();
        var name = ReadWord(out var quotedFrom);
        _state.Functions.Add(name.Text);
        _state.Flow.RecordFunctionHeader(name.Text);
        var hasParentheses = SkipBlanks() && _text[_position] == '(';
        if (hasParentheses)
            _position = _text.IndexOf(')', _position) + 1 is var close and > 0
                ? close
                : throw new ShellScriptSyntaxException("a parenthesis is not closed");
        if (quotedFrom < 0 && !name.Dynamic && !command.HasPrefix && (hasParentheses || _state.IsBash))
            _state.Tracker.RecordDefinition(name.Text, wordCount: 1);
    }

    private void ReadCaseStatement()
    {
        SkipBlanks();
        ReadWord(out _);
        SkipNewlinesAndSemicolons();
        if (ReadWord(out _).Text != "in")
            throw new ShellScriptSyntaxException("a case statement is missing 'in'");
        while (true)
        {
            SkipNewlinesAndSemicolons();
            if (_position >= _text.Length)
                throw new ShellScriptSyntaxException("a case statement is missing 'esac'");
            if (_text.AsSpan(_position).StartsWith("esac", StringComparison.Ordinal))
            {
                _position += 4;
                return;
            }

            ReadCasePattern();
            ReadCommands(CommandListTerminator.CaseItem, PipelineScope.Block);
        }
    }

    private void ReadCasePattern()
    {
        if (_text[_position] == '(')
            _position++;
        while (SkipBlanks())
        {
            if (_text[_position] == ')')
            {
                _position++;
                return;
            }

            var start = _position;
            if (_text[_position] == '|')
                _position++;
            else
                ReadWord(out _);
            if (_position == start)
                break;
        }

        throw new ShellScriptSyntaxException("a case pattern is not closed");
    }

    private void SkipNewlinesAndSemicolons()
    {
        while (SkipBlanks() && _text[_position] is '\n' or ';')
            _position++;
    }

    /// <summary>
    /// Models a command's piped output, which may contain anything that the command received. The output of a command group may contain
    /// anything in the script.
    /// </summary>
    private static ShellWord CreatePipedOutputWord(ScriptCommandBuilder command)
    {
        var uses = string.Concat(
            command.Words.Append(command.Input ?? default).Select(w => TemplateMarker.ExtractMarkers(w.Text) + " " + w.Dependencies + " "));
        return new ShellWord("", Dynamic: true, Dependencies: command.Words.Count == 0 || uses.Length > ShellScriptParseState.MaxDependenciesLength
            ? ScriptCommand.AnyDependency
            : uses);
    }

    private void CompleteCommand(ScriptCommandBuilder command)
    {
        command.Words.ForEach(w => _state.DependencyLog.Append(TemplateMarker.ExtractMarkers(w.Text)));
        if (command.IsLoopHeader && command.Words.Count > 1)
            _state.AssignedValues.AddRange(command.Words.Skip(1).Select(w => (command.Words[0].Text, w)));
        if (command.IsLoopHeader && command.Words.Count > 0)
            _state.Flow.RecordLoopHeader(command.Words);
        if (!command.IsEmpty)
        {
            _state.Pipelines?.RecordCommand(command);
            command.Input ??= _pipedInput;
            _pipedInput = null;
            AddCommand(command.Build() with { Site = _state.Flow.RecordCommand(command) });
        }

        command.Clear();
    }

    private void AddCommand(ScriptCommand command)
    {
        if (_state.Commands.Count >= ShellScriptParseState.MaxCommands)
            throw new ShellScriptSyntaxException("it has too many commands");
        _state.Commands.Add(command with { Scope = _state.Tracker.Scope });
    }
}
