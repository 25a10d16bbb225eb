namespace Cavra.Actors.Hosts.Scripts.Ssh;

/// <summary>Builds the shell code that calls the functions in <c>sudo.sh</c>.</summary>
internal static class SudoScriptBuilder
{
    /// <summary>Printed just before sudo is asked to start a shell. If no script output follows this line, sudo denied the request.</summary>
    public const string ShellMarker = "cavra-become";

    /// <summary>Printed instead of starting a command whose credentials sudo would log.</summary>
    public const string LoggingMarker = "cavra-sudo-logs-credentials";

    /// <summary>The prefix of the report that follows the end marker when the host has checked whether sudo denied the command.</summary>
    public const string CheckedReportPrefix = "checked";

    /// <summary>The report prefix from a host that uses sudo-rs.</summary>
    public const string SudoRsReportPrefix = "checked sudo-rs";

    /// <summary>Shell code that prints the report. It runs after the end marker, so the report is not part of the command's output.</summary>
    public const string PrintReportScript = "printf '%s\\n' \"$cavra_report\" >&2\n";

    // These two commands pass through the login shell, which can be any shell, so keep each to one line without embedded single quotes or
    // exclamation marks. Both read the password from the first line of input. The first forwards it through a pipe. The second runs the
    // input up to a line with a dot and leaves the rest for the sudo shell.
    public const string PassPasswordCommand = """
        /bin/sh -c 'IFS= read -r cavra_password; exec 4<&0; printf "%s\n" "$cavra_password" | /bin/sh 5<&0 <&4 4<&-'
        """;

    private const string RunPreludeCommand = """
        /bin/sh -c 'IFS= read -r cavra_password; eval "$(while IFS= read -r l && [ "$l" = "${l#.}" ]; do printf "%s\n" "$l"; done)"'
        """;

    /// <summary>Returns the command that is started on the host to read the input.</summary>
    public static string GetShellCommand(PrivilegeEscalation become) => (become.UsesShell, become.HasPassword) switch
    {
        (false, false) => "/bin/sh",
        (false, true) => PassPasswordCommand,
        (true, false) when become.HasSecrets => RunPreludeCommand.Replace("IFS= read -r cavra_password; ", "", StringComparison.Ordinal),
        (true, false) => $"/bin/sh -c 'echo {ShellMarker} >&2; exec {become.CommandPrefix} /bin/sh'",
        (true, true) => RunPreludeCommand,
    };

    /// <summary>Returns the lines that precede a script when the login user must first give sudo a password, or ask what it logs.</summary>
    public static string CreatePrelude(PrivilegeEscalation become) => become.UsesShell && (become.HasPassword || become.HasSecrets)
        ? $"{BuildDefinitions(become, "")}echo {ShellMarker} >&2\ncavra_prepare /bin/sh || exit 1\ncavra_run_shell\n.\n"
        : "";

    /// <summary>Returns shell code that runs an argument list with sudo and sets <c>cavra_status</c>.</summary>
    /// <param name="changeDirectory">Shell code that changes to the working directory.</param>
    /// <param name="commandLine">The quoted program and arguments.</param>
    public static string BuildRunCommand(PrivilegeEscalation become, string changeDirectory, string commandLine) =>
        (become.HasPassword ? "IFS= read -r cavra_password <&5; exec 5<&-\n" : "") + BuildDefinitions(become, changeDirectory)
        + $"if cavra_prepare {commandLine}; then\ncavra_start {commandLine}\n{EscalationScriptBuilder.BuildWait(become)}"
        + $"elif [ $cavra_status = 1 ] && cavra_is_refused {commandLine} </dev/null >/dev/null 2>&1; then\ncavra_status={EscalationScriptBuilder.StatusDenied}\nfi\n"
        + $"else\ncavra_status={EscalationScriptBuilder.StatusDenied}\nfi\n";

    private static string BuildDefinitions(PrivilegeEscalation become, string changeDirectory) =>
        $"cavra_account={RemoteScriptBuilder.QuoteForShell(become.Account)} cavra_keep={RemoteScriptBuilder.QuoteForShell(become.PreserveEnvOption.Trim())}\n"
        + $"cavra_enter() {{\n{changeDirectory}:\n}}\n{HostScriptLibrary.Load("private-directory", "sudo")}{FormatLogOptions(become)}";

    /// <summary>A shell gets its secrets as input. An argument list gets them in its environment, which every I/O log records.</summary>
    private static string FormatLogOptions(PrivilegeEscalation become) => become switch
    {
        { HasSecrets: false } => "",
        { UsesShell: true } => "cavra_log_options='input|stdin'\n",
        _ => "cavra_log_options='input|output|stdin|stdout|stderr|ttyin|ttyout'\n",
    };
}
