namespace Cavra.Actors.CommandAnalysis.Proof;

/// <summary>Parses simple commands, assignments and redirections.</summary>
internal sealed partial class StrictShellParser
{
    private readonly Queue<(string Delimiter, bool StripsTabs, bool Expands)> _documents = [];

    private StrictCommand? ParseSimpleCommand()
    {
        Require(_script.Commands.Count + _script.Assignments.Count < ScriptState.MaxCommands, "too many commands");
        var (start, first, input, isRedirected) = (_at, _script.Commands.Count, InputSource.Step, false);
        var (assignments, words) = (new List<StrictAssignment>(), new List<StrictWord>());
        for (SkipBlanks(); IsAtRedirect() || IsAt("<(") || !IsDelimiter(Current); SkipBlanks())
        {
            if (IsAtRedirect())
            {
                ParseRedirect(ref input);
                isRedirected = true;
            }
            else if (words is [] or [{ Literal: "export" }] && TryParseAssignment() is { } assignment)
            {
                // Older versions of dash split the arguments of export into fields.
                Require(words.Count == 0 || assignment.Value.Pieces.All(p => p.IsQuoted), "an unquoted value in export");
                assignments.Add(assignment);
            }
            else
            {
                words.Add(ParseWord());
                isRedirected |= words.Count == 1 && assignments.Count > 0;
            }
        }

        Require(_at > start, "unexpected shell syntax");
        Require(Current != '(', "a function definition or an array");
        if (input == InputSource.Data)
            SetInput(first, input);
        // An assignment in front of a program is temporary, and a failed redirection skips the assignment.
        RecordAssignments(assignments, words, isLasting: !isRedirected);
        if (words.Count == 0 || TryRecordVariableBuiltin(words))
            return null;
        var command = new StrictCommand(words) { Input = input };
        _script.Commands.Add(command);
        return command;
    }

    private StrictAssignment? TryParseAssignment()
    {
        var start = _at;
        var name = ReadName();
        if (name.Length == 0 || Current != '=')
        {
            _at = start;
            return null;
        }

        _at++;
        return new StrictAssignment(name, IsDelimiter(Current) ? StrictWord.FromText("") : ParseWord());
    }

    private void RecordAssignments(List<StrictAssignment> assignments, List<StrictWord> words, bool isLasting)
    {
        foreach (var assignment in assignments.Where(a => a.Name != "IFS" || words is not [{ Literal: "read" }, ..]))
        {
            _script.Assignments.Add(assignment);
            if (words.Count > 0)
                _script.Exported.Add(assignment.Name);
            if (isLasting)
                _assigned = _assigned.Add(assignment.Name);
            // After an arithmetic error bash drops the rest of the line and continues, so this assignment may be skipped.
            if (_script.Numbers.Count > 0)
                _script.Assignments.Add(assignment with { Value = StrictWord.FromText("") });
        }
    }

    /// <summary>Records the effect of <c>export</c>, <c>read</c> and <c>unset</c>, whose operands must be constant variable names.</summary>
    private bool TryRecordVariableBuiltin(List<StrictWord> words)
    {
        if (words[0].Literal is not ("export" or "read" or "unset") || words[0].Literal is not { } builtin)
            return false;
        foreach (var name in words.Skip(1).Select(w => w.Literal).SkipWhile(text => builtin == "read" && text == "-r"))
        {
            Require(name is not null && SafeVariables.IsName(name), $"{builtin} with an option or a computed name");
            if (builtin == "export")
                _script.Exported.Add(name);
            _script.Assignments.Add(new StrictAssignment(name, builtin switch
            {
                "read" => StrictWord.Unknown,
                "unset" => StrictWord.FromText(""),
                _ => new StrictWord([]),
            }, IsList: builtin == "export"));
        }

        return true;
    }

    private bool IsAtRedirect()
    {
        var offset = char.IsAsciiDigit(Current) ? 1 : 0;
        return (Peek(offset) is '<' or '>' && Peek(offset + 1) != '(') || (_isBash && IsAt("&>"));
    }

    /// <summary>
    /// Parses a redirection. Only descriptor 0 may be opened for input, and only 1 and 2 for output. Otherwise <c>/dev/stderr</c> could
    /// reopen a file for writing.
    /// </summary>
    private void ParseRedirect(ref InputSource input)
    {
        var descriptor = char.IsAsciiDigit(Current) || Current == '&' ? _text[_at++] : '\0';
        Require(Current == '<' ? descriptor is '\0' or '0' : descriptor is '\0' or '1' or '2' or '&',
            "a redirection of an unsupported file descriptor");
        if (Current == '<')
        {
            var source = ParseInput();
            input = input == InputSource.Data ? input : source;
        }
        else if (Take(">&"))
        {
            SkipBlanks();
            Require(ParseWord().Literal is "1" or "2", "a redirection of an unsupported file descriptor");
        }
        else
        {
            _at += IsAt(">>") ? 2 : 1;
            SkipBlanks();
            _script.WritesFile |= ParseWord().Literal is not ("/dev/null" or "/dev/stdout" or "/dev/stderr");
        }
    }

    private InputSource ParseInput()
    {
        if (_isBash && Take("<<<"))
        {
            SkipBlanks();
            ParseWord();
            return InputSource.Data;
        }

        if (Take("<<"))
        {
            var stripsTabs = Current == '-' && Take("-");
            SkipBlanks();
            var start = _at;
            var delimiter = ParseWord().Literal;
            Require(delimiter is not null && SafeVariables.IsName(delimiter), "an unusual here-document delimiter");
            _documents.Enqueue((delimiter, stripsTabs, _at - start == delimiter.Length));
            return InputSource.Data;
        }

        _at++;
        SkipBlanks();
        var file = ParseWord();
        _script.InputFiles.Add(file);
        return file.Literal == "/dev/null" ? InputSource.Empty : InputSource.Data;
    }

    private void SkipHereDocuments()
    {
        while (_documents.TryDequeue(out var document))
        {
            Require(_substitutions == 0, "a here-document in a command substitution");
            for (var line = ReadLine(); (document.StripsTabs ? line.TrimStart('\t') : line) != document.Delimiter; line = ReadLine())
            {
                var isPlain = line.AsSpan().IndexOfAny('`', '\\') < 0 && line.Split('$').Skip(1).All(rest => rest is not ['(' or '{' or '[', ..]);
                Require(isPlain || !document.Expands, "a substitution in a here-document");
            }
        }
    }

    private string ReadLine()
    {
        Require(_at < _text.Length, "an unclosed here-document");
        var end = _text.IndexOf('\n', _at) is var newline and >= 0 ? newline : _text.Length;
        var line = _text[_at..end];
        _at = Math.Min(end + 1, _text.Length);
        return line;
    }
}
