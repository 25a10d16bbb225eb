using System.Text.RegularExpressions;
using Cavra.Actors.Hosts.Paths;
using Cavra.Actors.Hosts.Programs;

namespace Cavra.Actors.Hosts.Inspections;

/// <summary>Reads which code one call runs, through any wrappers around it.</summary>
internal static class ScriptUseReader
{
    private const int MaxWrappers = 16;
    private static readonly string[] SystemDirectories = ["/bin", "/sbin", "/usr/bin", "/usr/sbin", "/usr/lib", "/usr/libexec", "/snap/bin"];

    /// <summary>Programs that take scripts as mere files, besides those of <see cref="HostPrograms"/>.</summary>
    private static readonly string[] FileTools =
    [
        "cat", "echo", "printf", "test", "[", "ls", "grep", "diff", "rsync", "scp", "gzip", "gunzip", "zip", "xz", "zstd", "bzip", "shred",
        "truncate", "unlink", "chattr", "setfacl", "restorecon", "dos2unix", "patch", "shellcheck", "pip", "npm", "dnf", "yum", "apk",
    ];

    public static IEnumerable<ScriptUse> Read(ProgramCall call) => Read(call, depth: 0);

    /// <summary>Reads the text that a command itself supplies to a program's input.</summary>
    public static IEnumerable<ScriptUse> ReadInputText(string reader, HostWord text)
    {
        if (LauncherCatalog.IsShell(reader) || text.Literal is null)
            return [new(ScriptUseKind.ShellCode, text)];
        return LauncherCatalog.FindInterpreter(reader) is null ? ReadIncludes(text) : [];
    }

    /// <summary>Returns whether a text names something that looks like a script, or substitutes a download.</summary>
    public static bool MentionsScript(string text) => MentionRegex.IsMatch(text);

    private static IEnumerable<ScriptUse> Read(ProgramCall call, int depth)
    {
        var name = LauncherCatalog.GetName(call.Name.Literal);
        if (call.Name.Literal is "source" or ".")
            return call.Arguments.Take(1).Select(word => ReadOperand(word) with { IsSourced = true });
        if (name == "eval")
            return call.Arguments.Select(word => new ScriptUse(ScriptUseKind.ShellCode, word));
        if (depth < MaxWrappers && LauncherCatalog.FindWrapper(name) is { } wrapper)
            return ReadWrapper(name, wrapper.Parse(call.Arguments), call.Arguments, depth);
        if (LauncherCatalog.FindInterpreter(name) is { } interpreter)
            return ReadInterpreter(name, interpreter.Parse(call.Arguments));
        if (LauncherCatalog.FindClient(name) is { } client)
            return ReadClient(name, client.Parse(call.Arguments));
        if (IsOwnProgram(call.Name))
            return [new(ScriptUseKind.Program, call.Name)];
        return name switch
        {
            "sqlite" => ReadSqlite(call.Arguments),
            "awk" or "gawk" or "mawk" => new LauncherSyntax("-F -v -i") { Scripts = "-f --file" }.Parse(call.Arguments).Scripts.Select(ReadOperand),
            "find" => ReadFind(call.Arguments, depth),
            _ => ReadOtherProgram(name, call),
        };
    }

    private static IEnumerable<ScriptUse> ReadWrapper(string name, LauncherArguments arguments, ImmutableArray<HostWord> words, int depth)
    {
        var isLogin = name is "su" or "runuser" && words.Any(word => word.Literal == "-");
        var changesDirectory = arguments.ChangesDirectory || isLogin || name == "systemd-run";
        var switchesUser = name is "su" or "runuser" or "sudo" or "doas" or "gosu" or "su-exec";
        return ListUses().Select(use => use with
        {
            IsInOtherDirectory = use.IsInOtherDirectory || changesDirectory,
            HasOtherHome = use.HasOtherHome || switchesUser,
        });

        IEnumerable<ScriptUse> ListUses()
        {
            if (!arguments.Code.IsEmpty)
                return arguments.Code.Select(word => new ScriptUse(ScriptUseKind.ShellCode, word));
            // Without -u, runuser takes the arguments of su.
            if (name == "runuser" && !arguments.Options.Any(option => option is "-u" or "--user"))
                return ReadWrapper("su", LauncherCatalog.FindWrapper("su")!.Parse(words), words, depth);
            if (name == "su" || (switchesUser && arguments.Operands.IsEmpty))
                return [ScriptUse.ForInput("sh")];
            if (arguments.IsQuery)
                return [];
            var uses = ReadCommand([.. arguments.Operands.SkipWhile(IsAssignment)], depth);
            return name == "xargs" ? uses.Select(use => use with { GetsInputAsArguments = true }) : uses;
        }
    }

    private static IEnumerable<ScriptUse> ReadCommand(ImmutableArray<HostWord> words, int depth)
    {
        if (words is not [var program, .. var arguments])
            return [];
        var call = new ProgramCall(program, arguments).SkipBecome();
        return Read(call, depth + 1).Select(use => use with { Account = use.Account ?? call.Account });
    }

    private static bool IsAssignment(HostWord word) => word.Literal == "-" || AssignmentRegex.IsMatch(word.Start);

    private static IEnumerable<ScriptUse> ReadInterpreter(string name, LauncherArguments arguments)
    {
        var isShell = LauncherCatalog.IsShell(name);
        if (isShell && arguments.Options.Contains("-c"))
            return arguments.Operands.Take(1).Select(word => new ScriptUse(ScriptUseKind.ShellCode, word));
        if (!arguments.Code.IsEmpty)
            return arguments.Code.Where(word => word.Literal is null).Select(word => new ScriptUse(ScriptUseKind.ShellCode, word));
        var script = arguments.Scripts.Concat(arguments.Operands).FirstOrDefault();
        if (script is null || IsInput(script) || (isShell && arguments.Options.Contains("-s")))
            return [ScriptUse.ForInput(name)];
        return [ReadOperand(script) with { IsInOtherDirectory = arguments.ChangesDirectory }];
    }

    private static List<ScriptUse> ReadClient(string name, LauncherArguments arguments)
    {
        var scripts = arguments.Scripts.Concat(arguments.Operands.Where(word => name.StartsWith("mongo", StringComparison.Ordinal) && IsScript(word)));
        List<ScriptUse> uses = [.. scripts.Select(ReadOperand), .. arguments.Code.SelectMany(ReadIncludes)];
        // With a command, the input of redis-cli is data.
        var hasCommand = !arguments.Code.IsEmpty || (name.EndsWith("-cli", StringComparison.Ordinal) && !arguments.Operands.IsEmpty);
        return uses.Count > 0 || hasCommand ? uses : [ScriptUse.ForInput(name)];
    }

    /// <summary>Its long options have one dash, and the operands after the database are code.</summary>
    private static IEnumerable<ScriptUse> ReadSqlite(ImmutableArray<HostWord> words)
    {
        var uses = words.SelectMany(ReadIncludes).ToList();
        var operandCount = 0;
        foreach (var (index, word) in words.Index().Where(entry => !entry.Item.Start.StartsWith('-')))
        {
            var option = words.ElementAtOrDefault(index - 1)?.Literal;
            if (option is "-init" or "--init")
                uses.Add(ReadOperand(word));
            else if (option is not ("-cmd" or "--cmd" or "-separator" or "-nullvalue" or "-newline"))
                operandCount++;
        }

        return operandCount > 1 ? uses : uses.Append(ScriptUse.ForInput("sqlite3"));
    }

    /// <summary>Lists the files that a client's own commands read, such as <c>\i</c> and <c>source</c>.</summary>
    private static IEnumerable<ScriptUse> ReadIncludes(HostWord code)
    {
        if (code.Literal is null)
            return [new(ScriptUseKind.ShellCode, code)];
        return IncludeRegex.Matches(code.Literal).Select(match => ReadOperand(HostWord.FromText(match.Groups["path"].Value)));
    }

    private static IEnumerable<ScriptUse> ReadFind(ImmutableArray<HostWord> words, int depth) =>
        from action in words.Index()
        where action.Item.Literal is "-exec" or "-execdir"
        let command = words.Skip(action.Index + 1).TakeWhile(word => word.Literal is not (";" or "+"))
        from use in ReadCommand([.. command.Select(word => word.Literal == "{}" ? HostWord.Unknown : word)], depth)
        select use with { IsInOtherDirectory = use.IsInOtherDirectory || action.Item.Literal == "-execdir" };

    /// <summary>Any other program can be a wrapper too, but perhaps for a container or another machine, which has its own files.</summary>
    private static IEnumerable<ScriptUse> ReadOtherProgram(string name, ProgramCall call)
    {
        var entersContainer = name == "docker" && call.Arguments.Any(word => word.Literal is "exec" or "run");
        if (!entersContainer && (FileTools.Contains(name) || HostPrograms.Find(call) is not null))
            return [];
        foreach (var (index, word) in call.Arguments.Index())
        {
            // A remote command is often one word, as in 'bash -s'.
            var words = word.Literal?.Split(' ', StringSplitOptions.RemoveEmptyEntries) ?? [];
            var isLauncher = LauncherCatalog.RunsInput(LauncherCatalog.GetName(words.FirstOrDefault()));
            var inner = isLauncher ? ReadCommand([.. words.Select(HostWord.FromText), .. call.Arguments[(index + 1)..]], MaxWrappers) : [];
            var uses = inner.Where(use => use.Word is null || MentionsScript(use.Word.Text)).ToList();
            if (uses.Count == 0 && IsScript(word) && !IsOptionValue(call.Arguments, index))
                uses.Add(ReadOperand(word));
            if (uses.Count > 0)
                return uses.Select(use => use with { Launcher = call.Program });
        }

        return name == "ssh" && call.Arguments is [_] ? [ScriptUse.ForInput("sh") with { Launcher = name }] : [];
    }

    private static bool IsOptionValue(ImmutableArray<HostWord> words, int index) =>
        words.ElementAtOrDefault(index - 1)?.Literal is "-o" or "--output" or "-v" or "--volume";

    private static ScriptUse ReadOperand(HostWord word) => IsInput(word) ? ScriptUse.ForInput("the script") : new(ScriptUseKind.File, word);

    private static bool IsInput(HostWord word) => word.Literal is "-" or "/dev/stdin" or "/dev/fd/0";

    private static bool IsScript(HostWord word) => word.Literal is [not '-', ..] path && ExtensionRegex.IsMatch(path);

    private static bool IsOwnProgram(HostWord program)
    {
        if ((program.Literal ?? program.Pattern) is not { } path)
            return true;
        if (!path.Contains('/', StringComparison.Ordinal))
            return Path.GetExtension(path) is ".sh" or ".py" or ".pl" or ".rb";
        return !SystemDirectories.Any(directory => HostPaths.IsBelow(path, directory));
    }

    private static BoundedRegex AssignmentRegex => field ??= new(@"^\w+=");

    private static BoundedRegex ExtensionRegex => field ??= new(@"\.(?:sh|bash|py|pl|rb|js|php)$");

    private static BoundedRegex MentionRegex => field ??= new(
        @"\w\.(?:sh|bash|py|pl|rb|js|php|sql)\b|(?:^|[\s'""])\./\w|(?:[$<]\(|`)\s*(?:curl|wget|zcat)\s|<\(\s*cat\s");

    private static BoundedRegex IncludeRegex => field ??= new(
        """(?:^|;)[ \t]*(?:\\(?:i|ir|include|\.)|\.read|source)[ \t]+['"]?(?<path>[^\s;'"]+)""",
        RegexOptions.Multiline | RegexOptions.IgnoreCase | RegexOptions.CultureInvariant);
}
