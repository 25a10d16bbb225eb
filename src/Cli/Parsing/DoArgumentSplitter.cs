using System.CommandLine;

namespace Cavra.Actors.Cli.Parsing;

/// <summary>Separates the options of <c>cavra do</c> from a command that is not preceded by <c>--</c>.</summary>
internal static class DoArgumentSplitter
{
    /// <summary>
    /// The options that can follow the command. Do not add to this list: existing scripts pass every other option to their command.
    /// </summary>
    private static readonly string[] TrailingOptions =
        ["--ticket", "--run", "--hosts", "--become", "--timeout", "--rollback", "--no-rollback", "--reason", "--as", "--api", "--token", "--output"];

    /// <summary>Common programs that have one of those options too.</summary>
    private static readonly Dictionary<string, string[]> SharedOptions = new(StringComparer.Ordinal)
    {
        ["--as"] = ["kubectl", "oc"],
        ["--become"] = ["ansible", "ansible-playbook"],
        ["--output"] = ["aws", "az", "cilium", "crictl", "helm", "istioctl", "journalctl", "kubeadm", "kubectl", "oc", "systemctl"],
        ["--reason"] = ["aws", "gcloud"],
        ["--timeout"] =
        [
            "ansible", "ansible-playbook", "az", "crictl", "docker", "docker-compose", "flock", "gcloud", "gunicorn", "helm", "kubectl", "oc",
            "pg_ctl", "pg_isready", "pip", "pip3", "podman", "pytest", "rabbitmqctl", "rsync", "udevadm", "wget",
        ],
        ["--token"] = ["gitlab-runner", "k3s", "kubeadm", "kubectl", "oc"],
    };

    /// <summary>Moves the words of the command after <c>--</c>, so that the parser does not take their options for those of Cavra.</summary>
    /// <param name="args">The command line, starting with the name of <paramref name="command"/>.</param>
    internal static IReadOnlyList<string> InsertSeparator(Command command, IReadOnlyList<string> args) =>
        Split(command, args, hasTarget: false) is { Words.Count: > 0 } split ? [.. split.Options, "--", .. split.Words] : args;

    /// <summary>Finds Cavra's options before the program's name and at the very end, and those whose owner is unclear.</summary>
    /// <param name="hasTarget">Whether the first word is a host or cluster. All short options then belong to the program, as with ssh.</param>
    internal static DoArguments Split(Command command, IReadOnlyList<string> args, bool hasTarget)
    {
        if (!hasTarget && IsUnknownTarget(command, args))
            hasTarget = true;
        var (options, words, tail) = SplitAtProgram(command, args, hasTarget);

        // In `do web-1 --help`, the word is no program, but in `do df -h` it is.
        var asksForHelp = tail is ["--help" or "-h" or "-?"] && words is [var word] && LooksLikeTarget(word);
        if (!hasTarget && !HasTargetOption(options) && (asksForHelp || tail is ["--use" or "--comment", ..]))
            return new([.. options, .. tail], words, [], words);

        // A second `--` is the program's, and so is everything after it.
        var visible = tail.TakeWhile(word => word != "--").ToList();
        var found = FindOptions(visible, includesShort: !hasTarget);
        var end = tail.Count;
        List<Range> unclear = [];
        List<Range> taken = [];
        foreach (var range in Enumerable.Reverse(found))
        {
            var name = GetName(tail[range.Start.Value]);
            var isAtEnd = range.End.Value == end;
            var isLong = name.StartsWith("--", StringComparison.Ordinal);
            if (isAtEnd)
                end = range.Start.Value;
            if (isAtEnd && isLong && name != "--help" && !IsShared(name, words.Concat(tail)))
                taken.Insert(0, range);
            else if (isAtEnd || isLong)
                unclear.Insert(0, range);
        }

        return new([.. options, .. Take(taken)], [.. words, .. Omit(taken)], Take(unclear), [.. words, .. Omit([.. taken, .. unclear])]);

        List<string> Take(List<Range> ranges) => [.. ranges.SelectMany(range => tail[range])];

        IEnumerable<string> Omit(List<Range> ranges) =>
            tail.Where((_, index) => !ranges.Exists(range => index >= range.Start.Value && index < range.End.Value));
    }

    /// <summary>Splits the arguments so that every word after the program's name belongs to the program.</summary>
    /// <param name="hasTarget">Whether the first word is a target, which options can follow.</param>
    internal static (List<string> Options, List<string> Words) SplitBeforeProgram(Command command, IReadOnlyList<string> args, bool hasTarget)
    {
        var (options, words, tail) = SplitAtProgram(command, args, hasTarget);
        return (options, [.. words, .. tail]);
    }

    /// <returns>The command's name with Cavra's options, the words that are certainly no such options, and those after the program's name.</returns>
    private static (List<string> Options, List<string> Words, List<string> Tail) SplitAtProgram(
        Command command, IReadOnlyList<string> args, bool hasTarget)
    {
        List<string> options = [args[0]];
        List<string> words = [];
        var programIndex = hasTarget ? 1 : 0;
        for (var index = 1; index < args.Count; index++)
        {
            var argument = args[index];
            if (words.Count > programIndex && !IsQuotedCommand(words[programIndex]))
                return (options, words, [.. args.Skip(index)]);
            if (argument == "--")
                return (options, words.Count < programIndex ? [] : [.. words, .. args.Skip(index + 1)], []);

            (argument.StartsWith('-') ? options : words).Add(argument);
            if (argument.StartsWith('-') && IsFollowedByValue(command, argument) && index + 1 < args.Count && args[index + 1] != "--")
                options.Add(args[++index]);
        }

        return (options, words, []);
    }

    /// <summary>In <c>do web-9 --ticket T-1 -- uptime</c>, the options are Cavra's even if the server is down or has no such host.</summary>
    private static bool IsUnknownTarget(Command command, IReadOnlyList<string> args)
    {
        var (leading, first, tail) = SplitAtProgram(command, args, hasTarget: false);
        var (options, words, _) = SplitAtProgram(command, [args[0], .. tail.TakeWhile(word => word != "--")], hasTarget: false);
        if (first is not [var name] || words.Count > 0 || !tail.Contains("--") || HasTargetOption(leading))
            return false;
        var names = options.Where(word => word.StartsWith('-')).Select(GetName).ToList();
        return names.TrueForAll(option => FindOption(command, option) is not null)
            && (LooksLikeTarget(name) || names.Exists(option => option.StartsWith("--", StringComparison.Ordinal)));
    }

    private static bool LooksLikeTarget(string word) => word.Any(c => c == '-' || char.IsAsciiDigit(c));

    /// <summary>Returns the words that would be valid as an option of Cavra, with its value.</summary>
    private static List<Range> FindOptions(List<string> words, bool includesShort)
    {
        List<Range> found = [];
        for (var index = 0; index < words.Count; index++)
        {
            var name = GetName(words[index]);
            var isAttached = name != words[index];
            var value = isAttached ? words[index][(name.Length + 1)..] : words.ElementAtOrDefault(index + 1);
            if (name == "--help")
                found.Add(index..(index + 1));
            if (value is null || (!isAttached && value.StartsWith('-') && !value.Contains(' ', StringComparison.Ordinal)))
                continue;
            var isKnown = TrailingOptions.Contains(name) || (includesShort && !isAttached && name is "-t" or "-r" or "-o");
            if (isKnown && (name is not ("--output" or "-o") || value is "table" or "wide" or "json" or "yaml"))
                found.Add(index..((isAttached ? index : ++index) + 1));
        }

        return found;
    }

    private static bool HasTargetOption(List<string> options) => options.Exists(word => GetName(word) is "--hosts" or "--cluster");

    private static bool IsShared(string option, IEnumerable<string> words) =>
        SharedOptions.TryGetValue(option, out var programs) && words.Any(word => programs.Contains(Path.GetFileName(word)));

    // A quoted shell command, such as 'df -h', takes no further words. A path that contains a space does.
    private static bool IsQuotedCommand(string word) => word.Split(' ', '\t', '\n') is [var program, _, ..] && !program.Contains('/');

    /// <summary>Removes an attached value, as in <c>--ticket=T-1</c>.</summary>
    private static string GetName(string argument) => argument.Split('=', 2)[0];

    private static bool IsFollowedByValue(Command command, string argument)
    {
        // Short flags can be combined with an option that takes a value, as in `-nt T-1`.
        if (argument is ['-', not '-', _, ..] && FindOption(command, argument[..2])?.ValueType == typeof(bool))
            return IsFollowedByValue(command, "-" + argument[2..]);
        return FindOption(command, argument) is { } option && option.ValueType != typeof(bool);
    }

    private static Option? FindOption(Command command, string name) =>
        command.Options.FirstOrDefault(o => o.Name == name || o.Aliases.Contains(name));
}
