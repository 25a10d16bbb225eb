namespace Cavra.Actors.Runbooks.StepConnectors.Ssh;

/// <summary>Builds the shell code that calls the functions in <c>sudo.sh</c>.</summary>
internal static class SudoScript
{
    /// <summary>Printed just before sudo is asked to start a shell. If no script output follows this line, sudo denied the request.</summary>
    public const string ShellMark = "cavra-become";

    /// <summary>The prefix of the report that follows the end marker when the host has checked whether sudo denied the command.</summary>
    public const string Checked = "checked";

    /// <summary>The report prefix from a host that uses sudo-rs.</summary>
    public const string CheckedSudoRs = "checked sudo-rs";

    /// <summary>Shell code that prints the report. It runs after the end marker, so the report is not part of the command's output.</summary>
    public const string PrintReport = "printf '%s\\n' \"$cavra_report\" >&2\n";

    // These two commands pass through the login shell, which can be any shell, so keep each to one line without embedded single quotes or
    // exclamation marks. Both read the password from the first line of input. The first forwards it through a pipe. The second runs the
    // input up to a line with a dot and leaves the rest for the sudo shell.
    private const string PassPassword = """
        /bin/sh -c 'IFS= read -r cavra_password; exec 4<&0; printf "%s\n" "$cavra_password" | /bin/sh 5<&0 <&4 4<&-'
        """;

    private const string RunPrelude = """
        /bin/sh -c 'IFS= read -r cavra_password; eval "$(while IFS= read -r l && [ "$l" = "${l#.}" ]; do printf "%s\n" "$l"; done)"'
        """;

    private static readonly string Functions = ReadFunctions();

    /// <summary>Returns the command that is started on the host to read the input.</summary>
    public static string GetShell(Become become) => (become.UsesShell, become.HasPassword) switch
    {
        (false, false) => "/bin/sh",
        (false, true) => PassPassword,
        (true, false) => $"/bin/sh -c 'echo {ShellMark} >&2; exec {become.Start} /bin/sh'",
        (true, true) => RunPrelude,
    };

    /// <summary>Returns the lines that precede a script when the login user must first give sudo a password.</summary>
    public static string CreatePrelude(Become become) => become is { UsesShell: true, HasPassword: true }
        ? $"{Define(become, "")}echo {ShellMark} >&2\ncavra_prepare /bin/sh || exit 1\ncavra_run_shell\n.\n"
        : "";

    /// <summary>Returns shell code that runs an argument list with sudo and sets <c>cavra_status</c>.</summary>
    /// <param name="change">Shell code that changes to the working directory.</param>
    /// <param name="words">The quoted program and arguments.</param>
    public static string CreateRun(Become become, string change, string words) =>
        (become.HasPassword ? "IFS= read -r cavra_password <&5; exec 5<&-\n" : "") + Define(become, change)
        + $"if cavra_prepare {words}; then\ncavra_start {words}\n{BecomeScript.Wait}"
        + $"elif [ $cavra_status = 1 ] && cavra_is_refused {words} </dev/null >/dev/null 2>&1; then\ncavra_status={BecomeScript.Refused}\nfi\n"
        + $"else\ncavra_status={BecomeScript.Refused}\nfi\n";

    private static string Define(Become become, string change) =>
        $"cavra_account={RemoteScript.Quoted(become.Account)} cavra_keep={RemoteScript.Quoted(become.Kept.Trim())}\n"
        + $"cavra_enter() {{\n{change}:\n}}\n{Functions}";

    private static string ReadFunctions()
    {
        using var reader = new StreamReader(typeof(SudoScript).Assembly.GetManifestResourceStream("ssh/sudo.sh")!);
        var lines = reader.ReadToEnd().ReplaceLineEndings("\n").Split('\n').Select(line => line.TrimStart());
        return string.Concat(lines.Where(line => line is not ("" or ['#', ..])).Select(line => line + "\n"));
    }
}
