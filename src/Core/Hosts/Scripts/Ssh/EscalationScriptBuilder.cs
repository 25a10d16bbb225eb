using Cavra.Actors.Sessions;

namespace Cavra.Actors.Hosts.Scripts.Ssh;

/// <summary>
/// Builds the part of a remote script that passes exact arguments to sudo or doas. Stopping such a command needs special handling: the
/// login user may not signal it, and sudo ignores signals from the command's own process session. The script therefore sends SIGALRM from a
/// new session, which makes sudo terminate the command as if its own timeout had expired.
/// </summary>
internal static class EscalationScriptBuilder
{
    /// <summary>A status code meaning that the step was stopped and none of its processes remain.</summary>
    public const int StatusStopped = 300;

    /// <summary>A status code meaning that the step was stopped, but some of its processes are still running or cannot be seen.</summary>
    public const int StatusStillRunning = 301;

    /// <summary>A status code meaning that the host denied the command.</summary>
    public const int StatusDenied = 302;

    /// <summary>
    /// Builds shell code that waits for <c>cavra_command</c> and stops it when the input ends. The caller must close the final <c>if</c>.
    /// </summary>
    public static string BuildWait(PrivilegeEscalation become)
    {
        // A watcher that inherits a trap can lose an early SIGTERM, and the script would then wait for it forever.
        var (release, restore) = become.HasPassword ? ("trap - TERM\n", "; trap 'exit 143' TERM") : ("", "");
        return string.Create(CultureInfo.InvariantCulture, $$"""
            {{release}}( trap 'exit 0' TERM; while read -r cavra_line; do :; done; trap '' TERM
            setsid /bin/sh -c 'kill -ALRM "$1"' sh "$cavra_command"; exit 9 ) <&3 >/dev/null 2>&1 &
            cavra_watcher=$!{{restore}}
            wait "$cavra_command"; cavra_status=$?
            kill "$cavra_watcher" 2>/dev/null; wait "$cavra_watcher" 2>/dev/null
            if [ $? = 9 ]; then
            cavra_status={{StatusStillRunning}}
            ps -A -o pid= -o pgid= -o ruid= 2>/dev/null | awk -v me=$$ '{ group[$1] = $2; user[$1] = $3 }
            END { if (!(1 in group)) exit 1; for (id in group) if (group[id] == group[me] && user[id] != user[me]) exit 1 }' && cavra_status={{StatusStopped}}

            """);
    }

    /// <summary>
    /// Builds shell code that checks that sudo or doas is installed and prints the program's path, before the begin marker. The path is
    /// used to suggest a rule if the command is denied.
    /// </summary>
    /// <param name="program">The quoted program name.</param>
    public static string BuildProgramLookup(PrivilegeEscalation become, string program) =>
        $"command -v {become.Program} >/dev/null 2>&1 || {{ echo '{become.Program}: not installed there' >&2; exit 1; }}\n"
        + $"( PATH=$PATH:/usr/local/sbin:/usr/sbin:/sbin; command -v {program} ) >&2\n";

    /// <summary>Builds shell code that runs the command as the target user and sets <c>cavra_status</c>.</summary>
    /// <remarks>If the login user may not enter the directory, a shell of the target user enters it.</remarks>
    /// <param name="changeDirectory">Shell code that changes to <paramref name="directory"/>.</param>
    /// <param name="commandLine">The quoted program and arguments.</param>
    public static string BuildRunCommand(PrivilegeEscalation become, string directory, string changeDirectory, string commandLine)
    {
        if (changeDirectory.Length == 0)
            return BuildCall(become, changeDirectory, commandLine);
        var path = RemoteScriptBuilder.QuoteForShell(directory);
        var selection = $"""
            cavra_is_private=false
            set -- {commandLine}
            case $( ({changeDirectory}) 2>/dev/null || LC_ALL=C ls -d -- {path}/. 2>&1) in *'Permission denied')
              cavra_is_private=true
              set -- /bin/sh -c 'cd "$0" && exec "$@"' {path} "$@"
            esac

            """;
        return selection + BuildCall(become, "$cavra_is_private || " + changeDirectory, "\"$@\"");
    }

    private static string BuildCall(PrivilegeEscalation become, string changeDirectory, string commandLine)
    {
        if (become.Method == BecomeMethod.Sudo)
            return SudoScriptBuilder.BuildRunCommand(become, changeDirectory, commandLine);
        // Run the command in the background, which is the only way to get its process ID.
        return $"( {changeDirectory}exec {become.CommandPrefix} {commandLine}\n) </dev/null 3<&- &\ncavra_command=$!\n{BuildWait(become)}fi\n";
    }
}
