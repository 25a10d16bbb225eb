using System.Text.RegularExpressions;
using Cavra.Actors.Runbooks.StepConnectors.Ssh;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.StepConnectors.Ansible;

/// <summary>
/// Builds one-line explanations of why a playbook failed to run on one host or on all hosts, including the file position if known.
/// </summary>
internal static partial class PlaybookFailureAnalyzer
{
    private const string ErrorPrefix = "ERROR! ";

    /// <summary>Builds the failure for a playbook that did not start on any host, using Ansible's error output.</summary>
    public static ConnectorFailure CreateStartupFailure(ConnectorExitResult end)
    {
        var lines = end.ConnectorOutput.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        // For a YAML syntax error, the details are on the line after the heading.
        var detailIndex = Array.FindIndex(lines, l => l.StartsWith("Syntax Error while loading YAML", StringComparison.Ordinal)) + 1;
        var message = detailIndex > 0 && detailIndex < lines.Length ? lines[detailIndex]
            : Array.Find(lines, l => l.StartsWith(ErrorPrefix, StringComparison.Ordinal))?[ErrorPrefix.Length..]
            ?? end.LastOutputLine ?? $"Ansible exited with code {end.ExitCode}";
        var location = ErrorLocationRegex().Match(end.ConnectorOutput) is { Success: true } match
            ? $"{match.Groups["file"].Value}:{match.Groups["line"].Value}:{match.Groups["column"].Value}: "
            : "";
        var advice = message.Contains("no vault secrets", StringComparison.Ordinal)
            ? $". Add the Ansible Vault password to the step as a credential, and pass --vault-password-file {ConnectorLaunch.CredentialsDirectory}/ID"
            : "";
        return new(StepOutcome.NotRun, StepReason.ExitCode, location + message.TrimEnd('.') + advice);
    }

    /// <summary>Returns the error that ended Ansible after it had started tasks, or null if it printed none.</summary>
    public static ConnectorFailure? FindFatalError(ConnectorExitResult end) =>
        end.ConnectorOutput.Split('\n').Any(line => line.StartsWith(ErrorPrefix, StringComparison.Ordinal))
            ? CreateStartupFailure(end) with { Outcome = StepOutcome.Failed }
            : null;

    public static ConnectorFailure CreateUnreachableFailure(PlannedHost host, ConnectorExitResult end)
    {
        var jump = host.ConnectionChain.Skip(1).FirstOrDefault(next => next.Name == end.FailedJumpHost);
        if (HostKeyMismatchDetector.DescribeMismatch(jump ?? host, end.ConnectorOutput) is { } changed)
            return new(StepOutcome.NotRun, StepReason.HostKeyChanged, changed);
        var reason = jump is null ? end.ConnectorOutput : $"its jump host {jump.Name}: {SshLoginErrorParser.SummarizeError(end.ConnectorOutput)}";
        return new(StepOutcome.NotRun, StepReason.Unreachable, $"{host.Name} cannot be reached: {reason}");
    }

    /// <summary>Builds the failure for a host that no play in the playbook matches.</summary>
    public static ConnectorFailure CreateNoMatchingPlayFailure(ConnectorCall call, PlannedHost host)
    {
        var groups = AnsibleInventoryWriter.GetHostGroups(host).ToList();
        var groupSummary = groups.Count == 0 ? "it does not belong to any group" : $"its groups are {string.Join(", ", groups)}";
        var plays = string.Join(" and ", PlaybookCommandLine.Parse(call.Command.Argv, out _)?.Playbooks ?? []);
        return new(StepOutcome.NotRun, StepReason.ExitCode, $"no play in {plays} matches {host.Name}: {groupSummary}");
    }

    [GeneratedRegex("The error appears to be in '(/tmp/[^/']+/folder/)?(?<file>[^'\n]+)': line (?<line>[0-9]+), column (?<column>[0-9]+)",
        RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1000)]
    private static partial Regex ErrorLocationRegex();
}
