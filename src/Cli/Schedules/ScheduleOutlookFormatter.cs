using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Schedules;

/// <summary>Says where a schedule's runs start, whether they wait for approval, and who is notified when one fails.</summary>
internal static class ScheduleOutlookFormatter
{
    /// <summary>Returns no fields if the server is of an earlier release and sent no outlook.</summary>
    internal static (string Name, string Value)[] FormatFields(JsonElement schedule, string commandName)
    {
        if (schedule.GetByPath("outlook") is not { ValueKind: JsonValueKind.Object } outlook) return [];
        var problem = outlook.GetText("problem");
        var nextCommand = outlook.GetText("next_command");
        return
        [
            ("environment", outlook.GetText("environment")),
            ("warning", problem.Length > 0 ? $"a run cannot start now: {problem}" : ""),
            ("approval", FormatApprovals(outlook, canStart: problem.Length == 0)),
            ("on failure", FormatRecipients(outlook, "failure_channels")),
            ("to fix", nextCommand.Split(' ', 2) is [_, var arguments] ? $"as an admin, run: {commandName} {arguments}" : ""),
        ];
    }

    private static string FormatApprovals(JsonElement outlook, bool canStart)
    {
        var quorums = outlook.GetItems("approvals").Select(ApiJsonExtensions.ToDisplayString).ToList();
        if (quorums.Count == 0) return canStart ? "not needed" : "";
        var count = quorums.Count == 1 ? "approval" : FormattableString.Invariant($"{quorums.Count} approvals");
        return $"each run waits for {count} ({string.Join("; ", quorums.Distinct(StringComparer.Ordinal))}); "
            + FormatRecipients(outlook, "approval_channels");
    }

    private static string FormatRecipients(JsonElement outlook, string field) =>
        string.Join(", ", outlook.GetItems(field).Select(ApiJsonExtensions.ToDisplayString)) is { Length: > 0 } names
            ? $"notifies {names}"
            : "nobody is notified";
}
