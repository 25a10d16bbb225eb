using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Proof;
using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.Hosts.Scripts;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Hosts.Checkouts;

/// <summary>Makes each <c>git pull</c> of a command fail if it leaves unmerged files, so that a restart after it does not run.</summary>
/// <remarks>SSH certificates cover this text, so changing it requires a new <c>FormatLevel</c>.</remarks>
internal static class PullCheckScript
{
    private const string Placeholder = "cavra_check_pull";

    /// <param name="rewrite">The other changes to the command. They number its parts, and so must not see the code of the check.</param>
    public static StepCommand AddChecks(ConnectorCall call, StepCommand command, Func<StepCommand, StepCommand> rewrite)
    {
        if (command.Shell)
            return ReplaceScript(AddChecks(command.Argv[0], script => rewrite(ReplaceScript(script)).Argv[0]));

        // For an argument list, the sudoers rule need not allow a shell.
        var account = call.Become is null ? FindPullAccount([.. command.Argv]) : null;
        command = rewrite(command);
        return account is null ? command : command with { Argv = [.. ListCheckWords(), account, .. command.Argv] };

        StepCommand ReplaceScript(string script) => command with { Argv = command.Argv.SetItem(0, script) };
    }

    public static string AddChecks(string script, Func<string, string> rewrite)
    {
        if (MarkPulls(script) is not { } marked)
            return rewrite(script);
        var check = string.Join(' ', ListCheckWords().Select(ShellQuoting.QuoteAlways));
        return rewrite(marked).Replace(Placeholder, check, StringComparison.Ordinal);
    }

    private static string[] ListCheckWords() => ["/bin/sh", "-c", HostScriptLibrary.Load("pull-check"), "sh"];

    /// <summary>Returns null if the script has no pull, or cannot be read.</summary>
    private static string? MarkPulls(string script)
    {
        if (!script.Contains(" pull", StringComparison.Ordinal) || script.Contains(Placeholder, StringComparison.Ordinal))
            return null;
        var text = AdHocScript.ToAnalyzedText(script);
        var marked = new StringBuilder(text);
        foreach (var command in ListCommands(script).OrderByDescending(command => command.Start))
        {
            List<string?> words = [.. command.Words.Select(word => word.Literal)];
            if (FindPullAccount(words) is { } account && text.AsSpan(command.Start).StartsWith(words[0], StringComparison.Ordinal))
                marked.Insert(command.Start, $"{Placeholder} {ShellQuoting.QuoteAlways(account)} ");
        }

        return marked.Length == text.Length ? null : marked.ToString();
    }

    private static List<UnexpandedCommand> ListCommands(string script)
    {
        try
        {
            var parsed = ReadOnlyCommandVerifier.ParseCommand(new() { Argv = [script], Shell = true }, allowsBracesInHereDocuments: true);
            return [.. parsed.Statements.Select(statement => statement.Command).OfType<UnexpandedCommand>()];
        }
        catch (UnsupportedShellException)
        {
            return [];
        }
    }

    /// <summary>Returns the user of the call's sudo, or a dash without sudo. Returns null if the words are no pull.</summary>
    private static string? FindPullAccount(List<string?> words)
    {
        if (words is not [{ } first, ..] || !words.Contains("pull") || words.Contains("--dry-run"))
            return null;
        var program = Path.GetFileName(first);
        if (!BecomeInvocation.IsSudoOrDoas(program))
            return IsPull(words) ? "-" : null;
        var become = BecomeInvocation.Parse(program, [.. words.Skip(1).Select(word => new ShellWord(word ?? "", Dynamic: word is null))]);
        if (become is null || !IsPull(words[(become.CommandIndex + 1)..]))
            return null;
        return program == "sudo" ? become.Account : "-";
    }

    private static bool IsPull(List<string?> words)
    {
        if (words is not [{ } program, ..] || Path.GetFileName(program) != "git")
            return false;
        var index = 1;
        while (index < words.Count && words[index] is ['-', ..] option)
            index += option is "-C" or "-c" ? 2 : 1;
        return index < words.Count && words[index] == "pull";
    }
}
