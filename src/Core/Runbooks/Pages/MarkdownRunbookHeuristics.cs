using System.Text.RegularExpressions;

namespace Cavra.Actors.Runbooks.Pages;

/// <summary>Heuristics that recognize common wording and commands in Markdown runbooks.</summary>
internal static partial class MarkdownRunbookHeuristics
{
    /// <summary>Returns whether a command opens an interactive shell on another host, as another user or in a container.</summary>
    public static bool OpensShell(string line) =>
        (OpensShellRegex.IsMatch(line) && !RunsContainerCommand(line))
        || (SshCommandRegex.Match(line) is { Success: true } ssh && !ssh.Groups["command"].Success);

    // `kubectl exec -it POD -- COMMAND` returns when its command ends, unless that command is a shell.
    private static bool RunsContainerCommand(string line) =>
        ContainerCommandRegex.Match(line) is { Success: true } match && match.Groups["command"].Value is var command
        && (!ShellProgramRegex().IsMatch(command) || InlineCodeOptionRegex.IsMatch(command));

    private static bool StartsInteractiveClient(string line, string containerCommand) =>
        OpensShellRegex.IsMatch(line) && ClientProgramRegex().IsMatch(containerCommand) && !InlineCodeOptionRegex.IsMatch(containerCommand);

    /// <summary>Returns the reason that a script cannot run as an automated step, or null if it can.</summary>
    public static string? GetManualOnlyReason(string script)
    {
        foreach (var line in GetCommandLines(script))
        {
            var containerCommand = ContainerCommandRegex.Match(line).Groups["command"].Value;
            if (OpensShell(line) || InteractiveCommandRegex.IsMatch(line) || InteractiveCommandRegex.IsMatch(containerCommand)
                || RequiresTerminalRegex.IsMatch(line) || StartsInteractiveClient(line, containerCommand))
                return "it wants a terminal";
            if (NonTerminatingCommandRegex.IsMatch(line) || NonTerminatingCommandRegex.IsMatch(containerCommand))
                return "it does not end by itself";
            if (OpensShellRegex.IsMatch(line) && SecretOutputDetector.PrintsSecret(containerCommand))
                return "it prints a secret";
        }

        return SecretOutputDetector.PrintsSecret(script) ? "it prints a secret" : null;
    }

    /// <summary>Returns whether a command keeps running until it is interrupted.</summary>
    public static bool NeverExits(string line) =>
        NonTerminatingCommandRegex.IsMatch(line) || NonTerminatingCommandRegex.IsMatch(ContainerCommandRegex.Match(line).Groups["command"].Value);

    /// <summary>Returns whether the text before a command makes it conditional, or introduces it as an example or a rollback.</summary>
    public static bool NeedsConfirmation(string precedingText) => StatesCondition(precedingText) || ExamplePhraseRegex.IsMatch(precedingText);

    /// <summary>Returns whether the text before a command makes it conditional, as a rollback is.</summary>
    public static bool StatesCondition(string precedingText) => ConditionalPhraseRegex.IsMatch(precedingText) || DescribesRollback(precedingText);

    /// <summary>Returns whether the text before a command describes a rollback.</summary>
    public static bool DescribesRollback(string precedingText) => RollbackPhraseRegex.IsMatch(precedingText);

    /// <summary>Returns the first word that looks like a placeholder for the reader to replace, such as <c>YOUR_HOST</c>, or null.</summary>
    public static string? FindLikelyPlaceholder(string script)
    {
        var hereDocDelimiters = HereDocumentRegex.Matches(script).Select(m => m.Groups["end"].Value).ToHashSet(StringComparer.Ordinal);
        return LikelyPlaceholderRegex.Matches(script).Select(m => m.Value.Trim('[', ']')).FirstOrDefault(word => !hereDocDelimiters.Contains(word));
    }

    /// <summary>Suggests an input name to replace an example value.</summary>
    public static string SuggestInputName(string example)
    {
        var name = NonLettersRegex().Replace(example.ToLowerInvariant(), "_").Trim('_');
        return example.StartsWith("/dev/", StringComparison.Ordinal) ? "device"
            : example.StartsWith('/') ? "path"
            : example.Any(char.IsAsciiDigit) || name.Length == 0 ? "name" : name;
    }

    // Truncate lines before matching, because regex time grows faster than line length. Typed commands are shorter than this.
    private const int MaxLineLength = 500;

    /// <summary>Returns the lines of a script without comments. Lines that end with a backslash are joined.</summary>
    public static IEnumerable<string> GetCommandLines(string script) =>
        script.Replace("\\\n", " ", StringComparison.Ordinal).Split('\n').Select(l => l.Trim()).Where(l => l is not ("" or ['#', ..]))
            .Select(l => l.Length > MaxLineLength ? l[..MaxLineLength] : l);

    private static BoundedRegex ContainerCommandRegex => field ??= new(
        @"\b(kubectl|oc)\b.*?\s(exec|run|debug|rsh)\s(.*?\s)?--\s+(?<command>\S.*)"
            + @"|\b(docker|podman)\s+exec\s+(?>-[uew]\s+\S+\s+|-\S+\s+)*[^\s-]\S*\s+(?<command>\S.*)", RegexOptions.ExplicitCapture);

    [GeneratedRegex(@"(^|[\s/])((ba|a|da|z)?sh|su|sudo|chroot|nsenter)([\s'""]|$)", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex ShellProgramRegex();

    [GeneratedRegex(
        @"(^|[\s/])(psql|mysql|mariadb|redis-cli|mongo|mongosh|python3?|node|sqlite3|irb|console|shell)([\s'""]|$)",
        RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex ClientProgramRegex();

    private static BoundedRegex InlineCodeOptionRegex => field ??= new(
        @"\s(-[A-Za-z]{0,3}[ce]|--command|--eval|--execute)[\s=](?!\s*['""]?(\S*/)?(ba)?sh['""]?\s*$)", RegexOptions.ExplicitCapture);

    // Unlike kubectl, Docker refuses to allocate a terminal if its input is not one.
    private static BoundedRegex RequiresTerminalRegex => field ??= new(
        @"\b(docker|podman)\b.*\s(exec|run)\s(.*\s)?(-it|-ti)\b|^read\s+(-\w+\s+)*-\w*[ps]\b|^git\s+(rebase\s+-i|add\s+-p)\b",
        RegexOptions.ExplicitCapture);

    public static BoundedRegex SudoRegex => field ??= new(
        @"\bsudo\b(\s+(-[EHn]+\s+)*(-u\s*|--user[= ])(?<account>[a-z_][\w-]*))?", RegexOptions.ExplicitCapture);

    public static BoundedRegex RemoteSudoRegex => field ??= new(@"^ssh\s.*\bsudo\b", RegexOptions.ExplicitCapture | RegexOptions.Multiline);

    private static BoundedRegex OpensShellRegex => field ??= new(
        @"\b(docker|podman|kubectl|oc)\b.*\s(exec|run|attach)\s(.*\s)?(-it|-ti|-t|--tty)\b|\b(kubectl|oc)\s+(-n\s+\S+\s+)?(debug|rsh)\b"
            + @"|\bdocker[- ]compose\s(.*\s)?(exec|run)\s.*[\s/](ba)?sh$"
            + @"|^(sudo\s+)?su\b(?!.*\s(-c|--command)\b)|\bchroot\s+\S+\s*$|\b(nsenter|machinectl shell|cf ssh|vagrant ssh|virtctl (console|ssh)|ssm start-session|pct enter)\b|\bsudo\s+(-i|-s|su)\b|\bgcloud\b.*\bssh\b",
        RegexOptions.ExplicitCapture);

    private static BoundedRegex SshCommandRegex => field ??= new(
        @"^(sudo\s+)?ssh\s+((-[A-Za-z]\s+\S+|-\S+)\s+)*\S+(\s+(?<command>\S.*))?$", RegexOptions.ExplicitCapture);

    private static BoundedRegex InteractiveCommandRegex => field ??= new(
        @"^(sudo\s+)?(vi|vim|nano|emacs|less|more|htop|top|screen|tmux|passwd|visudo|vipw|mc|k9s|irb|pry)\b(?!.*\s-b)|\b(rails|heroku|artisan|virsh)\s(.*\s)?console\b|\b(kubectl|oc|systemctl|virsh|ansible-vault)\s(.*\s)?edit\b|\bcrontab\s+-e\b"
            + @"|^(sudo\s+)?(psql|mysql|redis-cli|mongo|mongosh|python3?|node|sqlite3|bash|sh)(\s+-[hpUdu]\s*\S+)*\s*$",
        RegexOptions.ExplicitCapture);

    private static BoundedRegex NonTerminatingCommandRegex => field ??= new(
        @"^(?!timeout\b).*(\b(tail|journalctl)\b|\b(docker|podman|kubectl|oc|compose|pm2)\b[^|;&]*\slogs\b)[^|;&]*\s(-[a-zA-Z]*[fF]\b|--follow)|^(sudo\s+)?watch\b|\bport-forward\b|\bkubectl\s+proxy\b|\b(get|stern)\b[^|;&]*\s(-w|--watch)\b|^stern\b",
        RegexOptions.ExplicitCapture);

    private static BoundedRegex ConditionalPhraseRegex => field ??= new(
        @"^\W{0,5}(option|alternative|method|case) ([a-z]|\d+)\b|\bskip this\b"
            + @"|^(\([^()\n]{1,40}\) )?\W*(or|alternatively|otherwise|if|only|unless|else|instead|in case|when|optional(ly)?)\b|\b(only if|if you|or run|or use|if (needed|necessary|required|applicable))\b"
            + @"|[.!]\s+(if|otherwise|alternatively|unless|in case|optionally)\b([^.]|\.\S)*\.?$|\(if |\b(an|another) alternative\b|\byou (can|could|may) also\b"
            + @"|\b(you|we) (may|might|could) (\w+ ){0,2}(want|wish|need|have|choose|prefer|try)\b|\b(another (way|option|approach)|as a last resort|depending on)\b"
            + @"|[:,]\W{0,3}\s(or )?(if|unless|when|optionally)\b",
        RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture);

    private static BoundedRegex ExamplePhraseRegex => field ??= new(
        @"\b(examples?|e\.g\b|for instance)([^.]|\.\S){0,100}\W{0,5}$", RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture);

    private static BoundedRegex RollbackPhraseRegex => field ??= new(
        @"\b(roll(ing)? ?back|undo|revert|back out|take .* back)\b", RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture);

    // Matches placeholder-like words, excluding `$NAME`, `NAME=`, HTTP methods and SQL keywords.
    private static BoundedRegex LikelyPlaceholderRegex => field ??= new(
        @"(?<![\w$<{./%-])(?!(GET|POST|PUT|PATCH|HEAD|DELETE|SELECT|FROM|WHERE|UPDATE|INSERT|INTO|VALUES|ORDER|GROUP|LIMIT|COUNT|FLUSHALL|INFO|PING|HUP|TERM|KILL|INT|USR1|NULL|TRUE|FALSE|JSON|HTTP|HTTPS|AND|NOT)\b)"
            + @"([A-Z][A-Z0-9]{2,}([_-][A-Z0-9]+)*|[Xx]{3,}|your[-_][\w-]+|my[-_][\w-]+|\[[a-z][a-z _-]+\])(?![\w=:.])",
        RegexOptions.ExplicitCapture);

    private static BoundedRegex HereDocumentRegex => field ??= new(@"<<-?\s*[\\'""]?(?<end>\w+)", RegexOptions.ExplicitCapture);

    [GeneratedRegex("[^a-z]+", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex NonLettersRegex();
}
