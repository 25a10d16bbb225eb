using System.Collections.Frozen;
using Cavra.Actors.CommandAnalysis.Code;
using Cavra.Actors.CommandAnalysis.Proof;
using Cavra.Actors.CommandAnalysis.Reading;

namespace Cavra.Actors.CommandAnalysis.Spelling;

/// <summary>
/// Finds where a command may start among the arguments of a program whose syntax is unknown, as in <c>lxc exec db dropdb shop</c>. A name
/// that is only mentioned, as in <c>man dropdb</c>, does not count.
/// </summary>
internal static class EmbeddedCommandScanner
{
    // Their operands are files, names or text.
    private static readonly FrozenSet<string> DataPrograms = WordSet.FromText("""
        (write) : [ cd pushd export set unset local declare typeset readonly read type hash kill printf trap alias find
        man info whatis apropos help tldr locate ldd rg ag ack zgrep sed awk diff less vi vim nano logger wall mail mailx sendmail
        rm rmdir cp mv ln mkdir mktemp touch tee install chmod chown chgrp chattr setfacl setcap truncate shred dd tar zip rsync scp
        apt apt-get apt-cache apt-file apt-mark aptitude dpkg dpkg-reconfigure yum dnf rpm zypper apk pacman emerge pip pip3
        systemctl service rc-service rc-update update-rc.d chkconfig journalctl pkill killall modprobe shutdown
        useradd usermod userdel adduser deluser groupadd gpasswd createdb dropdb createuser dropuser pg_restore mysqldump psql redis-cli curl wget
        """);

    // Programs that are also common names of containers, users and hosts.
    private static readonly FrozenSet<string> CommonNames = WordSet.FromText(
        "test host mail info local service logger users groups true false yes id arch file dir w cal seq last free install help set read export");

    // Subcommands with which a known program starts another.
    private static readonly FrozenSet<string> RunVerbs = WordSet.FromText("exec run ssh shell foreach execute-command");

    // Subcommands that are followed by names.
    private static readonly FrozenSet<string> DataVerbs = WordSet.FromText(
        "install reinstall uninstall upgrade remove add search help info show status list logs restart reload enable disable commit");

    private static readonly FrozenSet<string> NameOptions = WordSet.FromText(
        "--name --user --group --host --hostname --network --namespace --label --tag --tags --type --image --service --message --reason --comment");

    private static readonly FrozenSet<string> CommandOptions = WordSet.FromText("-c --command --cmd --exec --entrypoint --run");

    // Without arguments these do nothing, so as the last word they are names.
    private static readonly FrozenSet<string> ProgramsWithOperands = WordSet.FromText("su runuser wipe mkfs wipefs kexec");

    /// <summary>Returns whether the analysis knows the program, whether or not a policy allows it.</summary>
    public static bool IsWellKnown(string program) =>
        DataPrograms.Contains(program) || ReadOnlyCommandCatalog.ContainsProgram(program) || InterpreterCatalog.FindByProgram(program) is not null;

    /// <summary>Returns the index of the first argument that may belong to a started command, or the number of arguments if none may.</summary>
    public static int FindFirstIndex(AnalyzedCommand command)
    {
        var arguments = command.Arguments;
        if (command.IsFunction || DataPrograms.Contains(command.Program))
            return arguments.Count;
        if (WrapperCommandSyntax.FindByProgram(command.Program) is { } wrapper)
            return FindUnknownOption(command, wrapper);
        if (command.AppearsReadOnly || IsFullyParsed(command))
            return arguments.Count;
        if (command.Program is "kubectl" or "oc")
            return arguments.TakeWhile(word => word.Text != "--").Count();
        // The subcommand in `perf stat` is not the program of that name.
        if (command.Program == "perf")
            return Math.Min(1, arguments.Count);
        var isKnown = ReadOnlyCommandCatalog.ContainsProgram(command.Program) && command.Program is not ("k3s" or "rke2");
        if (isKnown)
            return arguments.TakeWhile(word => !IsRunVerb(command.Program, word.Text)).Count();
        return StartsWithDataVerb(arguments) ? arguments.TakeWhile(word => word.Text != "--").Count() : 0;
    }

    /// <summary>Returns each part of the words that may be a command. It reaches to the last word.</summary>
    public static IEnumerable<ArraySegment<ShellWord>> ListCommands(ArraySegment<ShellWord> words)
    {
        for (var i = 0; i < words.Count; i++)
        {
            if (words[i].Dynamic || (i > 0 && NameOptions.Contains(words[i - 1].Text)) || !MayBeProgram(words[i].Text, words[(i + 1)..]))
                continue;
            yield return words[i..];
            if (TakesOnlyData(words[i].Text, words[(i + 1)..]))
                yield break;
        }
    }

    /// <summary>Returns the words with <c>--entrypoint=PROGRAM</c> and similar options as two words.</summary>
    public static ShellWord[] SplitCommandOptions(IEnumerable<ShellWord> words) =>
    [
        .. words.SelectMany(word => word.Text.Split('=', 2) is [var name, var value] && CommandOptions.Contains(name)
            ? new[] { new ShellWord(name), new ShellWord(value, word.Dynamic) }
            : [word]),
    ];

    /// <summary>Returns quoted command lines: the value of <c>--command</c>, or an operand of <c>exec</c> or <c>ssh</c>.</summary>
    public static IEnumerable<ShellWord> ListQuotedCommands(ArraySegment<ShellWord> words)
    {
        var hasRunVerb = false;
        for (var i = 1; i < words.Count && !TakesOnlyData(words[i - 1].Text, words[i..]); i++)
        {
            var previous = words[i - 1].Text;
            hasRunVerb |= previous == "--" || RunVerbs.Contains(previous);
            var isOperand = hasRunVerb && (previous == "--" || !previous.StartsWith('-'));
            if (words[i].Text.Contains(' ', StringComparison.Ordinal) && (isOperand || CommandOptions.Contains(previous)))
                yield return words[i];
        }
    }

    /// <summary>Returns the shell code that a program such as <c>pdsh</c> or <c>flock -c</c> receives.</summary>
    public static IEnumerable<ShellWord> ListShellCode(AnalyzedCommand command)
    {
        if (IsFullyParsed(command) || command.Program is "trap" or "watch" || InterpreterCatalog.FindByProgram(command.Program) is not { } syntax)
            return [];
        var isShellCode = syntax.Language == CodeLanguage.Shell || command.Program is "env" or "tmux" or "ansible" or "salt";
        return isShellCode ? syntax.ParseArguments(command.Arguments).Code.Select(code => code.Text) : [];
    }

    /// <summary>Returns whether the words are a shell with <c>-c</c>, as opposed to a shell with a script file or the name of a shell.</summary>
    public static bool IsShellWithCode(string program, IReadOnlyList<ShellWord> arguments) =>
        CommandAnalyzer.IsShell(program) && InterpreterCatalog.FindByProgram(program)!.ParseArguments(arguments).Code.Count > 0;

    private static bool IsFullyParsed(AnalyzedCommand command) => command.Program switch
    {
        "ssh" => true,
        "docker" or "podman" or "kubectl" or "oc" => command.Arguments.FirstOrDefault(word => word.Text is "exec" or "run" or "--").Text == "exec",
        _ => IsShellWithCode(command.Program, command.Arguments),
    };

    private static bool IsRunVerb(string program, string text) => RunVerbs.Contains(text)
        || (program, text) is ("docker" or "podman", "create" or "unshare") or ("consul" or "etcdctl", "lock") or ("ip", "e");

    /// <summary>An option that is not known to take a value may still do so, and the analysis then takes the wrong word for the program.</summary>
    private static int FindUnknownOption(AnalyzedCommand command, WrapperCommandSyntax wrapper)
    {
        var arguments = command.Arguments;
        if (BecomeInvocation.IsSudoOrDoas(command.Program) && BecomeInvocation.Parse(command.Program, arguments) is not null)
            return arguments.Count;
        var innerIndex = wrapper.FindInnerCommandIndex(arguments, out _);
        var hasUnknownOption = arguments.Take(innerIndex).Select(word => word.Text)
            .Any(text => text is ['-', .., var last] && char.IsAsciiLetter(last) && !text.Contains('=') && !wrapper.ValueOptions.Contains(text));
        return hasUnknownOption ? innerIndex : arguments.Count;
    }

    private static bool MayBeProgram(string path, ArraySegment<ShellWord> arguments)
    {
        if (path is [] or ['-', ..] or [.., '/'] || path.Any(c => c is <= ' ' or > '~' or '=' or ':' or '('))
            return false;
        var program = NestedCommandFinder.GetProgramName(path);
        // Many tools have a subcommand with this name, but only the program takes a runlevel.
        if (program == "init")
            return arguments is [{ Text.Length: 1, Text: not "." }, ..];
        // A number is not a user's name, so this is an abbreviated subcommand.
        if (program == "su" && arguments is [{ Text: [>= '0' and <= '9', ..] }, ..])
            return false;
        var isKnown = DataPrograms.Contains(program) || ProgramsWithOperands.Contains(program) || ReadOnlyCommandCatalog.ContainsProgram(program);
        if (!isKnown)
            return true;
        var folder = path[..^program.Length];
        var isExecutable = folder.Length == 0 || folder.EndsWith("bin/", StringComparison.Ordinal) || folder is "/etc/init.d/";
        return isExecutable && (arguments.Count > 0 || program == "shutdown");
    }

    private static bool TakesOnlyData(string path, ArraySegment<ShellWord> arguments)
    {
        var program = path.Contains("bin/", StringComparison.Ordinal) ? NestedCommandFinder.GetProgramName(path) : path;
        if (CommonNames.Contains(program) || arguments is [{ Text: "--" }, ..])
            return false;
        return DataPrograms.Contains(program) || ReadOnlyRuleCatalog.IsAlwaysReadOnly(program) || program is "kubectl" or "oc"
            || (ReadOnlyCommandCatalog.ContainsProgram(program) && StartsWithDataVerb(arguments));
    }

    private static bool StartsWithDataVerb(IReadOnlyList<ShellWord> arguments) => arguments is [var verb, ..] && DataVerbs.Contains(verb.Text);
}
