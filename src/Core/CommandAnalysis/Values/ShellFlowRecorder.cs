namespace Cavra.Actors.CommandAnalysis.Values;

/// <summary>An assignment word, with the elements that follow it if it assigns an array.</summary>
internal sealed record ShellAssignment(ShellWord Word, IReadOnlyList<ShellWord>? Elements = null);

/// <summary>Records, while a script is read, where it sets variables and which of those places certainly run before a later command.</summary>
internal sealed class ShellFlowRecorder(bool isBash)
{
    // In a POSIX shell, an assignment before one of these builtins outlasts the command.
    private static readonly string[] SpecialBuiltins =
        [":", ".", "break", "continue", "eval", "exec", "export", "readonly", "return", "set", "shift", "times", "trap", "unset"];

    private ShellFlowBlock _block = new(null, "", 0);
    private string? _awaitedFunction;
    private int _position;
    private bool _isAfterOperator;

    public List<ShellDefinition> Definitions { get; } = [];

    /// <summary>The arrays that are declared with <c>-A</c>, whose subscripts are text rather than arithmetic.</summary>
    public HashSet<string> AssociativeArrays { get; } = new(StringComparer.Ordinal);

    /// <summary>Whether the blocks are not nested as expected, in which case any definition may reach any command.</summary>
    public bool IsUnstructured { get => field || _block.Parent is not null; private set; }

    /// <summary>Whether the latest command begins a list of its own, outside any block.</summary>
    public bool IsLastCommandStandalone { get; private set; }

    public void RecordFunctionHeader(string name) => _awaitedFunction = name;

    public void RecordKeyword(string word)
    {
        if (word is "{" or "if" or "while" or "until" or "for" or "select")
            OpenBlock(word switch { "{" => "}", "if" => "fi", _ => "done" });
        else if (word is "}" or "fi" or "done")
            CloseBlock(word);
        else if (word is "elif" or "else")
            EndCertainty(from: 0);
    }

    public void OpenBlock(string closer, bool isSubshell = false)
    {
        _block = new ShellFlowBlock(_block, closer, ++_position) { Function = _awaitedFunction ?? _block.Function, Subshell = _block.Subshell };
        if (isSubshell)
            _block.Subshell = _block;
        _awaitedFunction = null;
        _isAfterOperator = false;
    }

    public void CloseBlock(string closer)
    {
        _isAfterOperator = false;
        if (_block.Closer != closer)
        {
            IsUnstructured = true;
            return;
        }

        EndCertainty(from: 0);
        _block.End = _position;
        _block = _block.Parent!;
    }

    /// <summary>Records a command separator, identified by its first character.</summary>
    /// <param name="isDoubled">True for <c>&amp;&amp;</c> and <c>||</c>.</param>
    public void RecordSeparator(char separator, bool isDoubled)
    {
        if (separator == '\n' && _isAfterOperator)
            return;
        _isAfterOperator = separator == '|' || (separator == '&' && isDoubled);
        // The commands of a pipeline and background commands run in subshells.
        if (separator is '|' or '&' && !isDoubled)
            EndCertainty(_block.ListStart);
        else if (_block.FirstOperator is { } first && (separator != '&' || _block.IsOptional))
            EndCertainty(first);
        _block.IsOptional = separator == '|';
        _block.FirstOperator = _isAfterOperator ? _block.FirstOperator ?? ++_position : null;
        if (!_isAfterOperator)
            _block.ListStart = ++_position;
    }

    /// <summary>Records a <c>for</c> header: the variable, then <c>in</c> and the values, or nothing to use the positional parameters.</summary>
    public void RecordLoopHeader(IReadOnlyList<ShellWord> words)
    {
        var parameters = new ShellWord("", Dynamic: true) { Source = new(0, 0) { Expansions = [new(0, true, ShellDefinition.Positional)] } };
        Define(new(words[0].Text, ShellDefinitionKind.Loop, words.Count == 1 ? [parameters] : [.. words.Skip(2)], CreateSite()));
    }

    /// <summary>Records <c>${name:=value}</c>, which sets the variable to the result of the expansion.</summary>
    public void RecordDefaultAssignment(ShellExpansion expansion)
    {
        var word = ToAssignmentWord(new("") { Source = new(0, 0) { Expansions = [expansion] } });
        Define(new(expansion.Name!, ShellDefinitionKind.Scalar, [word], CreateSite()), isCertain: false);
    }

    /// <summary>Records a simple command, and returns the point at which its words are expanded.</summary>
    public ShellSite RecordCommand(ScriptCommandBuilder command)
    {
        List<ShellWord> words = command.IsLoopHeader ? [] : command.Words;
        IsLastCommandStandalone = !_isAfterOperator && _block.Parent?.Parent is null;
        // In dash, a function's body can be a simple command.
        if (_awaitedFunction is not null)
            IsUnstructured = true;
        _isAfterOperator = false;
        var firstPrefix = Definitions.Count;
        foreach (var assignment in command.AssignmentWords)
            DefineAssignment(assignment, builtin: null, isCertain: words.Count == 0);
        var site = CreateSite();
        if (words is not [{ Dynamic: false } program, ..])
            return site;
        foreach (var definition in Definitions.Skip(firstPrefix).Where(_ => !SpecialBuiltins.Contains(program.Text)))
            definition.OnlyFor = site.Position;
        if (program.Text is "export" or "readonly" or "local" or "declare" or "typeset")
            DefineDeclarations(words, command.Arrays);
        else if (program.Text is "read" or "mapfile" or "readarray")
            DefineReadTargets(command, site);
        else if (FindCopiedValue(words) is var (name, value))
            Define(new(name, ShellDefinitionKind.Scalar, [ToAssignmentWord(value)], CreateSite()) { Builtin = program.Text }, isBash);
        else if (program.Text is "unset" or "set" or "shift" or "cd")
            DefineBuiltinEffects(program.Text, [.. words.Skip(1)]);
        return site;
    }

    /// <summary>Recognizes the forms of <c>printf -v</c> that copy one word into a variable.</summary>
    private static (string Name, ShellWord Value)? FindCopiedValue(List<ShellWord> words) => words switch
    {
        [{ Text: "printf" }, { Text: "-v" }, var name, var text] => (name.Text, text),
        [{ Text: "printf" }, { Text: "-v" }, var name, { Text: "%s" }, var text] => (name.Text, text),
        _ => null,
    };

    /// <param name="site">The command's own site, at which an assignment to <c>IFS</c> before it is visible.</param>
    private void DefineReadTargets(ScriptCommandBuilder command, ShellSite site)
    {
        var input = command.Document is { } document
            ? new ShellWord("", Dynamic: true) { Source = new(0, 0) { Expansions = [new(0, true) { PrintedWords = document.Body }] } }
            : command.Input;
        var builtin = command.Words[0].Text;
        // Other shells reject bash's options, which leaves the earlier value in place.
        var isCertain = isBash || (builtin == "read" && command.Words.TrueForAll(word => word.Text is "-r" or not ['-', ..]));
        foreach (var target in ShellReadTarget.ParseCall(command.Words))
        {
            Define(
                input is { Source: not null } text && !target.HasOtherSource
                    ? new(target.Name, ShellDefinitionKind.Read, [text], site) { Builtin = builtin, ReadTarget = target }
                    : new(target.Name, ShellDefinitionKind.Unknown, [], site) { Builtin = builtin },
                isCertain);
        }
    }

    private static ShellWord ToAssignmentWord(ShellWord value) => new("=" + value.Text)
    {
        Source = new(0, 0) { Expansions = [.. (value.Source?.Expansions ?? []).Select(e => e with { Offset = e.Offset + 1 })] },
    };

    private void DefineDeclarations(List<ShellWord> words, Dictionary<int, List<ShellWord>>? arrays)
    {
        var options = string.Concat(words.Where(word => word.Text.StartsWith('-')).Select(word => word.Text));
        var builtin = words[0].Text is "declare" or "typeset" or "local" && options.Contains('r', StringComparison.Ordinal) ? "readonly"
            : words[0].Text;
        var isLocal = _block.Function is not null && words[0].Text is "local" or "declare" or "typeset"
            && !options.Contains('g', StringComparison.Ordinal);
        // A declaration that the shell rejects leaves the earlier value in place.
        var isCertain = words[0].Text switch { "local" => isLocal, "declare" or "typeset" => isBash, _ => true };
        var isReference = words[0].Text is "declare" or "typeset" or "local" && options.Contains('n', StringComparison.Ordinal);
        for (var i = 1; i < words.Count; i++)
        {
            var first = Definitions.Count;
            if (options.Contains('A', StringComparison.Ordinal))
                AssociativeArrays.Add(words[i].Text.Split('=')[0]);
            if (words[i].Text.Contains('=', StringComparison.Ordinal))
                DefineAssignment(new(words[i], arrays?.GetValueOrDefault(i)), builtin, isCertain, isReference);
            else if ((isLocal || builtin == "readonly") && !words[i].Dynamic)
                Define(new(words[i].Text, ShellDefinitionKind.List, [], CreateSite()) { Appends = true, Builtin = builtin }, isCertain);
            foreach (var definition in Definitions.Skip(first))
                definition.IsLocal |= isLocal;
        }
    }

    private void DefineBuiltinEffects(string builtin, List<ShellWord> arguments)
    {
        void Add(string name, ShellDefinitionKind kind, IReadOnlyList<ShellWord> words) =>
            Define(new(name, kind, words, CreateSite()) { Builtin = builtin });

        if (builtin == "unset" && arguments.TrueForAll(word => word.Text is "-v" or not ['-', ..]))
            arguments.FindAll(word => !word.Dynamic).ForEach(word => Add(word.Text, ShellDefinitionKind.List, []));
        else if (builtin == "shift")
            Add(ShellDefinition.Positional, ShellDefinitionKind.Shift, arguments);
        else if (builtin == "set" && arguments.FindIndex(word => word is { Dynamic: false, Text: "--" }) is var end and >= 0)
            Add(ShellDefinition.Positional, ShellDefinitionKind.List, arguments[(end + 1)..]);
        else if (builtin == "set" && arguments is [{ Text: not ['-' or '+', ..] }, ..])
            Add(ShellDefinition.Positional, ShellDefinitionKind.List, arguments);
        else if (builtin == "cd" && arguments is [{ Dynamic: true } or { Text: ['/', ..] }])
            Add("PWD", ShellDefinitionKind.List, arguments);
        else if (builtin == "cd")
            Add("PWD", ShellDefinitionKind.Unknown, []);
    }

    private void DefineAssignment(ShellAssignment assignment, string? builtin, bool isCertain, bool isReference = false)
    {
        var target = assignment.Word.Text.Split('=', 2)[0];
        var name = target.Split('[', '+')[0];
        var hasSubscript = target.Contains('[', StringComparison.Ordinal);
        if (assignment.Word.Source?.Expansions is [var first, ..] && first.Offset <= name.Length)
            return;
        var kind = assignment.Elements is null ? ShellDefinitionKind.Scalar : ShellDefinitionKind.List;
        Define(
            new(isReference ? ShellDefinition.ReferencePrefix + name : name, kind, assignment.Elements ?? [assignment.Word], CreateSite())
            {
                Appends = hasSubscript || target.EndsWith('+'),
                HasSubscript = hasSubscript || assignment.Elements?.Any(element => element.Text.StartsWith('[')) == true,
                Builtin = builtin,
            },
            isCertain);
    }

    private void Define(ShellDefinition definition, bool isCertain = true)
    {
        _isAfterOperator = false;
        definition.IsLocal = _block.Function is not null && (definition.Name == ShellDefinition.Positional || IsDeclaredLocal(definition.Name));
        Definitions.Add(definition);
        if (!isCertain)
            return;
        definition.CertainUntil = int.MaxValue;
        _block.Certain.Add(definition);
    }

    private bool IsDeclaredLocal(string name)
    {
        for (var block = _block; block is not null && block.Function == _block.Function; block = block.Parent)
        {
            if (block.Certain.Exists(definition => definition.IsLocal && definition.Name == name))
                return true;
        }

        return false;
    }

    private ShellSite CreateSite() => new(++_position, _block);

    private void EndCertainty(int from)
    {
        _position++;
        var certain = _block.Certain;
        for (; certain.Count > 0 && certain[^1].Site.Position >= from; certain.RemoveAt(certain.Count - 1))
            certain[^1].CertainUntil = _position;
    }
}
