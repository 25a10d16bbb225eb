namespace Cavra.Actors.Runbooks.StepConnectors.Ssh;

/// <summary>
/// The part of a host's script that gives exact words to sudo or doas. Such a command cannot be ended like others: the account that logs in may not
/// signal it, and sudo passes no signal on that comes from the command's own session. One from another session it does, and at SIGALRM it ends the
/// command for certain, as at the end of its own time limit.
/// </summary>
internal static class BecomeScript
{
    /// <summary>In place of an exit code: ended because the step was stopped, and nothing of it is left.</summary>
    public const int Stopped = 300;

    /// <summary>In place of an exit code: stopped, and something of it goes on or cannot be seen.</summary>
    public const int GoesOn = 301;

    /// <summary>In place of an exit code: the host did not allow it.</summary>
    public const int Refused = 302;

    /// <summary>Waits for <c>cavra_command</c> and stops it when the input ends. The caller closes the final <c>if</c>.</summary>
    public static readonly string Wait = string.Create(CultureInfo.InvariantCulture, $$"""
        ( trap 'exit 0' TERM; while read -r cavra_line; do :; done; trap '' TERM
        setsid /bin/sh -c 'kill -ALRM "$1"' sh "$cavra_command"; exit 9 ) <&3 >/dev/null 2>&1 &
        cavra_watcher=$!
        wait "$cavra_command"; cavra_status=$?
        kill "$cavra_watcher" 2>/dev/null; wait "$cavra_watcher"
        if [ $? = 9 ]; then
        cavra_status={{GoesOn}}
        ps -A -o pid= -o pgid= -o ruid= 2>/dev/null | awk -v me=$$ '{ group[$1] = $2; user[$1] = $3 }
        END { if (!(1 in group)) exit 1; for (id in group) if (group[id] == group[me] && user[id] != user[me]) exit 1 }' && cavra_status={{Stopped}}

        """);

    /// <summary>Before the begin mark: the path of the command's program, for the line that would allow it.</summary>
    /// <param name="program">Its name, quoted.</param>
    public static string Look(Become become, string program) =>
        $"command -v {become.Program} >/dev/null 2>&1 || {{ echo '{become.Program}: not installed there' >&2; exit 1; }}\n"
        + $"( PATH=$PATH:/usr/local/sbin:/usr/sbin:/sbin; command -v {program} ) >&2\n";

    /// <summary>Runs the words, and sets <c>cavra_status</c>.</summary>
    /// <param name="change">Changes to the command's folder.</param>
    /// <param name="words">Program and arguments, quoted.</param>
    public static string Run(Become become, string change, string words)
    {
        if (become.UsesSudoScript)
            return SudoScript.CreateRun(become, change, words);
        var script = new StringBuilder();
        // In the background, as only so its process id is known.
        script.Append("( ").Append(change).Append("exec ").Append(become.Start).Append(' ').Append(words);
        script.Append("\n) </dev/null 3<&- &\ncavra_command=$!\n");
        script.Append(Wait);
        if (become.Check is { } check)
            script.Append("elif [ $cavra_status = 1 ] && ! ").Append(check).Append(' ').Append(words).Append(" >/dev/null 2>&1; then\ncavra_status=")
                .Append(Refused).Append('\n');
        return script.Append("fi\n").ToString();
    }
}
