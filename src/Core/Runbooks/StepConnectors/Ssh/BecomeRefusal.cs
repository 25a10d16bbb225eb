using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.StepConnectors.Ssh;

/// <summary>Recognizes the output of a host whose sudo or doas denied a command.</summary>
internal static class BecomeRefusal
{
    private const string Root = "root";
    private static readonly string[] OfRoot =
    [
        "sudo: a password is required", "sudo: sorry, you ", "sudo: no password was provided",
        "doas: Operation not permitted", "doas: Authentication required",
    ];

    /// <summary>
    /// Returns whether the end of the error output proves that the command never ran. Only messages that the command itself could not have
    /// caused are accepted: sudo never asks root for a password, and it names the user that it denied.
    /// </summary>
    public static bool IsProven(Become become, string user, ConnectorEnd end)
    {
        var last = LastLine(end.Printed);
        if (end.Report.StartsWith(SudoScript.Checked, StringComparison.Ordinal))
            return (last == LastLine(end.Report) && end.Report.Trim().Contains('\n', StringComparison.Ordinal))
                || RejectsVariables(become, end.Printed);
        // Fall back to English messages: doas is not localized, and the format level 6 script produces no report.
        bool Begins(string text) => last.StartsWith(text, StringComparison.Ordinal);
        return Begins($"Sorry, user {user} ") || Begins($"{user} is not in the sudoers file") || Begins($"{user} is not allowed to run sudo")
            || (become.HasPassword && last.Contains("incorrect password attempt", StringComparison.Ordinal))
            || (become.Account == Root && Array.Exists(OfRoot, Begins));
    }

    /// <summary>
    /// Returns whether sudo refused to preserve the credential variables. In every locale that message ends with the variable names. The
    /// output must contain nothing else.
    /// </summary>
    private static bool RejectsVariables(Become become, string printed) =>
        printed.Trim().Split('\n').All(line => line.StartsWith("sudo", StringComparison.Ordinal))
        && become.Variables.Contains(printed.Trim().Split(' ', ':', '：')[^1], StringComparer.Ordinal);

    /// <summary>
    /// Returns whether output that was printed before the command started concerns switching users rather than the SSH login.
    /// </summary>
    public static bool IsMeant(Become become, string said) =>
        (said.Contains(SudoScript.ShellMark, StringComparison.Ordinal) && !said.Contains("input files cannot be written", StringComparison.Ordinal))
        || said.Contains(become.Program, StringComparison.Ordinal) || said.Contains("is not allowed to execute", StringComparison.Ordinal);

    /// <summary>Builds the step failure from the host's message and the rule that would allow exactly this command.</summary>
    /// <param name="path">The program's path on the host, or null if it is unknown.</param>
    public static ConnectorFailure Failure(Become become, ConnectorCall call, string said, string? path, bool isSudoRs = false)
    {
        var host = call.Host!;
        var lines = AllowingLine.All(become.Method, host.User, become.Account, call.Command, path, become.Variables, isSudoRs);
        var words = LastLine(said.Replace(SudoScript.ShellMark + "\n", "", StringComparison.Ordinal)).TrimEnd('.');
        var file = become.Method == BecomeMethod.Doas ? "doas.conf" : "sudoers (visudo)";
        var advice = lines.Count == 0
            ? $". No {file} rule can allow exactly these arguments. Put the command in a root-owned script and allow that script"
            : $". To allow exactly this command, add the following to {file} on the host: {string.Join(" and: ", lines)}";
        var refusal = $"{host.Name} does not allow {host.User} to run commands as {become.Account}{(words.Length > 0 ? ": " + words : "")}";
        return new ConnectorFailure(StepOutcome.NotRun, StepReason.BecomeRefused, $"{refusal}. Nothing was changed{advice}");
    }

    private static string LastLine(string text) =>
        text.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries).LastOrDefault() ?? "";
}
