namespace Cavra.Actors.CommandAnalysis;

/// <summary>
/// The shell functions that are definitely defined at a command's position, and the outermost function that contains the command.
/// </summary>
internal sealed record ShellFunctionScope(ImmutableHashSet<string> Defined, string? Owner);

/// <summary>
/// Tracks a script's block structure to determine which names refer to functions. A definition is in effect from its end to the end of its
/// block, and only if it runs unconditionally in the same shell. Anywhere else, the name refers to a program.
/// </summary>
internal sealed class ShellFunctionTracker(bool isBash)
{
    private readonly Stack<ScopeBlock> _blocks = new();

    // Maps each top-level function to the number of commands that precede its definition.
    private readonly Dictionary<string, int> _topLevelPositions = new(StringComparer.Ordinal);

    // After an expansion error bash drops the rest of the line. Later lines cannot rely on a definition that follows a command on its line.
    private readonly List<string> _lineScopedFunctions = [];
    private FunctionDefinition? _awaitingBody;
    private FunctionDefinition? _awaitingSeparator;
    private int _wordsInLine;
    private bool _isChained;
    private bool _hasWords;
    private bool _isMalformed;

    public ShellFunctionScope Scope { get; private set; } = new([], null);

    /// <summary>Records a word or redirection that does not start a function body.</summary>
    public void RecordWord()
    {
        (_awaitingBody, _hasWords) = (null, true);
        _wordsInLine += Scope.Owner is null ? 1 : 0;
    }

    /// <summary>Records the header of a function definition, which consists of <paramref name="wordCount"/> words.</summary>
    public void RecordDefinition(string name, int wordCount)
    {
        _wordsInLine -= Scope.Owner is null ? wordCount : 0;
        var isName = name.Length > 0 && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '_' or '-' or ':' or '.');
        _awaitingBody = isName ? new FunctionDefinition(name, IsUnconditional: !_isChained, FollowsCommand: isBash && _wordsInLine > 0) : null;
    }

    /// <summary>Records a reserved word.</summary>
    /// <param name="hasPrefix">Whether something precedes the word, in which case a shell may treat it as an ordinary word.</param>
    public void RecordKeyword(string word, bool hasPrefix)
    {
        if (word is "{" or "if" or "while" or "until" or "for" or "select")
            OpenBlock(word switch { "{" => "}", "if" => "fi", _ => "done" });
        else if (word is "}" or "fi" or "done")
            CloseBlock(word);
        else if (word is "then" or "elif" or "else" or "do")
            Scope = Scope with { Defined = _blocks.Peek().Inner.Defined };
        _isMalformed |= hasPrefix && word is "}" or "fi" or "done";
    }

    public void OpenBlock(string closer)
    {
        var inner = _awaitingBody is { } body ? new ShellFunctionScope(Scope.Defined.Add(body.Name), Scope.Owner ?? body.Name) : Scope;
        _blocks.Push(new ScopeBlock(closer, Scope, inner, _awaitingBody, _isChained));
        (Scope, _awaitingBody, _awaitingSeparator, _isChained) = (inner, null, null, false);
    }

    public void CloseBlock(string closer)
    {
        if (_blocks.Peek().Closer != closer)
        {
            _isMalformed = true;
            return;
        }

        var block = _blocks.Pop();
        (Scope, _awaitingBody, _awaitingSeparator, _isChained, _hasWords) = (block.Outer, null, block.Defines, block.WasChained, true);
    }

    /// <summary>Records a command separator, identified by its first character.</summary>
    /// <param name="isDoubled">True for <c>&amp;&amp;</c> and <c>||</c>.</param>
    public void RecordSeparator(char separator, bool isDoubled, int commandCount)
    {
        // A definition followed by a pipe or an ampersand runs in a subshell.
        if (_awaitingSeparator is { IsUnconditional: true } definition && separator is ';' or '\n')
            AddDefinitionToScope(definition, commandCount);
        _isChained = separator == '|' || (separator == '&' && isDoubled) || (separator == '\n' && _isChained && !_hasWords);
        (_awaitingSeparator, _awaitingBody, _hasWords) = (null, separator == '\n' ? _awaitingBody : null, false);
        if (separator != '\n' || _blocks.Count > 1 || _isChained || _awaitingBody is not null)
            return;
        Scope = Scope with { Defined = Scope.Defined.Except(_lineScopedFunctions) };
        _lineScopedFunctions.Clear();
        _wordsInLine = 0;
    }

    /// <summary>
    /// Returns the commands with their final scopes. A function body also sees the top-level functions that are defined before its first call.
    /// </summary>
    public IReadOnlyList<ScriptCommand> ResolveScopes(List<ScriptCommand> commands, bool isParsed)
    {
        if (_isMalformed || !isParsed || _blocks.Count > 0)
            return commands.ConvertAll(c => c with { Scope = new ShellFunctionScope([], null) });
        var firstCalls = FindFirstCalls(commands);
        return commands.ConvertAll(command =>
            command is { Scope.Owner: { } owner, Words: [var name, ..] } && _topLevelPositions.TryGetValue(name.Text, out var definedAt)
            && definedAt <= firstCalls.GetValueOrDefault(owner, int.MaxValue)
                ? command with { Scope = command.Scope with { Defined = command.Scope.Defined.Add(name.Text) } }
                : command);
    }

    private void AddDefinitionToScope(FunctionDefinition definition, int commandCount)
    {
        Scope = Scope with { Defined = Scope.Defined.Add(definition.Name) };
        if (_blocks.Count == 1 && definition.FollowsCommand)
            _lineScopedFunctions.Add(definition.Name);
        else if (_blocks.Count == 1)
            _topLevelPositions.TryAdd(definition.Name, commandCount);
    }

    /// <summary>Finds, for each function, the index of the first top-level command that can call it directly or indirectly.</summary>
    private static Dictionary<string, int> FindFirstCalls(List<ScriptCommand> commands)
    {
        var bodies = commands.Where(c => c.Scope.Owner is not null).ToLookup(c => c.Scope.Owner!, StringComparer.Ordinal);
        var firstCalls = new Dictionary<string, int>(StringComparer.Ordinal);
        // Bash calls this function implicitly.
        var pending = new Stack<string>(["command_not_found_handle"]);
        for (var index = 0; index < commands.Count && bodies.Count > 0; index++)
        {
            if (commands[index].Scope.Owner is null)
                PushCalls(commands[index]);
            while (pending.TryPop(out var name))
            {
                foreach (var command in firstCalls.TryAdd(name, index) ? bodies[name] : [])
                    PushCalls(command);
            }
        }

        return firstCalls;

        void PushCalls(ScriptCommand command)
        {
            // Once a trap is set, it can call any function that it names.
            var setsTrap = command.Words.Take(3).Any(w => w.Text == "trap");
            foreach (var name in setsTrap
                ? bodies.Select(b => b.Key).Where(key => command.Words.Any(w => w.Text.Contains(key, StringComparison.Ordinal)))
                : command.Words.Take(1).Select(w => w.Text))
                pending.Push(name);
        }
    }

    private sealed record FunctionDefinition(string Name, bool IsUnconditional, bool FollowsCommand);

    private sealed record ScopeBlock(string Closer, ShellFunctionScope Outer, ShellFunctionScope Inner, FunctionDefinition? Defines, bool WasChained);
}
