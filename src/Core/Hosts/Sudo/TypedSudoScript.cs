using System.Text.RegularExpressions;
using Cavra.Actors.Hosts.Scripts;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Hosts.Sudo;

/// <summary>Builds the shell code that gives a host's stored password to each sudo in a command's own text (<c>typed-sudo.sh</c>).</summary>
public static partial class TypedSudoScript
{
    /// <summary>Follows the login profile, which can replace the <c>PATH</c>.</summary>
    internal const string ExtendPath = "[ -z \"$cavra_pipes\" ] || PATH=$cavra_pipes:$PATH\n";

    private const int BackgroundSeconds = 5;

    public static bool MentionsSudo(StepCommand? command) => command is { Edit: null } && command.Argv.Any(SudoRegex().IsMatch);

    /// <summary>Takes the password from descriptor 5, and closes that.</summary>
    internal static string BuildStart(StepCommand command)
    {
        var seconds = command.Shell && BackgroundRegex().IsMatch(command.Argv[0]) ? BackgroundSeconds : 0;
        return string.Create(CultureInfo.InvariantCulture, $"""
            cavra_wrapper={ShellQuoting.QuoteAlways(HostScriptLibrary.Load("sudo-wrapper"))}
            cavra_askpass={ShellQuoting.QuoteAlways(HostScriptLibrary.Load("sudo-askpass"))}
            {HostScriptLibrary.Load("private-directory", "typed-sudo")}cavra_start_answering {seconds}
            exec 5<&-

            """);
    }

    [GeneratedRegex(@"(?<![\w./-])sudo(?:\s|$)", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex SudoRegex();

    [GeneratedRegex(@"(?<![&<>|])&(?![&>/])|\bsetsid\b", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex BackgroundRegex();
}
