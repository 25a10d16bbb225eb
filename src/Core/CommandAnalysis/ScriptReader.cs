namespace Cavra.Actors.CommandAnalysis;

/// <summary>
/// Parses the commands of a shell script: separators, keywords, redirections and here-documents. Words are parsed in another file of this
/// partial class.
/// </summary>
internal sealed partial class ScriptReader
{
    private static readonly HashSet<string> Skipped = ["if", "then", "elif", "else", "fi", "while", "until", "do", "done", "{", "}", "!", "time"];

    private readonly string _text;
    private readonly ScriptState _state;
    private readonly bool _outermost;
    private readonly Queue<(string Delimiter, bool StripTabs, bool Expands, HereDocument Document)> _hereDocuments = [];
    private int _at;
    private ShellWord? _piped;

    public ScriptReader(string text, ScriptState state, bool outermost = false)
    {
        _text = text;
        _state = state;
        _outermost = outermost;
    }

    private enum End
    {
        Text,
        Parenthesis,
        CaseItem,
    }

    public void ReadAll() => ReadCommands(End.Text);

    private void ReadCommands(End end)
    {
        if (++_state.Depth > ScriptState.MaxDepth)
            throw new ScriptException("it is nested too deeply");
        _state.Tracker.Open(")");
        ReadList(end);
        _state.Tracker.Close(")");
        _state.Depth--;
    }

    private void ReadList(End end)
    {
        var command = new CommandBuilder();
        while (SkipBlanks())
        {
            var c = _text[_at];
            if (c == ')')
            {
                Finish(command);
                if (end != End.Parenthesis)
                    throw new ScriptException("a closing parenthesis has no matching opening parenthesis");
                _at++;
                return;
            }

            if (c is '\n' or ';' or '&' or '|')
            {
                if (ReadSeparator(command, end))
                    return;
            }
            else if (c == '(')
            {
                ReadParenthesis(command);
            }
            else if (IsRedirect())
            {
                _state.Tracker.NoteWord();
                command.HasPrefix = true;
                ReadRedirect(command);
            }
            else if (ReadCommandWord(command, end))
            {
                return;
            }
        }

        Finish(command);
        if (end == End.Parenthesis)
            throw new ScriptException("a parenthesis is not closed");
    }

    /// <summary>Skips whitespace, line continuations and comments. Returns false at the end of the text.</summary>
    private bool SkipBlanks()
    {
        while (_at < _text.Length)
        {
            if (_text[_at] is ' ' or '\t' or '\r')
                _at++;
            else if (_text[_at] == '\\' && _at + 1 < _text.Length && _text[_at + 1] == '\n')
                _at += 2;
            else if (_text[_at] == '#' && (_at == 0 || _text[_at - 1] is ' ' or '\t' or '\n' or ';' or '&' or '|' or '(' or ')'))
                _at = _text.IndexOf('\n', _at) is var end && end < 0 ? _text.Length : end;
            else
                return true;
        }

        return false;
    }

    /// <summary>Reads one command separator. Returns true if it ends the enclosing case item.</summary>
    private bool ReadSeparator(CommandBuilder command, End end)
    {
        var c = _text[_at++];
        var next = _at < _text.Length ? _text[_at] : '\0';
        var piped = c == '|' && next != '|' ? Output(command) : (ShellWord?)null;
        Finish(command);
        _state.Tracker.NoteSeparator(c, c == next, _state.Commands.Count);
        _piped = piped;
        if (c == '\n')
        {
            ReadHereDocuments();
        }
        else if (c == ';' && next is ';' or '&')
        {
            while (_at < _text.Length && _text[_at] is ';' or '&')
                _at++;
            return end == End.CaseItem;
        }
        else if (c == next || (c == '|' && next == '&'))
        {
            _at++;
        }

        return false;
    }

    private void ReadParenthesis(CommandBuilder command)
    {
        var isArray = _at > 0 && _text[_at - 1] == '='
            && command.Words is [{ Text: "declare" or "typeset" or "local" or "readonly" or "export" }, ..];
        _at++;
        if (isArray)
        {
            ReadArray(command.Words[^1].Text.TrimEnd('=', '+'));
            return;
        }

        // `for ((...))` is arithmetic in every shell. Elsewhere, a POSIX shell reads `((` as two subshells.
        if (command.Words.Count == 0 && (command.Discarded || _state.IsBash) && IsArithmetic(_at))
        {
            _at++;
            _state.Tracker.NoteWord();
            ReadArithmetic();
            return;
        }

        if (command.Words.Count == 1 && !command.Words[0].Dynamic && SkipBlanks() && _text[_at] == ')')
        {
            _at++;
            _state.Functions.Add(command.Words[0].Text);
            // Bash reports a quoted name as an error and continues without the function.
            _state.Tracker.NoteDefinition(command.HasPrefix ? "" : command.Words[0].Text, words: 1);
            command.Clear();
            return;
        }

        if (command.Words.Count > 0)
            throw new ScriptException("an opening parenthesis appears where a command cannot start");
        ReadCommands(End.Parenthesis);
    }

    /// <summary>Reads one word of a command. Returns true if it is the <c>esac</c> that ends the enclosing case item.</summary>
    private bool ReadCommandWord(CommandBuilder command, End end)
    {
        var start = _at;
        if (_text[_at] != '{' || (_at + 1 < _text.Length && _text[_at + 1] is not (' ' or '\t' or '\n')))
            _state.Tracker.NoteWord();
        if (_state.IsBash && command is { Words.Count: 0, Discarded: false } && StartsTest())
        {
            ReadTest(command);
            return false;
        }

        var word = ReadWord(out var quotedFrom);
        if (_at == start)
            throw new ScriptException($"unexpected character {_text[_at]}");
        if (command.Words.Count > 0 || command.Discarded)
        {
            command.Words.Add(word);
            return false;
        }

        if (TakeAssignment(command, start, quotedFrom, word))
            return false;
        var plain = quotedFrom < 0 && !word.Dynamic ? word.Text : null;
        if (plain is null || command.Assignments.Count > 0)
        {
            command.HasPrefix = true;
            command.Words.Add(word);
            return false;
        }

        return TakeKeyword(command, plain, end);
    }

    private bool TakeKeyword(CommandBuilder command, string word, End end)
    {
        _state.Tracker.NoteKeyword(word, command.HasPrefix);
        command.HasPrefix |= word is "time" or "!";
        switch (word)
        {
            case "esac" when end == End.CaseItem:
                _at -= 4;
                return true;
            case "for" or "select":
                command.Discarded = true;
                break;
            case "case":
                ReadCase();
                break;
            case "coproc":
                throw new ScriptException("it uses coproc; start the command with & and read its output from a file");
            case "function":
                ReadFunctionHeader(command);
                break;
            default:
                if (!Skipped.Contains(word))
                    command.Words.Add(new ShellWord(word));
                break;
        }

        return false;
    }

    /// <summary>
    /// Reads the header after the <c>function</c> keyword. Dash does not support this keyword and continues with the next line.
    /// </summary>
    private void ReadFunctionHeader(CommandBuilder command)
    {
        SkipBlanks();
        var name = ReadWord(out var quotedFrom);
        _state.Functions.Add(name.Text);
        var hasParentheses = SkipBlanks() && _text[_at] == '(';
        if (hasParentheses)
            _at = _text.IndexOf(')', _at) + 1 is var close and > 0 ? close : throw new ScriptException("a parenthesis is not closed");
        if (quotedFrom < 0 && !name.Dynamic && !command.HasPrefix && (hasParentheses || _state.IsBash))
            _state.Tracker.NoteDefinition(name.Text, words: 1);
    }

    private void ReadCase()
    {
        SkipBlanks();
        ReadWord(out _);
        SkipLines();
        if (ReadWord(out _).Text != "in")
            throw new ScriptException("a case statement is missing 'in'");
        while (true)
        {
            SkipLines();
            if (_at >= _text.Length)
                throw new ScriptException("a case statement is missing 'esac'");
            if (_text.AsSpan(_at).StartsWith("esac", StringComparison.Ordinal))
            {
                _at += 4;
                return;
            }

            ReadCasePattern();
            ReadCommands(End.CaseItem);
        }
    }

    private void ReadCasePattern()
    {
        if (_text[_at] == '(')
            _at++;
        while (SkipBlanks())
        {
            if (_text[_at] == ')')
            {
                _at++;
                return;
            }

            var start = _at;
            if (_text[_at] == '|')
                _at++;
            else
                ReadWord(out _);
            if (_at == start)
                break;
        }

        throw new ScriptException("a case pattern is not closed");
    }

    private void SkipLines()
    {
        while (SkipBlanks() && _text[_at] is '\n' or ';')
            _at++;
    }

    /// <summary>
    /// Models a command's piped output, which may contain anything that the command received. The output of a command group may contain
    /// anything in the script.
    /// </summary>
    private static ShellWord Output(CommandBuilder command)
    {
        var uses = string.Concat(command.Words.Append(command.Input ?? default).Select(w => TemplateMark.In(w.Text) + " " + w.Uses + " "));
        return new ShellWord("", Dynamic: true, Uses: command.Words.Count == 0 || uses.Length > ScriptState.MaxUses ? ScriptCommand.Anything : uses);
    }

    private void Finish(CommandBuilder command)
    {
        command.Words.ForEach(w => _state.Trail.Append(TemplateMark.In(w.Text)));
        if (command.Discarded && command.Words.Count > 1)
            _state.Assigned.AddRange(command.Words.Skip(1).Select(w => (command.Words[0].Text, w)));
        if (!command.IsEmpty)
        {
            command.Input ??= _piped;
            _piped = null;
            Add(command.Build());
        }

        command.Clear();
    }

    private void Add(ScriptCommand command)
    {
        if (_state.Commands.Count >= ScriptState.MaxCommands)
            throw new ScriptException("it has too many commands");
        _state.Commands.Add(command with { Scope = _state.Tracker.Scope });
    }

    private sealed class CommandBuilder
    {
        public List<string> Assignments { get; } = [];

        public List<ShellWord> Words { get; } = [];

        public List<ShellWord> Writes { get; } = [];

        public ShellWord? Input { get; set; }

        public HereDocument? Document { get; set; }

        /// <summary>Whether the words are a loop's variable and values rather than a command.</summary>
        public bool Discarded { get; set; }

        /// <summary>Whether the command starts with a redirection, <c>time</c>, <c>!</c> or a quoted word.</summary>
        public bool HasPrefix { get; set; }

        public bool IsEmpty => Assignments.Count == 0 && Writes.Count == 0 && (Words.Count == 0 || Discarded);

        public ScriptCommand Build() => new([.. Assignments], Discarded ? [] : [.. Words], [.. Writes], Input) { Document = Document };

        public void Clear()
        {
            Assignments.Clear();
            Words.Clear();
            Writes.Clear();
            (Input, Document) = (null, null);
            (Discarded, HasPrefix) = (false, false);
        }
    }
}
