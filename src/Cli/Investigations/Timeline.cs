using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Runs;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Runbooks;

namespace Cavra.Actors.Cli.Investigations;

/// <summary>Prints an investigation's commands, their results and its comments in chronological order.</summary>
internal static class Timeline
{
    /// <summary>The number of output lines shown per command. <c>cavra run output</c> shows the full output.</summary>
    private const int MostLines = 5;

    internal static async Task Print(ApiCall call, JsonElement investigation)
    {
        var printer = call.Printer;
        printer.Line($"{investigation.Text("ticket_id")}  {investigation.Text("reason")}  ({investigation.Text("environment_profile")})");
        printer.Line($"since {investigation.Time("opened_at")}, {investigation.Text("people")}"
            + (investigation.Text("page_name") is { Length: > 0 } page ? $", with {page}" : ""));
        var runs = await WholeList.Read(call, $"/api/v1/executions?limit=200&steps=false&parent_id={investigation.Text("investigation_id")}");
        var comments = await WholeList.Read(call, InvestigationApi.Path(investigation, "/comments?limit=200"));
        foreach (var entry in runs.Items("items").Concat(comments.Items("items")).OrderBy(e => e.At("created_at").GetDateTimeOffset()))
        {
            if (entry.Text("comment_id").Length == 0) await Run(call, entry);
            else if (entry.Text("text") is { Length: > 0 } text) printer.Line($"{Clock(entry)}  {entry.Text("author")}: {text.Trim()}");
        }

        if (investigation.Text("closed_at").Length > 0)
            printer.Line($"closed {investigation.Time("closed_at")} by {investigation.Text("closed_by")}: {investigation.Text("outcome")}");
    }

    private static async Task Run(ApiCall call, JsonElement listed)
    {
        // List responses omit hosts and output, so fetch the full session.
        var run = await call.Api.GetAsync(RunCommands.Path(listed.Number("session_id") ?? 0), call.Stop);
        var step = run.Items("steps").FirstOrDefault();
        var hosts = string.Join(", ", step.Items("hosts").Select(h => h.Text("host")));
        var isCommand = run.Text("runbook_id") == AdHocCommand.RunbookId;
        var state = run.Text("state") switch
        {
            "completed" => "ok",
            var other => StateNames.FormatRun(other) + (step.Text("exit_code") is { Length: > 0 } code ? $", exit code {code}" : ""),
        };
        call.Printer.Line($"{Clock(run)}  {(hosts.Length > 0 ? hosts + "  " : "")}{run.Text(isCommand ? "title" : "runbook_id")}  "
            + $"{state}  ({run.Text("requested_by")}, run {run.Text("session_id")})");
        if (!isCommand) return;
        var steps = run.Items("steps").ToList();
        foreach (var each in steps)
        {
            var printed = run.Text($"outputs.{each.Text("step_number")}.stdout_tail").TrimEnd('\n').Split('\n');
            var lines = printed.TakeLast(MostLines).Where(l => l.Length > 0).ToList();
            if (steps.Count > 1 && lines.Count > 0) call.Printer.Line("           $ " + each.Text("name"));
            foreach (var line in lines) call.Printer.Line("           " + line.TrimEnd('\r'));
        }
    }

    private static string Clock(JsonElement entry) => entry.Time("created_at") is { Length: 19 } time ? time[11..] : "--:--:--";
}
