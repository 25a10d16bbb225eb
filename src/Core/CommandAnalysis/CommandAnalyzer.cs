using Cavra.Actors.CommandAnalysis.Kubernetes;
using Cavra.Actors.CommandAnalysis.Network;
using Cavra.Actors.CommandAnalysis.Proof;
using Cavra.Actors.CommandAnalysis.Reading;
using Cavra.Actors.CommandAnalysis.Spelling;
using Cavra.Actors.CommandAnalysis.Values;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.CommandAnalysis;

/// <summary>
/// Finds every program that a step may start, including those inside wrappers, shell scripts and <c>find -exec</c>. Analysis works on
/// unquoted argument lists, never on a joined string.
/// </summary>
/// <param name="isOnHosts">Whether the command runs on inventory hosts, where sudo and doas switch to another user.</param>
/// <param name="tools">The programs whose read-only use the policy declares.</param>
/// <param name="usesKubeProxy">Whether kubectl connects through the worker's proxy, which makes dry runs read-only.</param>
internal sealed partial class CommandAnalyzer(bool isOnHosts, ImmutableArray<DeclaredTool> tools = default, bool usesKubeProxy = false)
{
    private const int MaxDepth = 12;

    private static readonly HashSet<string> Shells = new(StringComparer.Ordinal)
    {
        "sh",
        "bash",
        "dash",
        "ash",
        "ksh",
        "mksh",
        "zsh",
        "rbash",
        "yash",
        "csh",
        "tcsh",
        "fish",
    };

    private static readonly HashSet<string> ExecutionVariables = new(StringComparer.Ordinal)
    {
        "PATH", "ENV", "BASH_ENV", "SHELLOPTS", "BASHOPTS", "PS4", "PROMPT_COMMAND", "PYTHONPATH", "PYTHONSTARTUP", "PERL5LIB", "PERL5OPT", "RUBYOPT",
        "NODE_OPTIONS", "GCONV_PATH", "PSQL_PAGER", "PAGER", "PSQLRC", "OPENSSL_CONF", "OPENSSL_ENGINES", "OPENSSL_MODULES",
        "BASH_CMDS", "BASH_ALIASES", "KUBECTL_EXTERNAL_DIFF",
    };

    private readonly List<AnalyzedCommand> _commands = [];
    private readonly List<(string Kind, string Detail)> _opaque = [];
    private readonly HashSet<string> _functions = new(StringComparer.Ordinal);
    private int _depth;
    private bool _isInBash;

    // Whether to leave constant variables unresolved.
    private bool _isAsWritten;
    private string? _account;

    // The proof for the script command that is being added, if it has one.
    private ReadOnlyProofResult? _proof;

    public static bool IsShell(string program) => Shells.Contains(program);

    /// <summary>Builds the sudo arguments that run the command as the given user.</summary>
    public static IEnumerable<string> BuildBecomeArguments(string account, StepCommand command) =>
        ["-u", account, "--", .. command.Shell ? ["/bin/sh"] : command.Argv];

    private CommandAnalysisResult CollectFacts(StepCommand command)
    {
        if (command.Shell)
            AddStepScript(command.Argv[0]);
        else
            AddCommand([.. command.Argv.Select(a => new ShellWord(a))], CommandOrigin.Argv);
        if (AdHocScript.IsPromptLine(command) && PromptReadRules.StartsNoProgram(_commands))
            _opaque.RemoveAll(entry => entry.Kind == OpaqueCommandKinds.Environment && !PromptReadRules.AffectsShellItself(command));
        _functions.ExceptWith(_commands.Where(c => !c.IsFunction).Select(c => c.Path));
        foreach (var name in _commands.Where(c => c.Program == "unset" && c.Arguments is not [{ Text: "-v" }, ..]).SelectMany(c => c.Arguments))
            _functions.RemoveWhere(function => name.Dynamic ? !name.Text.Contains('[', StringComparison.Ordinal) : name.Text == function);
        return ToResult();
    }

    /// <summary>
    /// Adds a step's script. A script for a non-shell interpreter cannot be parsed, so it is treated as an opaque argument, as with
    /// <c>python3 -c</c>.
    /// </summary>
    private void AddStepScript(string script)
    {
        var interpreter = ShebangInterpreter.FromScript(script);
        if (interpreter is { IsShell: false })
        {
            AddProgram(interpreter.Path, [new ShellWord(script)], CommandOrigin.Argv);
            return;
        }

        AddProgram("/bin/sh", [], CommandOrigin.StepShell);
        AddScript(AdHocScript.ToAnalyzedText(script), ShellScriptParser.SupportsBashSyntax(interpreter?.Program));
    }

    private void AddScript(string script, bool isBash = false, ImmutableHashSet<string>? inherited = null)
    {
        var parsed = ShellScriptParser.Parse(script, isBash);
        ReportUnsafeVariables(parsed.AssignedValues.Select(a => a.Name));
        if (AdHocScript.HasHeader(script))
            ReportEvaluatedText(parsed);
        _functions.UnionWith(parsed.Functions);
        if (parsed.Error is not null)
            ReportOpaque(OpaqueCommandKinds.Unreadable, parsed.Error);
        var resolved = _isAsWritten ? null : ResolveConstants(script, isBash, parsed);
        var environment = _environment;
        var resolver = _isAsWritten ? null : new ShellValueResolver(parsed, environment, _budget);
        var inertResolver = _isAsWritten ? null : new ShellValueResolver(parsed, environment, _inertBudget);
        // A nested script may inherit functions and variables that the proof does not see.
        var proofs = _isAsWritten || _depth > 0 ? null : new ProvenReadFinder(script, isBash, isOnHosts, tools, usesKubeProxy);
        var outerProof = _proof;
        var wasInBash = _isInBash;
        _isInBash = isBash;
        var directories = new WorkingDirectoryTracker(_directory);
        foreach (var (index, command) in parsed.Commands.Index())
        {
            foreach (var target in command.Writes)
                AddWrite(target);
            var words = command.Words is [{ Text: ShellScriptParser.TestPseudoProgram or ShellScriptParser.ArithmeticPseudoProgram }, ..] ? []
                : resolved is not null && command.Words.Count > 0 && ShouldUseConstants(command.Words, resolved[index].Words) ? resolved[index].Words
                : command.Words;
            var functions = inherited?.Union(command.Scope.Defined) ?? command.Scope.Defined;
            _environment = command.Site is null ? null : resolver?.CreateEnvironment(command.Site, isDeferred: words is [{ Text: "trap" }, ..]);
            _proof = proofs?.FindProof(words);
            _directory = directories.Advance(command);
            var firstIndex = _commands.Count;
            AddCommand(words, CommandOrigin.Script, functions);
            if (resolver is not null && command.Site is not null)
                AddVariants(words, command, resolver, inertResolver!, functions, firstIndex);
        }

        _environment = environment;
        _proof = outerProof;
        _isInBash = wasInBash;
    }

    private void AddWrite(ShellWord target) => (_isInVariant ? _variants : _commands).Add(new AnalyzedCommand
    {
        Program = "(write)",
        Path = "(write)",
        Arguments = [target],
        Origin = CommandOrigin.Script,
        Subcommand = new Subcommand(null, []),
        Destinations = IsRemote ? DestinationFinder.FindRedirectDestinations(target) : [],
        BecomeUser = _account,
        IsVariant = _isInVariant,
    });

    /// <summary>Adds a command and any commands nested in its arguments.</summary>
    /// <param name="functions">
    /// The shell functions that the command can call. A wrapper such as <c>env</c> or <c>command</c> cannot call any.
    /// </param>
    private void AddCommand(IReadOnlyList<ShellWord> words, CommandOrigin origin, ImmutableHashSet<string>? functions = null)
    {
        if (words.Count == 0)
            return;
        if (++_depth > MaxDepth)
        {
            ReportOpaque(OpaqueCommandKinds.Unreadable, "wrapper commands are nested too deeply");
            return;
        }

        var program = words[0];
        if (program.Dynamic)
        {
            AddComputedCommand(words, origin);
        }
        else
        {
            var name = NestedCommandFinder.GetProgramName(program.Text);
            IReadOnlyList<ShellWord> arguments = [.. words.Skip(1)];
            AddProgram(program.Text, arguments, origin, functions?.Contains(program.Text) == true);
            var directory = _directory;
            _directory = WorkingDirectoryTracker.IsKeptBy(name, arguments) ? directory : null;
            AddNestedCommands(name, arguments, origin, functions);
            _directory = directory;
        }

        _depth--;
    }

    private void AddProgram(string path, IReadOnlyList<ShellWord> arguments, CommandOrigin origin, bool isFunction = false)
    {
        if (path.Length == 0 || path.Any(c => c is <= ' ' or > '~'))
            ReportOpaque(OpaqueCommandKinds.LookAlike, "the program name contains spaces, control characters or non-ASCII letters");
        var program = NestedCommandFinder.GetProgramName(path);
        var sql = SqlArgumentExtractor.FindStatementKinds(program, arguments, origin == CommandOrigin.Script, out var hiddenSqlReason);
        if (hiddenSqlReason is not null)
            ReportOpaque(OpaqueCommandKinds.HiddenSql, hiddenSqlReason);
        // A proof covers every value of a computed word, so the word cannot be an option that a rule looks for.
        var proof = arguments.Any(word => word.Dynamic) && !ReadOnlyRuleCatalog.IsAlwaysReadOnly(program) ? _proof : null;
        if (proof is not null)
            arguments = [.. arguments.Select(word => word with { Splits = false })];
        var subcommand = Subcommand.Parse(program, arguments);
        var isReadOnly = ReadOnlyCommandCatalog.AppearsReadOnly(program, arguments, out var hosts) || IsReadOnlyInThisStep(program, arguments)
            || proof?.Programs.Contains(program) == true;
        if (proof is not null)
            hosts = [.. proof.Hosts.Where(call => call.Program == program).Select(call => call.Host)];
        (_isInVariant ? _variants : _commands).Add(new AnalyzedCommand
        {
            Program = program,
            Path = path,
            Arguments = arguments,
            Origin = origin,
            IsFunction = isFunction,
            IsVariant = _isInVariant,
            Directory = _directory,
            Sql = sql,
            AppearsReadOnly = isReadOnly,
            IsInPod = _isInPod,
            Destinations = IsRemote ? DestinationFinder.FindDestinations(program, arguments, isReadOnly, GetKnownValues) : [],
            Hosts = program == "curl" && hosts.Count == 0 ? [.. subcommand.Operands.Select(o => o.Text)] : hosts,
            Writes = WrittenFileAnalyzer.FindWrittenFiles(program, arguments),
            Subcommand = subcommand,
            BecomeUser = isOnHosts && BecomeInvocation.IsSudoOrDoas(program) ? BecomeInvocation.Parse(program, arguments)?.Account : _account,
        });
    }

    private bool IsReadOnlyInThisStep(string program, IReadOnlyList<ShellWord> arguments) =>
        DeclaredTool.IsDeclaredRead(tools, program, arguments) || (usesKubeProxy && KubeProxyReadRules.IsReadOnlyCall(program, arguments));

    private void AddNestedCommands(string program, IReadOnlyList<ShellWord> arguments, CommandOrigin origin, ImmutableHashSet<string>? functions)
    {
        if (Shells.Contains(program))
            AddShellInvocation(arguments, origin, ShellScriptParser.SupportsBashSyntax(program));
        else if (program == "find")
            AddFindActions(arguments, origin);
        else if (program == "xargs" && XargsInvocation.Parse(arguments) is { } xargs)
            AddXargsCommand(xargs, origin);
        else if (program == "ssh")
            AddSshCommand(arguments, origin);
        else if (program is "kubectl" or "oc")
            AddPodCommand(program, arguments);
        else if (program is "docker" or "podman")
            AddCommand(RemoteCommandParser.ParseContainerExecCommand(program, arguments), CommandOrigin.Script);
        else if (program is "eval" or "." or "source" or "alias" or "fc")
            ReportOpaque(OpaqueCommandKinds.HiddenScript, OpaqueCommandKinds.DescribeHiddenCode(program));
        else if (program is "export" or "readonly" or "declare" or "typeset" or "local")
            ReportUnsafeVariables(arguments.Select(a => a.Text.Split('=', '[', '+')[0]));
        else if (program == "read" || (program == "printf" && HasOption(arguments.Take(1), 'v')))
            ReportUnsafeVariables(arguments.Select(a => a.Text.Split('[')[0]));
        else if (program == "hash" && HasOption(arguments, 'p'))
            ReportOpaque(OpaqueCommandKinds.Environment, "hash -p changes which program a command name runs");
        else if ((program == "jobs" && HasOption(arguments, 'x')) || (program is "mapfile" or "readarray" && HasOption(arguments, 'C')))
            ReportOpaque(OpaqueCommandKinds.HiddenScript, $"{program} runs a command that policy cannot inspect");
        else if (program == "trap" && arguments.Count > 1)
            AddScriptFromWord(arguments[0], _isInBash, functions);
        else if (isOnHosts && BecomeInvocation.IsSudoOrDoas(program) && BecomeInvocation.Parse(program, arguments) is { } become)
            AddBecomeCommand(become, arguments, origin);
        else if (WrapperCommandSyntax.FindByProgram(program) is { } wrapper)
            AddWrappedCommand(program, wrapper, arguments, origin);
    }

    private static bool HasOption(IEnumerable<ShellWord> arguments, char letter) =>
        arguments.Any(a => a.Text.StartsWith('-') && a.Text.Contains(letter, StringComparison.Ordinal));

    private void AddBecomeCommand(BecomeInvocation become, IReadOnlyList<ShellWord> arguments, CommandOrigin origin)
    {
        ReportUnsafeVariables(become.AssignedVariables);
        var previousAccount = _account;
        _account = become.Account;
        WithVariables(ReadAssignments(arguments.Take(become.CommandIndex)), () => AddCommand([.. arguments.Skip(become.CommandIndex)], origin));
        _account = previousAccount;
    }

    private void AddWrappedCommand(string program, WrapperCommandSyntax wrapper, IReadOnlyList<ShellWord> arguments, CommandOrigin origin)
    {
        if (
            program == "env"
            && arguments.Any(a => a.Text.StartsWith("-S", StringComparison.Ordinal) || a.Text.StartsWith("--split-string", StringComparison.Ordinal))
        )
            ReportOpaque(OpaqueCommandKinds.HiddenScript, "env -S builds a command from a string");
        if (program is "flock" or "runuser" && arguments.Any(a => a.Text is "-c" or "--command"))
            ReportOpaque(OpaqueCommandKinds.HiddenScript, $"{program} passes a string to a shell");
        var innerIndex = wrapper.FindInnerCommandIndex(arguments, out var assigned);
        ReportUnsafeVariables(assigned);
        if (innerIndex < 0)
            return;
        List<ShellWord> words = [.. arguments.Skip(innerIndex)];
        if (program == "watch")
        {
            // `watch` joins its arguments and passes them to a shell.
            AddScriptFromWord(new ShellWord(string.Join(' ', words.Select(w => w.Text)), words.Exists(w => w.Dynamic)));
            return;
        }

        if (wrapper.AppendsDynamicArguments)
            words.Add(new ShellWord("", Dynamic: true, Splits: true));
        WithVariables(ReadAssignments(arguments.Take(innerIndex)), () => AddCommand(words, origin));
    }

    /// <summary>Analyzes a shell invocation: <c>sh -c text</c>, <c>sh file</c>, or a shell that reads standard input.</summary>
    private void AddShellInvocation(IReadOnlyList<ShellWord> arguments, CommandOrigin origin, bool isBash)
    {
        for (var i = 0; i < arguments.Count; i++)
        {
            var word = arguments[i];
            if (word.Dynamic)
                break;
            if (word.Text is "-o" or "+o" or "--rcfile" or "--init-file")
            {
                i++;
            }
            else if (
                word.Text.StartsWith('-')
                && !word.Text.StartsWith("--", StringComparison.Ordinal)
                && word.Text.Contains('c', StringComparison.Ordinal)
            )
            {
                AddShellScriptArgument(arguments, i + 1, isBash);
                return;
            }
            else if (!word.Text.StartsWith('-') && !word.Text.StartsWith('+'))
            {
                // A script file is treated like any other program, so only the allow list can restrict it.
                return;
            }
            else if (word.Text is "--version" or "--help")
            {
                return;
            }
        }

        if (origin == CommandOrigin.Script || arguments.Any(a => a.Dynamic))
            ReportOpaque(OpaqueCommandKinds.HiddenScript, OpaqueCommandKinds.ShellInputDetail);
    }

    /// <summary>Analyzes the remote command of an ssh call in the same way as a local command.</summary>
    private void AddSshCommand(IReadOnlyList<ShellWord> arguments, CommandOrigin origin)
    {
        var remote = RemoteCommandParser.ParseSshCommand(arguments, out var runsLocalProgram);
        if (runsLocalProgram)
            ReportOpaque(OpaqueCommandKinds.HiddenScript, "an ssh option starts a local program");
        if (remote is { } text)
            AddScriptFromWord(text);
        else if (origin == CommandOrigin.Script)
            ReportOpaque(OpaqueCommandKinds.HiddenScript, "ssh passes its standard input to a remote shell");
    }

    private void AddShellScriptArgument(IReadOnlyList<ShellWord> arguments, int index, bool isBash)
    {
        while (index < arguments.Count && !arguments[index].Dynamic && arguments[index].Text.StartsWith('-'))
            index++;
        // The word after the script is $0.
        string[] parameters = [.. arguments.Skip(index + 2).Select(ShellValueResolver.ToValue)];
        if (index < arguments.Count)
            WithVariables([(ShellDefinition.Positional, parameters)], () => AddScriptFromWord(arguments[index], isBash));
    }

    private void AddScriptFromWord(ShellWord text, bool isBash = false, ImmutableHashSet<string>? inherited = null)
    {
        if (text.Dynamic)
            ReportOpaque(OpaqueCommandKinds.HiddenScript, "a shell runs a string that is computed at run time");
        else
            AddScript(text.Text, isBash, inherited);
    }

    private void ReportUnsafeVariables(IEnumerable<string> names)
    {
        foreach (var name in names)
        {
            if (ExecutionVariables.Contains(name) || name.StartsWith("LD_", StringComparison.Ordinal))
                ReportOpaque(OpaqueCommandKinds.Environment, $"it sets {name}, which affects which programs run");
        }
    }

    private void ReportOpaque(string kind, string detail)
    {
        if (!_opaque.Contains((kind, detail)))
            _opaque.Add((kind, detail));
    }
}
