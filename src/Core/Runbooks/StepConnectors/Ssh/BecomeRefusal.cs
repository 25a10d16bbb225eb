using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.StepConnectors.Ssh;

/// <summary>What a host says that does not let an account act as another one.</summary>
internal static class BecomeRefusal
{
    private const string Root = "root";
    private static readonly string[] OfRoot =
    [
        "sudo: a password is required", "sudo: sorry, you ", "sudo: no password was provided",
        "doas: Operation not permitted", "doas: Authentication required",
    ];

    /// <summary>
    /// Whether the end of a command's error output proves that it never ran. Only what the command itself could not have met counts: sudo asks root
    /// for no password, and names who is refused.
    /// </summary>
    public static bool IsProven(Become become, string user, ConnectorEnd end)
    {
        var last = LastLine(end.Printed);
        if (end.Report.StartsWith(SudoScript.Checked, StringComparison.Ordinal))
            return (last == LastLine(end.Report) && end.Report.Trim().Contains('\n', StringComparison.Ordinal))
                || RejectsVariables(become, end.Printed);
        // doas has no translations. The script of format level 6 makes no report.
        bool Begins(string text) => last.StartsWith(text, StringComparison.Ordinal);
        return Begins($"Sorry, user {user} ") || Begins($"{user} is not in the sudoers file") || Begins($"{user} is not allowed to run sudo")
            || (become.HasPassword && last.Contains("incorrect password attempt", StringComparison.Ordinal))
            || (become.Account == Root && Array.Exists(OfRoot, Begins));
    }

    /// <summary>In every language, sudo ends this refusal with the names of the variables. Nothing else may have been printed.</summary>
    private static bool RejectsVariables(Become become, string printed) =>
        printed.Trim().Split('\n').All(line => line.StartsWith("sudo", StringComparison.Ordinal))
        && become.Variables.Contains(printed.Trim().Split(' ', ':', '：')[^1], StringComparer.Ordinal);

    /// <summary>Whether a host's words before anything ran are about the change of account, and not about the login.</summary>
    public static bool IsMeant(Become become, string said) =>
        (said.Contains(SudoScript.ShellMark, StringComparison.Ordinal) && !said.Contains("input files cannot be written", StringComparison.Ordinal))
        || said.Contains(become.Program, StringComparison.Ordinal) || said.Contains("is not allowed to execute", StringComparison.Ordinal);

    /// <summary>The failure of the step: what the host said, and the line that would allow exactly this.</summary>
    /// <param name="said">The host's words.</param>
    /// <param name="path">Where the program lies there; null when that is not known.</param>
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
