using System.Text.RegularExpressions;

namespace Cavra.Actors.Runbooks.Pages;

/// <summary>
/// Detects commands in a Markdown runbook that may not be meant to run as written, or whose target is unclear. The runbook cannot be saved
/// until the author resolves each ambiguity.
/// </summary>
/// <param name="targets">Knows the machines that the prose has named.</param>
internal sealed partial class MarkdownAmbiguityDetector(MarkdownTargetTracker targets)
{
    // The last command that opened a shell on another host, as another user or in a container. The target of later commands is then
    // unknown.
    private string? _remoteShellCommand;

    // The first host that a prompt or a label such as "On db-1:" named.
    private string? _firstHost;

    public bool IsInRemoteShell => _remoteShellCommand is not null;

    /// <summary>Returns the reason that it is unclear whether or where a block should run, or null.</summary>
    /// <param name="precedingText">The text immediately before the block.</param>
    public string? FindAmbiguity(MarkdownBlock block, MarkdownCommandBlock code, string precedingText)
    {
        var plainText = precedingText.Replace("*", "", StringComparison.Ordinal).Replace("_", "", StringComparison.Ordinal);
        if (ProhibitionRegex().Match(plainText) is { Success: true } prohibition)
            return $"the text before this code block says \"{prohibition.Value}\"; mark the block with '```sh ignore' if it must not run, or '```sh run' to run it";
        if (block.Section.GetPath().Select(s => s.Ambiguity).FirstOrDefault(a => a is not null) is { } ambiguity)
            return ambiguity;
        if (block.Hosts.IsEmpty && (FindUnclearTarget(code, plainText) ?? targets.FindAmbiguity(block, precedingText)) is { } target)
            return target;
        if (AlternativeCommentRegex.Match(code.Script) is { Success: true } comment)
            return $"the comment `{comment.Value.Trim()}` suggests alternatives, but every command in the block would run; split the block, or mark it "
                + "```sh run";
        return block.Placeholders.FirstOrDefault(p => p.IsGuessed) is { } guess
            ? $"`{guess.Text}` looks like a placeholder or an example; write <{guess.Name}> to prompt for it, or mark the block with '```sh run' to use it literally"
            : null;
    }

    /// <summary>Records whether the script opens or exits a shell on another host, as another user or in a container.</summary>
    public void TrackShellChanges(string script)
    {
        foreach (var line in MarkdownRunbookHeuristics.GetCommandLines(script))
            _remoteShellCommand = line is "exit" or "logout" ? null : MarkdownRunbookHeuristics.OpensShell(line) ? line : _remoteShellCommand;
    }

    private string? FindUnclearTarget(MarkdownCommandBlock code, string precedingText)
    {
        if (_remoteShellCommand is { } shellCommand && !(code.Fields.Any(f => f.Name == "become") && SwitchUserRegex().IsMatch(shellCommand)))
            return $"the target is unclear because an earlier block runs `{shellCommand}`; add `# hosts:` or `# become:` at the top of this block";
        if (ShellLabelRegex().Match(precedingText) is { Success: true } shell && !code.Script.Contains(" -- ", StringComparison.Ordinal))
            return $"the text before this block says \"{shell.Value}\", so later blocks may be meant for that shell; make each later block a standalone "
                + "command and mark this block with '```sh ignore', or mark this block with '```sh run' to run it as written";
        if (TrailingExitRegex.IsMatch(code.Script[(code.Script.LastIndexOf('\n') + 1)..]))
            return "this block exits a shell, so the blocks before it may be meant for another machine; add `# hosts:` to those blocks and mark this block "
                + "```sh ignore";
        if (ContainerLabelRegex.Match($"{precedingText}\n{code.Script.Split('\n')[0]}") is { Success: true } label
            && !ContainerToolRegex().IsMatch(code.Script))
            return $"the text says to run this block \"{label.Value}\"; prefix it with a command such as `kubectl exec`, or mark the block "
                + "```sh run";
        var hosts = code.Transcript.PromptHosts.Concat(HostLabelRegex().Matches(precedingText).Select(m => m.Groups["host"].Value)).ToList();
        _firstHost ??= hosts.FirstOrDefault();
        return hosts.Find(h => h != _firstHost) is { } other
            ? $"the document runs commands on both {_firstHost} and {other}; use one block for each host, with `# hosts:` at the top"
            : null;
    }

    [GeneratedRegex(
        @"\b(never|do not|don't|must not|mustn't|should not|shouldn't|avoid)( ever)? (run|running|use|using|do|doing|execute|type|try|apply|copy)\b|\b(bad|wrong) (command|example|way)\b",
        RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex ProhibitionRegex();

    private static BoundedRegex ContainerLabelRegex => field ??= new(
        @"\b(in|inside|within) (the|all|each|every|that|this) (\S+ ){0,2}(toolbox|container|pod|VM)s?(?=[.:]?$)",
        RegexOptions.IgnoreCase | RegexOptions.Multiline | RegexOptions.ExplicitCapture);

    [GeneratedRegex(
        @"\b((exec|rsh|shell) into|(get|open|start) (a|an interactive) shell)\b",
        RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex ShellLabelRegex();

    private static BoundedRegex AlternativeCommentRegex => field ??= new(
        @"^[ \t]*(#+[ \t]*(or|alternatively|otherwise|option \w)\b.{0,40}|or[ \t]*$)",
        RegexOptions.IgnoreCase | RegexOptions.Multiline | RegexOptions.ExplicitCapture);

    private static BoundedRegex TrailingExitRegex => field ??= new(@"^(exit|logout)\s*(#|$)", RegexOptions.ExplicitCapture);

    [GeneratedRegex(@"\b(kubectl|oc|virsh|virtctl|docker|podman|crictl)\b", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex ContainerToolRegex();

    [GeneratedRegex(@"\b[Oo]n `?(?<host>[a-z][a-z.-]{0,60}\d[\w-]{0,60})`?:?$", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex HostLabelRegex();

    [GeneratedRegex(@"^(sudo|su)\b", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex SwitchUserRegex();
}
