using Cavra.Actors.Cli.Approvals;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Schedules;

/// <summary>Says where a schedule's runs start, whether they wait for approval, and who is notified when one fails.</summary>
internal static class ScheduleOutlookFormatter
{
    /// <summary>Returns no fields if the response has no outlook.</summary>
    internal static (string Name, string Value)[] FormatFields(Schedule schedule, string commandName)
    {
        if (schedule.Outlook is not { Exists: true } outlook) return [];
        var problem = outlook.Problem;
        var nextCommand = outlook.NextCommand;
        return
        [
            ("environment", outlook.Environment),
            ("warning", problem.Length > 0 ? $"a run cannot start now: {problem}" : ""),
            ("approval", FormatApprovals(outlook, canStart: problem.Length == 0)),
            ("unattended", outlook.GrantOffer.GrantId.Length > 0 ? "" : GrantRequestCommand.FormatOffer(outlook.GrantOffer)),
            ("time limit", outlook.TimeLimit),
            ("on failure", FormatRecipients(outlook.FailureChannels)),
            ("to fix", nextCommand.Split(' ', 2) is [_, var arguments] ? $"as an admin, run: {commandName} {arguments}" : ""),
        ];
    }

    private static string FormatApprovals(ScheduleOutlook outlook, bool canStart)
    {
        if (outlook.GrantOffer.GrantId.Length > 0) return GrantRequestCommand.FormatOffer(outlook.GrantOffer);
        var quorums = outlook.Approvals;
        if (quorums.Count == 0) return canStart ? "not needed" : "";
        var count = quorums.Count == 1 ? "approval" : FormattableString.Invariant($"{quorums.Count} approvals");
        return $"each run waits for {count} ({string.Join("; ", quorums.Distinct(StringComparer.Ordinal))}); "
            + FormatRecipients(outlook.ApprovalChannels);
    }

    private static string FormatRecipients(IReadOnlyList<string> channels) => channels.Count > 0 ? $"notifies {channels.ToText()}" : "nobody is notified";
}
