using System.Text.RegularExpressions;
using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.Runbooks.StepConnectors.Ssh;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.StepConnectors.Ansible;

/// <summary>
/// Builds one-line explanations of why a playbook failed to run on one host or on all hosts, including the file position if known.
/// </summary>
internal static partial class PlaybookFailureAnalyzer
{
    /// <summary>The start of the warning in which cavra_requirements.py lists missing roles and collections.</summary>
    private const string MissingRequirementsPrefix = "[WARNING]: Not installed: ";

    /// <summary>Builds the failure for a playbook that did not start on any host, using Ansible's error output.</summary>
    public static ConnectorFailure CreateStartupFailure(ConnectorExitResult end)
    {
        var lines = end.ConnectorOutput.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        // For a YAML syntax error or a missing file, the details are on the line after the heading.
        var detailIndex = Array.FindIndex(lines, l => l.StartsWith("Syntax Error while loading YAML", StringComparison.Ordinal)
            || l == "ERROR! Unable to retrieve file contents") + 1;
        var message = detailIndex > 0 && detailIndex < lines.Length ? lines[detailIndex]
            : FindErrorMessage(end.ConnectorOutput)
            ?? end.LastOutputLine ?? $"Ansible exited with code {end.ExitCode}";
        // Warnings before the error can have positions of their own.
        var location = ErrorLocationRegex.Match(end.ConnectorOutput, ErrorLineRegex().Match(end.ConnectorOutput).Index) is { Success: true } match
            ? $"{match.Groups["file"].Value}:{match.Groups["line"].Value}:{match.Groups["column"].Value}: "
            : "";
        return new(StepOutcome.NotRun, StepReason.ExitCode, location + AddAdvice(message.TrimEnd('.'), lines));
    }

    private static string? FindErrorMessage(string output) =>
        ErrorLineRegex().Match(output) is { Success: true } match ? match.Groups["message"].Value.Trim() : null;

    private static string AddAdvice(string message, string[] lines)
    {
        if (message.Contains("no vault secrets", StringComparison.Ordinal))
            return $"{message}. Add the Ansible Vault password to the step as a credential, and pass --vault-password-file "
                + $"{ConnectorLaunch.CredentialsDirectory}/ID";
        var requirements = Array.Find(lines, line => line.StartsWith(MissingRequirementsPrefix, StringComparison.Ordinal));
        // Drop the search path and the generic hint, so that the list fits into a host's result.
        return requirements is not null && MissingContentRegex.Match(message) is { Success: true } missing
            ? $"{missing.Value}. Not installed: {requirements[MissingRequirementsPrefix.Length..].TrimEnd('.')}"
            : message;
    }

    /// <summary>Returns the error that ended Ansible after it had started tasks, or null if it printed none.</summary>
    public static ConnectorFailure? FindFatalError(ConnectorExitResult end) =>
        ErrorLineRegex().IsMatch(end.ConnectorOutput)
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

    // Ansible 2.19 replaced "ERROR!" with "[ERROR]:", and "The error appears to be in" with "Origin:".
    [GeneratedRegex(@"^(ERROR!|\[ERROR\]:) (?<message>.+)", RegexOptions.ExplicitCapture | RegexOptions.Multiline, Timeout.Infinite)]
    private static partial Regex ErrorLineRegex();

    private static BoundedRegex MissingContentRegex => field ??= new(
        "^(couldn't resolve module/action '[^']+'|the role '[^']+' was not found)",
        RegexOptions.ExplicitCapture | RegexOptions.IgnoreCase);

    private static BoundedRegex ErrorLocationRegex => field ??= new(
        "The error appears to be in '(/tmp/[^/']+/folder/)?(?<file>[^'\n]+)': line (?<line>[0-9]+), column (?<column>[0-9]+)"
        + "|Origin: (/tmp/[^/]+/folder/)?(?<file>[^:\n]+):(?<line>[0-9]+):(?<column>[0-9]+)",
        RegexOptions.ExplicitCapture);
}
