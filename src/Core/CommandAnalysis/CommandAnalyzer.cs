using Cavra.Actors.CommandAnalysis.Reading;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.CommandAnalysis;

/// <summary>
/// Finds every program that a step may start, including those inside wrappers, shell scripts and <c>find -exec</c>. Analysis works on
/// unquoted argument lists, never on a joined string.
/// </summary>
/// <param name="isOnHosts">Whether the command runs on inventory hosts, where sudo and doas switch to another user.</param>
internal sealed class CommandAnalyzer(bool isOnHosts)
{
    private const int MaxDepth = 12;
    private const int MaxVariants = 256;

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

    private static readonly HashSet<string> DecidesPrograms = new(StringComparer.Ordinal)
    {
        "PATH", "ENV", "BASH_ENV", "SHELLOPTS", "BASHOPTS", "PS4", "PROMPT_COMMAND", "PYTHONPATH", "PYTHONSTARTUP", "PERL5LIB", "PERL5OPT", "RUBYOPT",
        "NODE_OPTIONS", "GCONV_PATH", "PSQL_PAGER", "PAGER", "PSQLRC", "OPENSSL_CONF", "OPENSSL_ENGINES", "OPENSSL_MODULES",
        "BASH_CMDS", "BASH_ALIASES",
    };

    private readonly List<FoundCommand> _commands = [];
    private readonly List<(string Kind, string Detail)> _opaque = [];
    private readonly HashSet<string> _functions = new(StringComparer.Ordinal);
    private readonly List<FoundCommand> _variants = [];
    private int _triedVariants;
    private int _depth;
    private string? _account;

    /// <summary>Analyzes a command that may run on inventory hosts, optionally as another account through the given programs (sudo, doas).</summary>
    public static CommandFacts Analyze(StepCommand command, bool isOnHosts, string? account = null, IEnumerable<string>? becomePrograms = null)
    {
        var analyzer = new CommandAnalyzer(isOnHosts);
        if (account is not null)
        {
            // Report `become` as a sudo or doas call so that policy rules on those programs also match it.
            analyzer._account = account;
            ShellWord[] arguments = [.. BecomeArguments(account, command).Select(a => new ShellWord(a))];
            foreach (var program in becomePrograms ?? [])
                analyzer.Add(program, arguments, CommandOrigin.Argv);
        }

        return analyzer.Find(command);
    }

    public static CommandFacts Analyze(StepCommand command) => new CommandAnalyzer(isOnHosts: false).Find(command);

    /// <summary>Builds the sudo arguments that run the command as the given user.</summary>
    public static IEnumerable<string> BecomeArguments(string account, StepCommand command) =>
        ["-u", account, "--", .. command.Shell ? ["/bin/sh"] : command.Argv];

    private CommandFacts Find(StepCommand command)
    {
        if (command.Shell)
            AddStepScript(command.Argv[0]);
        else
            AddCommand([.. command.Argv.Select(a => new ShellWord(a))], CommandOrigin.Argv);
        _functions.ExceptWith(_commands.Where(c => !c.IsFunction).Select(c => c.Path));
        foreach (var name in _commands.Where(c => c.Program == "unset" && c.Arguments is not [{ Text: "-v" }, ..]).SelectMany(c => c.Arguments))
            _functions.RemoveWhere(function => name.Dynamic ? !name.Text.Contains('[', StringComparison.Ordinal) : name.Text == function);
        return new CommandFacts([.. _commands, .. _variants], _opaque, _functions);
    }

    /// <summary>
    /// Adds a step's script. A script for a non-shell interpreter cannot be parsed, so it is treated as an opaque argument, as with
    /// <c>python3 -c</c>.
    /// </summary>
    private void AddStepScript(string script)
    {
        var interpreter = ScriptInterpreter.Of(script);
        if (interpreter is { IsShell: false })
        {
            Add(interpreter.Path, [new ShellWord(script)], CommandOrigin.Argv);
            return;
        }

        Add("/bin/sh", [], CommandOrigin.StepShell);
        AddScript(script, ShellScript.IsBash(interpreter?.Program));
    }

    private void AddScript(string script, bool isBash = false, ImmutableHashSet<string>? inherited = null)
    {
        var parsed = ShellScript.Parse(script, isBash);
        CheckVariables(parsed.Assigned.Select(a => a.Name));
        _functions.UnionWith(parsed.Functions);
        if (parsed.Error is not null)
            Hide(OpaqueKinds.Unreadable, parsed.Error);
        foreach (var command in parsed.Commands)
        {
            foreach (var target in command.Writes)
                _commands.Add(new FoundCommand
                {
                    Program = "(write)",
                    Path = "(write)",
                    Arguments = [target],
                    Origin = CommandOrigin.Script,
                    Subcommand = new Subcommand(null, []),
                    As = _account,
                });
            if (command.Words.Count == 0 || command.Words[0].Text is ShellScript.Test or ShellScript.Arithmetic)
                continue;
            var first = _commands.Count;
            AddCommand(command.Words, CommandOrigin.Script, inherited?.Union(command.Scope.Defined) ?? command.Scope.Defined);
            foreach (var found in _commands.Skip(first).Where(c => c.Reads && parsed.Assigned.Count > 0))
                AddVariants(found, parsed);
        }
    }

    /// <summary>
    /// Adds the variants of a read-only command in which a variable's constant value makes it mutating, as in
    /// <c>action=-delete; find . "$action"</c>. Rules and the allow list then treat the value as if it were written inline.
    /// </summary>
    private void AddVariants(FoundCommand command, ParsedScript script)
    {
        foreach (var (index, word) in command.Arguments.Index().Where(a => a.Item.Variable is not null))
        {
            foreach (var (name, value) in script.Assigned.Where(a => a.Name == word.Variable && !a.Value.Dynamic))
            {
                if (++_triedVariants > MaxVariants)
                    return;
                var text = value.Text.StartsWith(name + "=", StringComparison.Ordinal) ? value.Text[(name.Length + 1)..] : value.Text;
                List<ShellWord> arguments = [.. command.Arguments];
                arguments[index] = new ShellWord(text);
                if (!word.Splits && !ReadingCommands.OnlyReads(command.Program, arguments, out _))
                    _variants.Add(command with { Arguments = arguments, Reads = false, Subcommand = Subcommand.Of(command.Program, arguments) });
            }
        }
    }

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
            Hide(OpaqueKinds.Unreadable, "wrapper commands are nested too deeply");
            return;
        }

        var program = words[0];
        if (program.Dynamic)
        {
            var from = program.Text.Length == 0 ? "" : $" from {program.Text}";
            Hide(OpaqueKinds.DynamicProgram, $"the program name is computed{from} at run time");
        }
        else
        {
            Add(program.Text, [.. words.Skip(1)], origin, functions?.Contains(program.Text) == true);
            AddInner(InnerCommands.NameOf(program.Text), [.. words.Skip(1)], origin, functions);
        }

        _depth--;
    }

    private void Add(string path, IReadOnlyList<ShellWord> arguments, CommandOrigin origin, bool isFunction = false)
    {
        if (path.Length == 0 || path.Any(c => c is <= ' ' or > '~'))
            Hide(OpaqueKinds.LookAlike, "the program name contains spaces, control characters or non-ASCII letters");
        var program = InnerCommands.NameOf(path);
        var sql = SqlArguments.Find(program, arguments, origin == CommandOrigin.Script, out var hidden);
        if (hidden is not null)
            Hide(OpaqueKinds.HiddenSql, hidden);
        var subcommand = Subcommand.Of(program, arguments);
        _commands.Add(new FoundCommand
        {
            Program = program,
            Path = path,
            Arguments = arguments,
            Origin = origin,
            IsFunction = isFunction,
            Sql = sql,
            Reads = ReadingCommands.OnlyReads(program, arguments, out var hosts),
            Hosts = program == "curl" && hosts.Count == 0 ? [.. subcommand.Operands.Select(o => o.Text)] : hosts,
            Writes = WrittenFiles.Of(program, arguments),
            Subcommand = subcommand,
            As = isOnHosts && BecomeWords.IsBecome(program) ? BecomeWords.Of(program, arguments)?.Account : _account,
        });
    }

    private void AddInner(string program, IReadOnlyList<ShellWord> arguments, CommandOrigin origin, ImmutableHashSet<string>? functions)
    {
        if (Shells.Contains(program))
            AddShell(arguments, origin, ShellScript.IsBash(program));
        else if (program == "find")
            foreach (var inner in InnerCommands.OfFind(arguments))
                AddCommand(inner, origin);
        else if (program == "ssh")
            AddSsh(arguments, origin);
        else if (program is "docker" or "podman" or "kubectl" or "oc")
            AddCommand(RemoteCommand.OfExec(program, arguments), CommandOrigin.Script);
        else if (program is "eval" or "." or "source" or "alias" or "fc")
            Hide(OpaqueKinds.HiddenScript, $"{program} runs code that policy cannot inspect");
        else if (program is "export" or "readonly" or "declare" or "typeset" or "local")
            CheckVariables(arguments.Select(a => a.Text.Split('=', '[', '+')[0]));
        else if (program == "read" || (program == "printf" && HasOption(arguments.Take(1), 'v')))
            CheckVariables(arguments.Select(a => a.Text.Split('[')[0]));
        else if (program == "hash" && HasOption(arguments, 'p'))
            Hide(OpaqueKinds.Environment, "hash -p changes which program a command name runs");
        else if ((program == "jobs" && HasOption(arguments, 'x')) || (program is "mapfile" or "readarray" && HasOption(arguments, 'C')))
            Hide(OpaqueKinds.HiddenScript, $"{program} runs a command that policy cannot inspect");
        else if (program == "trap" && arguments.Count > 1)
            AddText(arguments[0], inherited: functions);
        else if (isOnHosts && BecomeWords.IsBecome(program) && BecomeWords.Of(program, arguments) is { } become)
            AddBecome(become, arguments, origin);
        else if (Wrapper.Find(program) is { } wrapper)
            AddWrapped(program, wrapper, arguments, origin);
    }

    private static bool HasOption(IEnumerable<ShellWord> arguments, char letter) =>
        arguments.Any(a => a.Text.StartsWith('-') && a.Text.Contains(letter, StringComparison.Ordinal));

    private void AddBecome(BecomeWords become, IReadOnlyList<ShellWord> arguments, CommandOrigin origin)
    {
        CheckVariables(become.Assigned);
        var before = _account;
        _account = become.Account;
        AddCommand([.. arguments.Skip(become.Index)], origin);
        _account = before;
    }

    private void AddWrapped(string program, Wrapper wrapper, IReadOnlyList<ShellWord> arguments, CommandOrigin origin)
    {
        if (
            program == "env"
            && arguments.Any(a => a.Text.StartsWith("-S", StringComparison.Ordinal) || a.Text.StartsWith("--split-string", StringComparison.Ordinal))
        )
            Hide(OpaqueKinds.HiddenScript, "env -S builds a command from a string");
        if (program is "flock" or "runuser" && arguments.Any(a => a.Text is "-c" or "--command"))
            Hide(OpaqueKinds.HiddenScript, $"{program} passes a string to a shell");
        var inner = wrapper.InnerIndex(arguments, out var assigned);
        CheckVariables(assigned);
        if (inner < 0)
            return;
        List<ShellWord> words = [.. arguments.Skip(inner)];
        if (program == "watch")
        {
            // `watch` joins its arguments and passes them to a shell.
            AddText(new ShellWord(string.Join(' ', words.Select(w => w.Text)), words.Exists(w => w.Dynamic)));
            return;
        }

        if (wrapper.AppendsUnknown)
            words.Add(new ShellWord("", Dynamic: true, Splits: true));
        AddCommand(words, origin);
    }

    /// <summary>Analyzes a shell invocation: <c>sh -c text</c>, <c>sh file</c>, or a shell that reads standard input.</summary>
    private void AddShell(IReadOnlyList<ShellWord> arguments, CommandOrigin origin, bool isBash)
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
                AddShellText(arguments, i + 1, isBash);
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
            Hide(OpaqueKinds.HiddenScript, "a shell reads its commands from standard input");
    }

    /// <summary>Analyzes the remote command of an ssh call in the same way as a local command.</summary>
    private void AddSsh(IReadOnlyList<ShellWord> arguments, CommandOrigin origin)
    {
        var remote = RemoteCommand.OfSsh(arguments, out var local);
        if (local)
            Hide(OpaqueKinds.HiddenScript, "an ssh option starts a local program");
        if (remote is { } text)
            AddText(text);
        else if (origin == CommandOrigin.Script)
            Hide(OpaqueKinds.HiddenScript, "ssh passes its standard input to a remote shell");
    }

    private void AddShellText(IReadOnlyList<ShellWord> arguments, int index, bool isBash)
    {
        while (index < arguments.Count && !arguments[index].Dynamic && arguments[index].Text.StartsWith('-'))
            index++;
        if (index < arguments.Count)
            AddText(arguments[index], isBash);
    }

    private void AddText(ShellWord text, bool isBash = false, ImmutableHashSet<string>? inherited = null)
    {
        if (text.Dynamic)
            Hide(OpaqueKinds.HiddenScript, "a shell runs a string that is computed at run time");
        else
            AddScript(text.Text, isBash, inherited);
    }

    private void CheckVariables(IEnumerable<string> names)
    {
        foreach (var name in names)
        {
            if (DecidesPrograms.Contains(name) || name.StartsWith("LD_", StringComparison.Ordinal))
                Hide(OpaqueKinds.Environment, $"it sets {name}, which affects which programs run");
        }
    }

    private void Hide(string kind, string detail)
    {
        if (!_opaque.Contains((kind, detail)))
            _opaque.Add((kind, detail));
    }
}
