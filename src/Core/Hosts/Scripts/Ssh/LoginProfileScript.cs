using Cavra.Actors.Hosts.Calls;

namespace Cavra.Actors.Hosts.Scripts.Ssh;

/// <summary>
/// Builds the shell code that imports the environment of a login shell. The profile runs in a separate process without input or output, so
/// its messages, functions, options, traps and directory never reach the step.
/// </summary>
/// <remarks>SSH certificates cover this text, so changing it requires a new <c>FormatLevel</c>.</remarks>
internal static class LoginProfileScript
{
    // Shells that cannot combine -l with -c, such as tcsh and nologin, are replaced with sh. The reader stops at the end marker, because a
    // background process of the profile can keep the pipe open. TMOUT would end the `read` that waits for the step to be stopped.
    private const string Template = """
        case ${SHELL##*/} in bash|zsh|ksh|mksh|dash|ash|fish) cavra_shell=$SHELL ;; *) cavra_shell=/bin/sh ;; esac
        cavra_profile=$({ "$cavra_shell" -l -c "/bin/sh -c 'unset PWD OLDPWD SHLVL IFS TMOUT _; exec >&9; export -p; echo @END@'" \
        9>&1 </dev/null >/dev/null 2>&1 3<&- 5<&- & } |
        while IFS= read -r cavra_line; do printf '%s\n' "$cavra_line"; [ "$cavra_line" != @END@ ] || break; done)
        case $cavra_profile in
        *@END@) eval "${cavra_profile%@END@}"; unset cavra_profile cavra_shell ;;
        *) echo "the login profile exits or replaces the shell ($cavra_shell -l). Fix the profile, or turn off login_profile for the host" >&2
        kill $cavra_watcher 2>/dev/null; @CLEANUP@exit 1 ;;
        esac

        """;

    /// <param name="cleanup">Shell code to run before the script exits because the profile could not be loaded.</param>
    public static string Build(CommandOutputMarkers marks, string cleanup) => Template
        .Replace("@END@", marks.Begin.TrimEnd('\n') + "-profile", StringComparison.Ordinal).Replace("@CLEANUP@", cleanup, StringComparison.Ordinal);
}
