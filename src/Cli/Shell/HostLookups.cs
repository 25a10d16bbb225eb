using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Runs.AdHoc;
using Cavra.Actors.Client.Models;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Shell;

/// <summary>The reads that a shell makes for itself. Each is an ordinary recorded run.</summary>
internal sealed class HostLookups(HostShell shell)
{
    private const int MaxCompletions = 200;

    private readonly HashSet<string> _foundPrograms = new(StringComparer.Ordinal);

    /// <summary>Returns null if finding out would cost an approval, or if the hosts differ.</summary>
    /// <param name="user">Null for the login user.</param>
    internal async Task<string?> FindHomeAsync(ApiCommandContext call, string? user)
    {
        var command = user is null ? "pwd" : $"getent passwd {ShellQuoting.Quote(user)} | cut -d: -f6";
        var request = new CommandOfHandRequest { Command = command, Hosts = [shell.Settings.Target] };
        var homes = await new OutputReader(call, shell.Submitter).TryReadUnaskedAsync(MarkAsProbe(request));
        return homes?.Distinct(StringComparer.Ordinal).ToList() is [['/', ..] home] ? home.TrimEnd('\n') : null;
    }

    /// <summary>Returns the quoted paths that a word with variables or wildcards stands for.</summary>
    internal async Task<string> ExpandPathAsync(ApiCommandContext call, string word, ChangeQueue queue)
    {
        // The server resolves the operand of a cd with the variables of the queued lines.
        var preview = await shell.Submitter.PreviewAsync(call, QueuedChange.Combine([.. queue.Items, shell.CreateLine("cd " + word, shell.Current)]));
        if (preview.Steps[^1].Shell.Directory is ['/', ..] path)
            return ShellQuoting.Quote(path);
        if (word.Contains('$', StringComparison.Ordinal) && queue.Items.Any(item => item.Plan.Shell.ChangesState))
            throw new CliFailureException($"{word} may depend on the queued lines. Use :submit first, or write the path.");
        var request = MarkAsProbe(CreateRequest("ls -d -- " + word, shell.Current.Fork(shell.GetKnownDirectory(queue))));
        return string.Join(' ', SplitLines(await new OutputReader(call, shell.Submitter).ReadAsync(request)).Select(ShellQuoting.Quote));
    }

    /// <summary>Lists the paths that start with the text, with a slash after each directory. It never asks for an approval.</summary>
    internal async Task<List<string>> CompleteAsync(ApiCommandContext call, string start, ChangeQueue queue)
    {
        var isInHome = start is ['~', '/', ..];
        var directory = start is ['/', ..] ? "/" : queue.GetDirectory(shell.Current);
        if ((isInHome ? shell.Current.Home : directory) is not { } parent)
            return [];
        var prefix = start is ['/', ..] ? "" : parent.TrimEnd('/') + "/";
        var pattern = ShellQuoting.Quote(prefix + (isInHome ? start[2..] : start)) + "*";
        var request = new CommandOfHandRequest { Command = $"ls -dpL -- {pattern} 2>/dev/null | head -n {MaxCompletions}", Hosts = [shell.Settings.Target] };
        var paths = SplitLines(await TryReadAsync(call, request)).Where(path => path.StartsWith(prefix, StringComparison.Ordinal));
        return [.. paths.Select(path => (isInHome ? "~/" : "") + path[prefix.Length..])];
    }

    /// <summary>Reports the programs of a queued line that no host has, and takes the line out of the queue if it is bound to fail.</summary>
    internal async Task CheckProgramsAsync(ApiCommandContext call, QueuedChange line, ChangeQueue queue)
    {
        var calls = new TypedLine(line.Label).Calls;
        var names = calls.Where(typed => typed.Words[0].IsLiteral).Select(typed => typed.Words[0].Text)
            .Where(IsProgramName).Except(_foundPrograms).ToList();
        if (names.Count == 0 || !MayInstallPrograms(line) || line.Label.Contains("()", StringComparison.Ordinal))
            return;
        if (queue.Items.Any(item => new TypedLine(item.Label).Calls.Any(other => other.Program is "source" or ".")))
            return;
        var tests = names.Select(name => $"type {name} >/dev/null 2>&1 || echo {name}").Prepend("PATH=$PATH:/usr/local/sbin:/usr/sbin:/sbin");
        var isLoginUser = line.Shell!.User is null;
        var searcher = isLoginUser ? line.Shell : new(null, null, isLogin: true);
        var outputs = await TryReadAsync(call, CreateRequest(string.Join("; ", tests), searcher));
        var missing = names.FindAll(name => outputs.Count > 0 && outputs.TrueForAll(output => output.Split('\n').Contains(name)));
        _foundPrograms.UnionWith(names.Except(missing));
        if (missing.Count == 0)
            return;

        var isCertain = isLoginUser && calls is [{ SudoUser: null or "root" }] && !line.Label.Contains("PATH", StringComparison.Ordinal)
            && !queue.Items.SkipLast(1).Any(item => MayInstallPrograms(item) || MentionsAny(item, missing[0], "PATH", "bin"));
        if (isCertain)
        {
            queue.Remove(line);
            throw CliFailureException.WithCode("command_not_found", $"{missing[0]}: command not found on {shell.Settings.Target}.");
        }
        call.Printer.PrintStatus($"{string.Join(", ", missing)}: not found on {shell.Settings.Target} at present. If that is a typo, use :drop");
    }

    private static bool IsProgramName(string word) =>
        word is [not ('-' or '.'), ..] && word.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.');

    private static bool MayInstallPrograms(QueuedChange line) =>
        line.Plan.Effect is { Action: not "read", Reversal: "none" or "unknown" or "command" };

    private static bool MentionsAny(QueuedChange line, params string[] words) =>
        words.Any(word => line.Label.Contains(word, StringComparison.Ordinal));

    private static IEnumerable<string> SplitLines(List<string> outputs) =>
        outputs.SelectMany(output => output.Split('\n', StringSplitOptions.RemoveEmptyEntries)).Distinct(StringComparer.Ordinal);

    private static CommandOfHandRequest MarkAsProbe(CommandOfHandRequest request)
    {
        request.Command += Actors.Runbooks.AdHocCommand.HelperComment;
        return request;
    }

    private CommandOfHandRequest CreateRequest(string command, UserShell user) => QueuedChange.Combine([shell.CreateLine(command, user)]);

    /// <summary>Returns no output if the read would need an approval, or fails.</summary>
    private async Task<List<string>> TryReadAsync(ApiCommandContext call, CommandOfHandRequest request)
    {
        try
        {
            return await new OutputReader(call, shell.Submitter) { IsQuiet = true }.TryReadUnaskedAsync(MarkAsProbe(request)) ?? [];
        }
        catch (CliFailureException)
        {
            return [];
        }
    }
}
