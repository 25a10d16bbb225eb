using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Runs;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Runbooks;

namespace Cavra.Actors.Cli.Investigations;

/// <summary>Prints an investigation's commands, their results and its comments in chronological order.</summary>
internal static class InvestigationTimelinePrinter
{
    /// <summary>The number of output lines shown per command. <c>cavra run output</c> shows the full output.</summary>
    private const int MaxOutputLines = 5;

    internal static async Task PrintTimelineAsync(ApiCommandContext call, JsonElement investigation)
    {
        var printer = call.Printer;
        printer.PrintLine(
            $"{investigation.GetText("ticket_id")}  {investigation.GetText("reason")}  ({EnvironmentProfileSelector.FormatEnvironment(investigation.GetText("environment_profile"))})");
        printer.PrintLine($"since {investigation.GetLocalTimeText("opened_at")}, {investigation.GetText("people")}"
            + (investigation.GetText("page_name") is { Length: > 0 } page ? $", with {page}" : ""));
        var sessions = await PagedListReader.ReadAllPagesAsync(
            call, $"/api/v1/executions?limit=200&steps=false&parent_id={investigation.GetText("investigation_id")}");
        var comments = await PagedListReader.ReadAllPagesAsync(call, InvestigationResolver.GetApiPath(investigation, "/comments?limit=200"));
        foreach (var entry in sessions.GetItems("items").Concat(comments.GetItems("items"))
            .OrderBy(e => e.GetByPath("created_at").GetDateTimeOffset()))
        {
            if (entry.GetText("comment_id").Length == 0) await PrintSessionEntryAsync(call, entry);
            else if (entry.GetText("text") is { Length: > 0 } text)
                printer.PrintLine($"{FormatTimeOfDay(entry)}  {entry.GetText("author")}: {text.Trim()}");
        }

        if (investigation.GetText("closed_at").Length > 0)
            printer.PrintLine(
                $"closed {investigation.GetLocalTimeText("closed_at")} by {investigation.GetText("closed_by")}: {investigation.GetText("outcome")}");
    }

    private static async Task PrintSessionEntryAsync(ApiCommandContext call, JsonElement summary)
    {
        // List responses omit hosts and output, so fetch the full session.
        var session = await call.Api.GetAsync(RunCommands.GetSessionPath(summary.GetInt64OrNull("session_id") ?? 0), call.CancellationToken);
        var step = session.GetItems("steps").FirstOrDefault();
        var hosts = string.Join(", ", step.GetItems("hosts").Select(h => h.GetText("host")));
        var isCommand = session.GetText("runbook_id") == AdHocCommand.RunbookId;
        var state = session.GetText("state") switch
        {
            "completed" => "ok",
            var other =>
                StateNameFormatter.FormatSessionState(other) + (step.GetText("exit_code") is { Length: > 0 } code ? $", exit code {code}" : ""),
        };
        call.Printer.PrintLine(
            $"{FormatTimeOfDay(session)}  {(hosts.Length > 0 ? hosts + "  " : "")}{session.GetText(isCommand ? "title" : "runbook_id")}  "
            + $"{state}  ({session.GetText("requested_by")}, run {session.GetText("session_id")})");
        if (!isCommand) return;
        var steps = session.GetItems("steps").ToList();
        foreach (var sessionStep in steps)
        {
            var printed = session.GetText($"outputs.{sessionStep.GetText("step_number")}.stdout_tail").TrimEnd('\n').Split('\n');
            var lines = printed.TakeLast(MaxOutputLines).Where(l => l.Length > 0).ToList();
            if (steps.Count > 1 && lines.Count > 0) call.Printer.PrintLine("           $ " + sessionStep.GetText("name"));
            foreach (var line in lines) call.Printer.PrintLine("           " + line.TrimEnd('\r'));
        }
    }

    private static string FormatTimeOfDay(JsonElement entry) => entry.GetLocalTimeText("created_at") is { Length: 19 } time ? time[11..] : "--:--:--";
}
