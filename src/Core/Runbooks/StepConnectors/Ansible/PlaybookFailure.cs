using System.Text.RegularExpressions;
using Cavra.Actors.Runbooks.StepConnectors.Ssh;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.StepConnectors.Ansible;

/// <summary>
/// Builds one-line explanations of why a playbook failed to run on one host or on all hosts, including the file position if known.
/// </summary>
internal static partial class PlaybookFailure
{
    private const string Error = "ERROR! ";

    /// <summary>Builds the failure for a playbook that did not start on any host, using Ansible's error output.</summary>
    public static ConnectorFailure OfAll(ConnectorEnd end)
    {
        var lines = end.Said.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        // For a YAML syntax error, the details are on the line after the heading.
        var at = Array.FindIndex(lines, l => l.StartsWith("Syntax Error while loading YAML", StringComparison.Ordinal)) + 1;
        var said = at > 0 && at < lines.Length ? lines[at]
            : Array.Find(lines, l => l.StartsWith(Error, StringComparison.Ordinal))?[Error.Length..]
            ?? end.LastWords ?? $"Ansible exited with code {end.ExitCode}";
        var place = Place().Match(end.Said) is { Success: true } found
            ? $"{found.Groups["file"].Value}:{found.Groups["line"].Value}:{found.Groups["column"].Value}: "
            : "";
        var advice = said.Contains("no vault secrets", StringComparison.Ordinal)
            ? $". Add the Ansible Vault password to the step as a credential, and pass --vault-password-file {ConnectorLaunch.Credentials}/ID"
            : "";
        return new(StepOutcome.NotRun, StepReason.ExitCode, place + said.TrimEnd('.') + advice);
    }

    /// <summary>Returns the error that ended Ansible after it had started tasks, or null if it printed none.</summary>
    public static ConnectorFailure? FindFatalError(ConnectorEnd end) =>
        end.Said.Split('\n').Any(line => line.StartsWith(Error, StringComparison.Ordinal)) ? OfAll(end) with { Outcome = StepOutcome.Failed } : null;

    public static ConnectorFailure Unreachable(PlannedHost host, ConnectorEnd end)
    {
        var jump = host.Way.Skip(1).FirstOrDefault(next => next.Name == end.At);
        if (HostKeys.Changed(jump ?? host, end.Said) is { } changed)
            return new(StepOutcome.NotRun, StepReason.HostKeyChanged, changed);
        var reason = jump is null ? end.Said : $"its jump host {jump.Name}: {ServerWords.Of(end.Said)}";
        return new(StepOutcome.NotRun, StepReason.Unreachable, $"{host.Name} cannot be reached: {reason}");
    }

    /// <summary>Builds the failure for a host that no play in the playbook matches.</summary>
    public static ConnectorFailure NotNamed(ConnectorCall call, PlannedHost host)
    {
        var groups = PlaybookInventory.GroupsOf(host).ToList();
        var known = groups.Count == 0 ? "it does not belong to any group" : $"its groups are {string.Join(", ", groups)}";
        var plays = string.Join(" and ", PlaybookCall.Read(call.Command.Argv, out _)?.Playbooks ?? []);
        return new(StepOutcome.NotRun, StepReason.ExitCode, $"no play in {plays} matches {host.Name}: {known}");
    }

    [GeneratedRegex("The error appears to be in '(/tmp/[^/']+/folder/)?(?<file>[^'\n]+)': line (?<line>[0-9]+), column (?<column>[0-9]+)",
        RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1000)]
    private static partial Regex Place();
}
