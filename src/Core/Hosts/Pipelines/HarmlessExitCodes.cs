using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Pipelines;

namespace Cavra.Actors.Hosts.Pipelines;

/// <summary>The exit codes with which a program reports a result, such as no match or a difference, and not a failure.</summary>
internal static class HarmlessExitCodes
{
    private const int XargsCommandFailed = 123;
    private const int TimedOut = 124;

    /// <param name="text">The command as written.</param>
    public static int[] List(PipelineStage stage, string text)
    {
        if (ListCalls(stage) is not [.. var launchers, var call])
            return [];
        var codes = ListOwnCodes(call);
        // The author expects unreadable entries, and wants the others.
        if (call[0] is "du" or "find" or "ls" or "grep" && text.Replace("> ", ">", StringComparison.Ordinal).Contains("2>/dev/null", StringComparison.Ordinal))
            codes = [1, 2];
        if (codes.Length > 0 && launchers.Any(launcher => launcher[0] == "xargs"))
            return [XargsCommandFailed];
        return IsEndless(call) && launchers.Any(launcher => launcher[0] == "timeout") ? [.. codes, TimedOut] : codes;
    }

    public static bool IsSearch(PipelineStage stage) => ListCalls(stage) is [.., var call] && IsGrep(call[0]);

    /// <summary>Returns whether the command is a search whose only result is its exit code.</summary>
    public static bool IsQuietSearch(PipelineStage stage) => ListCalls(stage) is [.., var call] && IsGrep(call[0])
        && call.Any(word => word is "--quiet" or "--silent" || HasShortOption(word, 'q'));

    /// <summary>Returns the command, followed by those that it starts, as <c>sudo</c> does.</summary>
    private static string[][] ListCalls(PipelineStage stage)
    {
        if (stage.IsCompound || stage.Program.Length == 0)
            return [];
        var words = stage.Words.Select(word => word.Dynamic && word.Text.Length == 0 ? "value" : word.Text).ToArray();
        if (words is ["command", "-v" or "-V", ..])
            return [["which"]];
        var calls = CommandAnalyzer.Analyze(new() { Argv = [.. words] }).Commands
            .Select(command => command.Arguments.Select(word => word.Text).Prepend(command.Program).ToArray()).ToArray();
        // The analyzer does not look into containers.
        if (calls is [.., ["docker" or "podman" or "kubectl" or "oc", ..] client] && client.Contains("exec"))
            return Array.FindIndex(client, IsGrep) is > 0 and var search ? [.. calls, client[search..]] : calls;
        return calls;
    }

    private static int[] ListOwnCodes(string[] call) => call switch
    {
        [var program, ..] when IsGrep(program) => [1],
        ["pgrep" or "pidof" or "lsof" or "fuser" or "locate" or "which" or "type" or "ps" or "yes", ..] => [1],
        ["diff" or "cmp" or "sdiff" or "zdiff" or "zcmp" or "colordiff", ..] => [1],
        ["git" or "kubectl" or "oc", ..] when call.Contains("diff") || call.Contains("grep") => [1],
        ["crontab" or "dpkg" or "dpkg-query", ..] when call.Contains("-l") => [1],
        ["rpm", ['-', 'q', ..] or "-V", ..] => [1],
        ["journalctl", ..] when call.Any(word => word is "-g" || word.StartsWith("--grep", StringComparison.Ordinal)) => [1],
        ["getent", ..] => [2],
        ["ls", ..] when call.Any(word => word.AsSpan().ContainsAny('*', '?')) => [1, 2],
        ["terraform" or "tofu", ..] when call.Contains("-detailed-exitcode") => [2],
        ["systemctl" or "service", ..] when call.Contains("status") => [3],
        ["systemctl", ..] when call.Any(word => word is "is-active" or "is-enabled" or "is-failed" or "is-system-running") => [1, 3, 4],
        ["yum" or "dnf", ..] when call.Contains("check-update") => [100],
        _ => [],
    };

    private static bool IsGrep(string program) =>
        program is "grep" or "egrep" or "fgrep" or "zgrep" or "zegrep" or "zfgrep" or "bzgrep" or "xzgrep" or "zstdgrep" or "rg" or "ag" or "ack";

    /// <summary>Returns whether the command writes until it is stopped, so that <c>timeout</c> only cuts it short.</summary>
    private static bool IsEndless(string[] call) => call[0] switch
    {
        "tcpdump" or "strace" or "ping" or "top" or "vmstat" or "iostat" or "yes" => true,
        "tail" or "journalctl" => call.Any(IsFollowOption),
        _ => call.Contains("logs") && call.Any(IsFollowOption),
    };

    private static bool IsFollowOption(string word) => word == "--follow" || HasShortOption(word, 'f') || HasShortOption(word, 'F');

    private static bool HasShortOption(string word, char option) => word is ['-', not '-', ..] && word.Contains(option, StringComparison.Ordinal);
}
