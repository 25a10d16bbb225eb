using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Runs;

/// <summary>Implements <c>cavra run list</c>, which lists runs, newest first.</summary>
internal static class RunListCommand
{
    private const string StateHelpText =
        "queued, assigning_worker, waiting_for_approval, executing (running), paused, rollback (rolling back), completed, failed or cancelled";

    internal static Command Create(CliContext context)
    {
        var filters = new (Option<string?> Option, string Field)[]
        {
            (new("--state") { Description = "Filter by state: " + StateHelpText, HelpName = "STATE" }, "state"),
            (new("--ticket", "-t") { Description = "Filter by ticket", HelpName = "ID" }, "ticket_id"),
            (new("--environment") { Description = "Filter by environment: dev, staging or prod", HelpName = "ENV" }, "environment"),
            (new("--worker") { Description = "Filter by worker", HelpName = "ID" }, "worker_id"),
            (new("--requested-by") { Description = "Filter by the user or account that started the run", HelpName = "SUBJECT" }, "requested_by"),
            (new("--host") { Description = "Show only runs that acted on this host in the last 30 days", HelpName = "NAME" }, "host"),
            (new("--since") { Description = "Show only runs created after this RFC 3339 timestamp, such as "
                + "2026-11-01T08:00:00Z", HelpName = "TIME" }, "since"),
            (new("--cursor") { Description = "Cursor from the previous page, used to fetch the next page", HelpName = "CURSOR" }, "cursor"),
        };
        var limit = new Option<int>("--limit", "-n")
        {
            Description = "Maximum number of runs to list, from 1 to 200",
            DefaultValueFactory = _ => 50,
            HelpName = "N",
        };
        var command = new Command("list", "List runs, newest first") { limit };
        foreach (var (option, _) in filters) command.Add(option);
        return command.WithApiHandler(context, "viewer", async call =>
        {
            var query = string.Concat(filters
                .Where(f => call.GetValue(f.Option) is not null)
                .Select(f => $"&{f.Field}={Uri.EscapeDataString(call.GetValue(f.Option)!)}"));
            // The table does not show steps, so do not request them.
            var steps = call.Printer.IsJson ? "" : "&steps=false";
            var page = await call.Api.GetAsync($"/api/v1/executions?limit={call.GetValue(limit)}{query}{steps}", call.CancellationToken);
            if (call.Printer.TryPrintJson(page)) return ExitCodes.Ok;
            call.Printer.PrintTable(
                page.GetItems("items"),
                "no runs",
                new JsonTableColumn("ID", "session_id"),
                new JsonTableColumn("TICKET", "ticket_id"),
                new JsonTableColumn("RUNBOOK", "runbook_id"),
                new JsonTableColumn("PROFILE", "environment_profile"),
                new JsonTableColumn("STATE", run => StateNameFormatter.FormatSessionState(run.GetText("state"))),
                new JsonTableColumn("REASON", run => run.GetText("reason") is { Length: > 0 } reason ? reason : run.GetCommandSummary("detail")),
                new JsonTableColumn("STEP", "current_step"),
                new JsonTableColumn("WORKER", "worker_id"),
                new JsonTableColumn("BY", "requested_by"),
                new JsonTableColumn("CREATED", run => run.GetLocalTimeText("created_at")));
            if (page.GetText("next_cursor") is { Length: > 0 } next) call.Printer.PrintStatus($"more: --cursor {next}");
            return ExitCodes.Ok;
        });
    }
}
