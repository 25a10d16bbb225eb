namespace Cavra.Actors.CommandAnalysis.Proof;

/// <summary>Parses simple commands, assignments and redirections.</summary>
internal sealed partial class StrictShellParser
{
    private readonly Queue<(string Delimiter, bool StripsTabs, bool Expands, ShellStatement Statement)> _pendingHeredocs = [];

    private UnexpandedCommand? ParseSimpleCommand(ShellStatement statement)
    {
        ThrowUnlessSupported(_script.Commands.Count + _script.Assignments.Count < ShellScriptParseState.MaxCommands, "too many commands");
        var (start, firstCommand, input, isRedirected) = (_position, _script.Commands.Count, StdinSource.Step, false);
        var (assignments, words) = (new List<ShellVariableAssignment>(), new List<UnexpandedWord>());
        var firstWord = 0;
        var lastWord = 0;
        var isPlain = true;
        for (SkipBlanks(); IsAtRedirect() || IsAtText("<(") || !IsDelimiter(Current); SkipBlanks())
        {
            if (IsAtRedirect())
            {
                isPlain &= IsAtWord("2>/dev/null") || IsAtWord("2> /dev/null");
                ParseRedirect(statement, ref input);
                isRedirected = true;
            }
            else if (words is [] or [{ Literal: "export" }] && TryParseAssignment() is { } assignment)
            {
                // Older versions of dash split the arguments of export into fields, and so does bash if the word export is quoted.
                var isOneField = words.Count == 0 || (_isBash && _text.AsSpan(firstWord).StartsWith("export ", StringComparison.Ordinal));
                ThrowUnlessSupported(isOneField || assignment.Value.Pieces.All(p => p.IsQuoted), "an unquoted value in an export command");
                assignments.Add(assignment);
            }
            else
            {
                firstWord = words.Count == 0 ? _position : firstWord;
                lastWord = _position;
                words.Add(ParseWord());
                isRedirected |= words.Count == 1 && assignments.Count > 0;
            }
        }

        ThrowUnlessSupported(_position > start, "unexpected shell syntax");
        ThrowUnlessSupported(Current != '(', "a function definition or an array");
        if (input == StdinSource.Data)
            SetStdinSource(firstCommand, input);
        // An assignment in front of a program is temporary, and a failed redirection skips the assignment.
        RecordAssignments(assignments, words, isPersistent: !isRedirected);
        if (words.Count == 0 || TryRecordVariableBuiltin(words))
            return null;
        var command = new UnexpandedCommand(words) { Input = input, Start = _offset + firstWord, IsPlain = isPlain && assignments.Count == 0 };
        command.LastWordStart = _offset + lastWord;
        _script.Commands.Add(command);
        return command;
    }

    private ShellVariableAssignment? TryParseAssignment()
    {
        var start = _position;
        var name = ReadVariableName();
        if (name.Length == 0 || Current != '=')
        {
            _position = start;
            return null;
        }

        _position++;
        return new ShellVariableAssignment(name, IsDelimiter(Current) ? UnexpandedWord.FromText("") : ParseWord());
    }

    private void RecordAssignments(List<ShellVariableAssignment> assignments, List<UnexpandedWord> words, bool isPersistent)
    {
        foreach (var assignment in assignments.Where(a => a.Name != "IFS" || words is not [{ Literal: "read" }, ..]))
        {
            _script.Assignments.Add(assignment);
            if (words.Count > 0)
                _script.Exported.Add(assignment.Name);
            if (isPersistent)
                _assigned = _assigned.Add(assignment.Name);
            // After an arithmetic error bash drops the rest of the line and continues, so this assignment may be skipped.
            if (_script.ArithmeticOperands.Count > 0)
                _script.Assignments.Add(assignment with { Value = UnexpandedWord.FromText("") });
        }
    }

    /// <summary>Records the effect of <c>export</c>, <c>read</c> and <c>unset</c>, whose operands must be constant variable names.</summary>
    private bool TryRecordVariableBuiltin(List<UnexpandedWord> words)
    {
        if (words[0].Literal is not ("export" or "read" or "unset") || words[0].Literal is not { } builtin)
            return false;
        foreach (var name in words.Skip(1).Select(w => w.Literal).SkipWhile(text => builtin == "read" && text == "-r"))
        {
            ThrowUnlessSupported(name is not null && ReadOnlyVariableRules.IsValidVariableName(name), $"{builtin} with an option or a computed name");
            if (builtin == "export")
                _script.Exported.Add(name);
            _script.Assignments.Add(new ShellVariableAssignment(name, builtin switch
            {
                "read" => UnexpandedWord.Unknown,
                "unset" => UnexpandedWord.FromText(""),
                _ => new UnexpandedWord([]),
            }, IsList: builtin == "export"));
        }

        return true;
    }

    private bool IsAtRedirect()
    {
        var offset = char.IsAsciiDigit(Current) ? 1 : 0;
        return (Peek(offset) is '<' or '>' && Peek(offset + 1) != '(') || (_isBash && IsAtText("&>"));
    }

    /// <summary>
    /// Parses a redirection. Only descriptor 0 may be opened for input, and only 1 and 2 for output. Otherwise <c>/dev/stderr</c> could
    /// reopen a file for writing.
    /// </summary>
    private void ParseRedirect(ShellStatement statement, ref StdinSource input)
    {
        statement.IsRedirected = true;
        var descriptor = char.IsAsciiDigit(Current) || Current == '&' ? _text[_position++] : '\0';
        ThrowUnlessSupported(Current == '<' ? descriptor is '\0' or '0' : descriptor is '\0' or '1' or '2' or '&',
            "a redirection of an unsupported file descriptor");
        if (Current == '<')
        {
            var source = ParseInputRedirect(statement);
            input = input == StdinSource.Data ? input : source;
        }
        else if (TryConsume(">&"))
        {
            SkipBlanks();
            ThrowUnlessSupported(ParseWord().Literal is "1" or "2", "a redirection of an unsupported file descriptor");
        }
        else
        {
            var appends = IsAtText(">>");
            _position += appends ? 2 : 1;
            SkipBlanks();
            var path = ParseWord();
            if (path.Literal is "/dev/null" or "/dev/stdout" or "/dev/stderr")
                return;
            _script.WritesFile = true;
            statement.Outputs.Add(new(path, appends, descriptor is '\0' or '1'));
        }
    }

    private StdinSource ParseInputRedirect(ShellStatement statement)
    {
        if (_isBash && TryConsume("<<<"))
        {
            SkipBlanks();
            statement.InputText = new([.. ParseWord().Pieces, new(ShellWordPieceKind.Literal, "\n")]);
            return StdinSource.Data;
        }

        if (TryConsume("<<"))
        {
            var stripsTabs = Current == '-' && TryConsume("-");
            SkipBlanks();
            var start = _position;
            var delimiter = ParseWord().Literal;
            ThrowUnlessSupported(delimiter is not null && ReadOnlyVariableRules.IsValidVariableName(delimiter), "an unusual here-document delimiter");
            _pendingHeredocs.Enqueue((delimiter, stripsTabs, _position - start == delimiter.Length, statement));
            return StdinSource.Data;
        }

        _position++;
        SkipBlanks();
        var file = ParseWord();
        _script.InputFiles.Add(file);
        statement.InputFile = file;
        return file.Literal == "/dev/null" ? StdinSource.Empty : StdinSource.Data;
    }

    private void SkipHereDocuments()
    {
        while (_pendingHeredocs.TryDequeue(out var document))
        {
            ThrowUnlessSupported(_substitutionDepth == 0, "a here-document in a command substitution");
            var pieces = new List<ShellWordPiece>();
            for (var line = ReadLine(); (document.StripsTabs ? line.TrimStart('\t') : line) != document.Delimiter; line = ReadLine())
            {
                var text = (document.StripsTabs ? line.TrimStart('\t') : line) + "\n";
                pieces.AddRange(document.Expands ? ParseHereDocumentLine(text) : [new(ShellWordPieceKind.Literal, text)]);
            }

            document.Statement.InputText = pieces.TrueForAll(piece => piece.Kind == ShellWordPieceKind.Literal)
                ? UnexpandedWord.FromText(string.Concat(pieces.Select(piece => piece.Text)))
                : new(pieces);
        }
    }

    private IEnumerable<ShellWordPiece> ParseHereDocumentLine(string line)
    {
        const string Substitution = "a substitution in a here-document";
        ThrowUnlessSupported(line.AsSpan().IndexOfAny('`', '\\') < 0, Substitution);
        var parts = line.Split('$');
        yield return new(ShellWordPieceKind.Literal, parts[0]);
        foreach (var part in parts.Skip(1))
        {
            var isBraced = _script.AllowsBracesInHereDocuments && part.StartsWith('{');
            var name = string.Concat(part.Skip(isBraced ? 1 : 0).TakeWhile(c => char.IsAsciiLetterOrDigit(c) || c == '_'));
            ThrowUnlessSupported(isBraced ? part.AsSpan(name.Length + 1).StartsWith('}') : part is not ['(' or '{' or '[', ..], Substitution);
            yield return _assigned.Contains(name) ? new(ShellWordPieceKind.Variable, name, IsAssigned: true) : new(ShellWordPieceKind.Unknown);
            yield return new(ShellWordPieceKind.Literal, part[(name.Length + (isBraced ? 2 : 0))..]);
        }
    }

    private string ReadLine()
    {
        ThrowUnlessSupported(_position < _text.Length, "an unclosed here-document");
        var end = _text.IndexOf('\n', _position) is var newline and >= 0 ? newline : _text.Length;
        var line = _text[_position..end];
        _position = Math.Min(end + 1, _text.Length);
        return line;
    }
}
