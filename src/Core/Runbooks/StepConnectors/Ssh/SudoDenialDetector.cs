using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.Hosts.Scripts.Ssh;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.StepConnectors.Ssh;

/// <summary>Recognizes the output of a host whose sudo or doas denied a command.</summary>
internal static class SudoDenialDetector
{
    private const string Root = "root";
    private static readonly string[] RootDenialPrefixes =
    [
        "sudo: a password is required", "sudo: sorry, you ", "sudo: no password was provided",
        "doas: Operation not permitted", "doas: Authentication required",
    ];

    /// <summary>
    /// Returns whether the end of the error output proves that the command never ran. Only messages that the command itself could not have
    /// caused are accepted: sudo never asks root for a password, and it names the user that it denied.
    /// </summary>
    public static bool IsConfirmedDenial(PrivilegeEscalation become, string user, ConnectorExitResult end)
    {
        var lastLine = GetLastLine(end.CommandErrorTail);
        if (end.ScriptReport.StartsWith(SudoScriptBuilder.CheckedReportPrefix, StringComparison.Ordinal))
            return (lastLine == GetLastLine(end.ScriptReport) && end.ScriptReport.Trim().Contains('\n', StringComparison.Ordinal))
                || IsEnvironmentDenial(become, end.CommandErrorTail);
        // Fall back to English messages, because doas produces no report and is not localized.
        bool LastLineStartsWith(string text) => lastLine.StartsWith(text, StringComparison.Ordinal);
        return LastLineStartsWith($"Sorry, user {user} ") || LastLineStartsWith($"{user} is not in the sudoers file")
            || LastLineStartsWith($"{user} is not allowed to run sudo")
            || (become.HasPassword && lastLine.Contains("incorrect password attempt", StringComparison.Ordinal))
            || (become.Account == Root && Array.Exists(RootDenialPrefixes, LastLineStartsWith));
    }

    /// <summary>
    /// Returns whether sudo refused to preserve the credential variables. In every locale that message ends with the variable names. The
    /// output must contain nothing else.
    /// </summary>
    private static bool IsEnvironmentDenial(PrivilegeEscalation become, string errorOutput) =>
        errorOutput.Trim().Split('\n').All(line => line.StartsWith("sudo", StringComparison.Ordinal))
        && become.Variables.Contains(errorOutput.Trim().Split(' ', ':', '：')[^1], StringComparer.Ordinal);

    /// <summary>
    /// Returns whether output that was printed before the command started concerns switching users rather than the SSH login.
    /// </summary>
    public static bool IsEscalationError(PrivilegeEscalation become, string output) =>
        (output.Contains(SudoScriptBuilder.ShellMarker, StringComparison.Ordinal)
            && !PhraseFallback.IsInputFileFailure(output))
        || output.Contains(become.Program, StringComparison.Ordinal) || output.Contains("is not allowed to execute", StringComparison.Ordinal);

    /// <summary>Builds the step failure from the host's message and the rule that would allow exactly this command.</summary>
    /// <param name="path">The program's path on the host, or null if it is unknown.</param>
    public static ConnectorFailure CreateDenialFailure(
        PrivilegeEscalation become, ConnectorCall call, string output, string? path, bool isSudoRs = false)
    {
        var host = call.Host!;
        if (output.Contains(SudoScriptBuilder.LoggingMarker, StringComparison.Ordinal))
        {
            return new(StepOutcome.NotRun, StepReason.BecomeRefused, $"{host.Name} would write the step's credentials to sudo's I/O log. "
                + $"Nothing was run. Add 'Defaults:{host.User} !log_input, !log_output' to sudoers, or run the step without 'become'");
        }

        var rules = SudoRuleFormatter.FormatRulesForCommand(become.Method, host.User, become.Account, call.Command, path, become.Variables, isSudoRs);
        var hostMessage = GetLastLine(output.Replace(SudoScriptBuilder.ShellMarker + "\n", "", StringComparison.Ordinal)).TrimEnd('.');
        var file = become.Method == BecomeMethod.Doas ? "doas.conf" : "sudoers (visudo)";
        var advice = rules.Count == 0
            ? $". These arguments cannot be matched exactly in {file}. Put the command in a root-owned script and allow that script"
            : $". To allow exactly this command, add the following to {file} on the host: {string.Join(" and: ", rules)}";
        if (become.UsesShell)
            advice = $". This needs a shell, which is full access as {become.Account}. If the host allows only some commands, run those one by one";
        if (!become.HasPassword && hostMessage.Contains("password", StringComparison.Ordinal))
            advice = $". If sudo needs a password, store it with 'cavra host edit {host.Name} --become-credential ID'{advice}";
        var refusal =
            $"{host.Name} does not allow {host.User} to run commands as {become.Account}{(hostMessage.Length > 0 ? ": " + hostMessage : "")}";
        return new ConnectorFailure(StepOutcome.NotRun, StepReason.BecomeRefused, $"{refusal}. Nothing was changed{advice}");
    }

    private static string GetLastLine(string text) =>
        text.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries).LastOrDefault() ?? "";
}
