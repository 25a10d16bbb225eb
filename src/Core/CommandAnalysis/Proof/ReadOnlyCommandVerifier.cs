using Cavra.Actors.CommandAnalysis.Kubernetes;
using Cavra.Actors.CommandAnalysis.Network;
using Cavra.Actors.CommandAnalysis.Reading;
using Cavra.Actors.CommandAnalysis.Sql;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.CommandAnalysis.Proof;

/// <summary>The result of trying to prove a command read-only.</summary>
/// <param name="FailureReason">The reason why the proof failed, as a clause for use in messages, or null if it succeeded.</param>
/// <param name="Programs">One entry per program invocation that is proven read-only. Empty if the script itself is unsupported.</param>
internal sealed record ReadOnlyProofResult(string? FailureReason, IReadOnlyList<string> Programs)
{
    /// <summary>The <c>host:port</c> destinations of the proven invocations.</summary>
    public IReadOnlyCollection<(string Program, string Host)> Hosts { get; init; } = [];
}

/// <summary>
/// Proves that a command is read-only. Every shell construct, variable, program and option must be on an allow list, for every value that a
/// word can expand to. In contrast, <see cref="CommandAnalyzer"/> lists the programs that an arbitrary script may start.
/// </summary>
internal sealed class ReadOnlyCommandVerifier
{
    private const int MaxWrappers = 12;
    private const int MaxStartedWords = 200_000;
    private const int MaxNameLength = 40;

    private readonly DeclaredCredentials _credentials;
    private readonly ImmutableArray<DeclaredTool> _tools;
    private readonly List<string> _provenPrograms = [];
    private readonly HashSet<(string Program, string Host)> _hosts = [];
    private string? _failureReason;
    private string? _exportedPathOrList;
    private bool _allowsSudo;
    private bool _checksVariables;
    private int _depth;
    private int _startedWords;

    private ReadOnlyCommandVerifier(DeclaredCredentials credentials, ImmutableArray<DeclaredTool> tools) =>
        (_credentials, _tools) = (credentials, tools);

    /// <param name="allowsSudo">Whether to look through sudo and doas.</param>
    public static ReadOnlyProofResult VerifyCommand(
        StepCommand command, DeclaredCredentials credentials, ImmutableArray<DeclaredTool> tools = default, bool allowsSudo = false)
    {
        var verifier = new ReadOnlyCommandVerifier(credentials, tools) { _allowsSudo = allowsSudo, _checksVariables = true };
        try
        {
            if (credentials.Variables.FirstOrDefault(name => !ReadOnlyVariableRules.CanHoldCredential(name)) is { } variable)
                throw new UnsupportedShellException($"the variable {SanitizeNameForDisplay(variable)}");
            verifier.CheckScript(ParseCommand(command), AdHocScript.IsPromptLine(command));
            verifier.CheckSqlClients(command);
            verifier.CheckLaunchers();
            verifier.CheckHttpRequests(command);
            return new ReadOnlyProofResult(verifier._failureReason, verifier._provenPrograms);
        }
        catch (UnsupportedShellException error)
        {
            return new ReadOnlyProofResult($"it uses {error.Message}", []);
        }
    }

    /// <summary>Verifies one command of a script, without its variables and redirections.</summary>
    /// <param name="allowsSudo">Whether to look through sudo and doas.</param>
    public static ReadOnlyProofResult VerifyScriptCommand(
        UnexpandedCommand command, ShellWordExpander expander, DeclaredCredentials credentials, ImmutableArray<DeclaredTool> tools, bool allowsSudo)
    {
        var verifier = new ReadOnlyCommandVerifier(credentials, tools) { _allowsSudo = allowsSudo };
        try
        {
            verifier.CheckCommand(command, expander);
            return new ReadOnlyProofResult(verifier._failureReason, verifier._provenPrograms) { Hosts = verifier._hosts };
        }
        catch (UnsupportedShellException error)
        {
            return new ReadOnlyProofResult($"it uses {error.Message}", []);
        }
    }

    /// <exception cref="UnsupportedShellException">The command is a script outside the supported subset.</exception>
    public static StrictShellParseResult ParseCommand(StepCommand command, bool allowsBracesInHereDocuments = false)
    {
        if (!command.Shell)
        {
            var only = new UnexpandedCommand([.. command.Argv.Select(UnexpandedWord.FromText)]);
            return new() { Commands = { only }, Statements = { new() { Command = only, IsNested = false } } };
        }

        var script = AdHocScript.ToAnalyzedText(command.Argv[0]);
        var interpreter = ShebangInterpreter.FromScript(script);
        var isSupported = interpreter is null || interpreter.Argv switch
        {
            ["/usr/bin/env" or "/bin/env", "sh" or "bash" or "dash"] => true,
            ["/bin/sh" or "/bin/bash" or "/bin/dash" or "/usr/bin/sh" or "/usr/bin/bash" or "/usr/bin/dash", .. var options] =>
                options.All(option => option is ['-', _, ..] && !option.AsSpan(1).ContainsAnyExcept("eux")),
            _ => false,
        };
        return isSupported
            ? StrictShellParser.Parse(script, interpreter?.Program == "bash", allowsBracesInHereDocuments)
            : throw new UnsupportedShellException("an interpreter other than sh, dash or bash, or an interpreter option");
    }

    private void CheckScript(StrictShellParseResult script, bool isPromptLine)
    {
        var expander = new ShellWordExpander(script, _credentials);
        foreach (var name in script.Assignments.Select(a => a.Name).Distinct(StringComparer.Ordinal))
        {
            var values = expander.GetAssignedValues(name);
            if (!isPromptLine || !PromptReadRules.IsAssignmentAllowed(script, name, values))
                CheckVariable(name, script.Exported.Contains(name), values);
        }
        if (!script.ArithmeticOperands.TrueForAll(expander.IsNumber))
            throw new UnsupportedShellException("arithmetic on a value that may not be an integer");
        if (script.WritesFile)
            _failureReason = "it redirects output to a file";
        if (script.InputFiles.SelectMany(expander.ExpandValue).Any(MayBeSocket))
            _failureReason ??= "it redirects input from a path that bash may open as a network connection";
        var startsNoProgram = isPromptLine && PromptReadRules.StartsNoProgram(script);
        foreach (var command in script.Commands.Where(command => !startsNoProgram || !PromptReadRules.IsHarmlessAlone(command)))
            CheckCommand(command, expander);
    }

    /// <summary>A query can write through a view, so it is read-only only inside a read-only transaction.</summary>
    private void CheckSqlClients(StepCommand command)
    {
        static bool IsClient(string program) => SqlClientAnalyzer.FindByProgram(program) is not null;

        if (_provenPrograms.Find(IsClient) is not { } client
            || (SqlClientCommandEditor.FindCalls(command).Count >= _provenPrograms.Count(IsClient)
                && SqlClientCommandEditor.TryRestrict(command) is not null))
            return;
        _provenPrograms.RemoveAll(IsClient);
        _failureReason ??= $"{client} cannot be limited to a read-only transaction here; write its SQL directly after the option, outside backquotes";
    }

    /// <summary>Kafka's scripts create <c>LOG_DIR</c>, and nodetool splits <c>MAX_HEAP_SIZE</c> into options for Java.</summary>
    private void CheckLaunchers()
    {
        if (_exportedPathOrList is null || _provenPrograms.Find(ReadOnlyRuleCatalog.IsLauncher) is not { } launcher)
            return;
        _provenPrograms.RemoveAll(ReadOnlyRuleCatalog.IsLauncher);
        _failureReason ??= $"{launcher} may use the exported variable {SanitizeNameForDisplay(_exportedPathOrList)} as a path or as options";
    }

    private void CheckHttpRequests(StepCommand command)
    {
        if (!_provenPrograms.Exists(ActionRequestFinder.IsHttpClient) || ActionRequestFinder.FindAction(command, _tools) is not { } action)
            return;
        _provenPrograms.RemoveAll(ActionRequestFinder.IsHttpClient);
        _failureReason ??= $"a URL names an action ({action}). If it only reads, add `{{program: curl, reads: [\"URL\"]}}` to the policy's `tools`";
    }

    private static bool MayBeSocket(ShellWord path) => ((string[])["/dev/tcp/", "/dev/udp/"]).Any(folder =>
        path.Text.StartsWith(folder, StringComparison.Ordinal) || (path.Dynamic && folder.StartsWith(path.Text, StringComparison.Ordinal)));

    private void CheckVariable(string name, bool isExported, IReadOnlyList<ShellWord> values)
    {
        if (!ReadOnlyVariableRules.IsAssignmentAllowed(name, isExported, values, _credentials))
            throw new UnsupportedShellException(name == "KUBECONFIG"
                ? "a KUBECONFIG that is not one of the step's credentials"
                : $"the variable {SanitizeNameForDisplay(name)}, which may change what a program does");
        if (isExported && (name.EndsWith("DIR", StringComparison.Ordinal)
            || values.Any(v => v.Dynamic || v.Text.Contains('/', StringComparison.Ordinal) || !ConstantVariableFinder.IsSingleWord(v.Text))))
            _exportedPathOrList ??= name;
    }

    private void CheckCommand(UnexpandedCommand command, ShellWordExpander expander)
    {
        var path = command.Words is [var first, ..] ? first.Literal : null;
        var variants = path is not null && ReadOnlyRuleCatalog.IsAlwaysReadOnly(NestedCommandFinder.GetProgramName(path))
            ? [[]]
            : expander.ExpandArguments(command.Words.Skip(1));
        var input = new CommandInput(command.Input == StdinSource.Data, path == "xargs" ? expander.FindInputWordStart(command) : null);
        _provenPrograms.AddRange(CheckVariants(variants, (arguments, proven) => CheckInvocation(path, arguments, input, proven)));
    }

    /// <summary>Checks every form of a command, and returns the invocations that are proven in all of them.</summary>
    private static List<string> CheckVariants(IEnumerable<IReadOnlyList<ShellWord>> variants, Action<IReadOnlyList<ShellWord>, List<string>> check)
    {
        List<string>? proven = null;
        foreach (var words in variants)
        {
            var programs = new List<string>();
            check(words, programs);
            proven = proven?.FindAll(programs.Remove) ?? programs;
        }

        return proven ?? [];
    }

    /// <summary>
    /// Checks one invocation and adds it to <paramref name="proven"/> if it is read-only. Also checks a wrapper's inner command.
    /// </summary>
    private void CheckInvocation(string? path, IReadOnlyList<ShellWord> arguments, CommandInput input, List<string> proven)
    {
        if (path is not { Length: > 0 } || !path.All(c => char.IsAsciiLetterOrDigit(c) || "_-+./:[".Contains(c, StringComparison.Ordinal)))
            throw new UnsupportedShellException("a computed or unusual program name");
        var program = NestedCommandFinder.GetProgramName(path);
        var hasInput = input.HasData;
        IReadOnlyList<ShellWord> inner = [];
        if (_credentials.HasUndeclaredKubeconfig(program, arguments))
        {
            _failureReason ??= $"{program} uses a kubeconfig that is not one of the step's credentials";
        }
        else if (_allowsSudo && BecomeInvocation.IsSudoOrDoas(program) && BecomeInvocation.Parse(program, arguments) is { } become)
        {
            CheckSudoAssignments(arguments.Take(become.CommandIndex));
            CheckInnerCommand([.. arguments.Skip(become.CommandIndex)], hasInput, proven);
        }
        else if (ListStartedCommands(program, arguments, input) is { } started)
        {
            proven.Add(program);
            foreach (var forms in started)
                CheckStartedCommand(program, forms, hasInput, proven);
        }
        else if (ReadOnlyBuiltinRules.IsReadOnlyCall(program, arguments)
            ?? ReadOnlyRuleCatalog.IsReadOnlyCall(program, arguments, hasInput, out inner))
        {
            proven.Add(program);
            ReadOnlyCommandCatalog.AppearsReadOnly(program, arguments, out var hosts);
            _hosts.UnionWith(hosts.Select(host => (program, host)));
            CheckWrappedCommand(program, inner, hasInput, proven);
        }
        else if (ReadOnlyBuiltinRules.CanChangeShellState(program) || program == "time")
        {
            throw new UnsupportedShellException($"a use of {program} that may change the shell's state or start a program");
        }
        else if ((!hasInput && DeclaredTool.IsDeclaredRead(_tools, program, arguments))
            || (_credentials.UsesKubeProxy && KubeProxyReadRules.IsReadOnlyCall(program, arguments)))
        {
            proven.Add(program);
        }
        else
        {
            _failureReason ??= arguments.Any(a => a.Dynamic) && ReadOnlyRuleCatalog.HasRuleForProgram(program)
                ? $"an argument of {program} is computed at run time and could be interpreted as an option or a subcommand"
                : $"{SanitizeNameForDisplay(program)} is not known to be read-only with these arguments";
        }
    }

    private void CheckSudoAssignments(IEnumerable<ShellWord> words)
    {
        if (!_checksVariables)
            return;
        foreach (var word in words.Where(word => !word.Text.StartsWith('-')))
        {
            if (word.Text.Split('=', 2) is [var name, var value])
                CheckVariable(name, isExported: true, [word with { Text = value }]);
        }
    }

    private void CheckWrappedCommand(string wrapper, IReadOnlyList<ShellWord> words, bool hasInput, List<string> proven)
    {
        var start = wrapper == "timeout" ? 1 : 0;
        for (; wrapper == "env" && start < words.Count && !words[start].Splits && words[start].Text.Split('=', 2) is [var name, var value]; start++)
            CheckVariable(name, isExported: true, [words[start] with { Text = value }]);
        if (start < words.Count)
            CheckInnerCommand([.. words.Skip(start)], hasInput, proven);
    }

    private void CheckInnerCommand(IReadOnlyList<ShellWord> words, bool hasInput, List<string> proven)
    {
        if (++_depth > MaxWrappers)
            throw new UnsupportedShellException("too many nested wrapper commands");
        CheckInvocation(words[0].Dynamic ? null : words[0].Text, [.. words.Skip(1)], new CommandInput(hasInput), proven);
        _depth--;
    }

    /// <summary>Returns the forms of each command that xargs or find starts, or null if the call may do more than that and reading.</summary>
    private static IEnumerable<IEnumerable<IReadOnlyList<ShellWord>>>? ListStartedCommands(
        string program, IReadOnlyList<ShellWord> arguments, CommandInput input) => program switch
        {
            "xargs" when XargsInvocation.Parse(arguments) is { } xargs => [xargs.ListCommands(input.WordStart)],
            "find" when FindInvocation.Parse(arguments) is { HasComputedEnd: false } find
                && ReadOnlyRuleCatalog.IsReadOnlyCall(program, find.Expression, input.HasData, out _) => find.Actions.Select(find.ListCommands),
            _ => null,
        };

    private void CheckStartedCommand(string runner, IEnumerable<IReadOnlyList<ShellWord>> forms, bool hasInput, List<string> proven)
    {
        var programs = CheckVariants(forms, (words, found) =>
        {
            if ((_startedWords += words.Count) > MaxStartedWords)
                throw new UnsupportedShellException("too many combinations of values");
            // A placeholder can also occur in the computed part of a word, so only the text before it is still known.
            CheckInnerCommand([.. words.Select(w => w.Dynamic ? w with { Text = w.KnownStart ?? "", Dependencies = null } : w)], hasInput, found);
        });
        // The placeholder could also occur in the statement that starts the read-only transaction.
        if (programs.RemoveAll(program => SqlClientAnalyzer.FindByProgram(program) is not null) > 0)
            _failureReason ??= $"a database client that {runner} starts cannot be limited to a read-only transaction";
        proven.AddRange(programs);
    }

    private static string SanitizeNameForDisplay(string name) => string.Concat(name.Take(MaxNameLength).Select(c => c is > ' ' and <= '~' ? c : '?'));

    /// <param name="WordStart">The text with which each word of the data starts, or null if the data can be anything.</param>
    private readonly record struct CommandInput(bool HasData, string? WordStart = null);
}
