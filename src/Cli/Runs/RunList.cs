using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Runs;

/// <summary>Implements <c>cavra run list</c>, which lists runs, newest first.</summary>
internal static class RunList
{
    private const string States =
        "queued, assigning_worker, waiting_for_approval, executing (running), paused, rollback (rolling back), completed, failed or cancelled";

    internal static Command Create(CliContext context)
    {
        var filters = new (Option<string?> Option, string Field)[]
        {
            (new("--state") { Description = "Filter by state: " + States, HelpName = "STATE" }, "state"),
            (new("--ticket", "-t") { Description = "Filter by ticket", HelpName = "ID" }, "ticket_id"),
            (new("--environment") { Description = "Filter by environment: dev, staging or prod", HelpName = "ENV" }, "environment"),
            (new("--worker") { Description = "Filter by worker", HelpName = "ID" }, "worker_id"),
            (new("--requested-by") { Description = "Filter by the user or account that started the run", HelpName = "SUBJECT" }, "requested_by"),
            (new("--host") { Description = "Show only runs that acted on this host in the last 30 days", HelpName = "NAME" }, "host"),
            (new("--since") { Description = "Show only runs created after this time (RFC 3339)", HelpName = "TIME" }, "since"),
            (new("--cursor") { Description = "Cursor for the next page of results", HelpName = "CURSOR" }, "cursor"),
        };
        var limit = new Option<int>("--limit", "-n")
        {
            Description = "Maximum number of runs to list, from 1 to 200",
            DefaultValueFactory = _ => 50,
            HelpName = "N",
        };
        var command = new Command("list", "List runs, newest first") { limit };
        foreach (var (option, _) in filters) command.Add(option);
        return command.Acting(context, "viewer", async call =>
        {
            var query = string.Concat(filters
                .Where(f => call.Value(f.Option) is not null)
                .Select(f => $"&{f.Field}={Uri.EscapeDataString(call.Value(f.Option)!)}"));
            // The table does not show steps, so do not request them.
            var steps = call.Printer.Json ? "" : "&steps=false";
            var page = await call.Api.GetAsync($"/api/v1/executions?limit={call.Value(limit)}{query}{steps}", call.Stop);
            if (call.Printer.WroteJson(page)) return ExitCodes.Ok;
            call.Printer.Table(
                page.Items("items"),
                "no runs",
                new Column("ID", "session_id"),
                new Column("TICKET", "ticket_id"),
                new Column("RUNBOOK", "runbook_id"),
                new Column("PROFILE", "environment_profile"),
                new Column("STATE", run => StateNames.FormatRun(run.Text("state"))),
                new Column("REASON", run => run.Text("reason") is { Length: > 0 } reason ? reason : run.CommandSummary("detail")),
                new Column("STEP", "current_step"),
                new Column("WORKER", "worker_id"),
                new Column("BY", "requested_by"),
                new Column("CREATED", run => run.Time("created_at")));
            if (page.Text("next_cursor") is { Length: > 0 } next) call.Printer.Remark($"more: --cursor {next}");
            return ExitCodes.Ok;
        });
    }
}
