namespace Cavra.Actors.Runbooks.StepConnectors.Ssh;

/// <summary>Builds the shell code that calls the functions in <c>sudo.sh</c>.</summary>
internal static class SudoScript
{
    /// <summary>Printed just before sudo is asked for a shell. If no script begins after this line, sudo has refused.</summary>
    public const string ShellMark = "cavra-become";

    /// <summary>The start of the report that follows the end mark when the host has checked for a refusal.</summary>
    public const string Checked = "checked";

    /// <summary>The report of a host that uses sudo-rs.</summary>
    public const string CheckedSudoRs = "checked sudo-rs";

    /// <summary>Prints the report. It follows the end mark, so it is not part of the command's output.</summary>
    public const string PrintReport = "printf '%s\\n' \"$cavra_report\" >&2\n";

    // These two pass through the login shell, which can be any shell: one line, no inner single quote, no exclamation mark. The password is the
    // first line of the input. The first passes it on through a pipe; the second runs the lines up to a dot and leaves the rest for sudo's shell.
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

    /// <summary>Returns the lines that precede a script when the login account must first give sudo a password.</summary>
    public static string CreatePrelude(Become become) => become is { UsesShell: true, HasPassword: true }
        ? $"{Define(become, "")}echo {ShellMark} >&2\ncavra_prepare /bin/sh || exit 1\ncavra_run_shell\n.\n"
        : "";

    /// <summary>Returns the code that runs an argument list and sets <c>cavra_status</c>.</summary>
    /// <param name="change">Changes to the command's folder.</param>
    /// <param name="words">Program and arguments, quoted.</param>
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
