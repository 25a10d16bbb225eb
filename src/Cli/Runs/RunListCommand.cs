using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Wire;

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
            (new("--since") { Description = $"Show only runs created after this time: {TimeArgumentParser.AcceptedFormats}", HelpName = "TIME" }, "since"),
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
                .Select(f => $"&{f.Field}={Uri.EscapeDataString(ToApiValue(context, f.Field, call.GetValue(f.Option)!))}"));
            var path = $"/api/v1/executions?limit={call.GetValue(limit)}{query}";
            // The table does not show steps. Earlier servers have no brief form, so omit the steps explicitly.
            var page = await (call.Printer.IsJson
                ? call.Api.GetAsync(path, call.CancellationToken)
                : BriefResponseReader.GetAsync(call, path + "&steps=false"));
            if (call.Printer.TryPrintJson(page)) return ExitCodes.Ok;
            PrintRuns(call.Printer, page, await FindRunsAwaitingAnswerAsync(call, page));
            if (page.GetText("next_cursor") is { Length: > 0 } next) call.Printer.PrintStatus($"more: --cursor {next}");
            return ExitCodes.Ok;
        });
    }

    /// <summary>Fetches each run that paused without a failure, because list items do not show whether a question is open.</summary>
    private static async Task<HashSet<long?>> FindRunsAwaitingAnswerAsync(ApiCommandContext call, JsonElement page)
    {
        HashSet<long?> ids = [];
        foreach (var run in page.GetItems("items").Where(r => r.GetText("state") == "paused" && r.GetText("reason").Length == 0))
        {
            var id = run.GetInt64OrNull("session_id") ?? 0;
            try
            {
                var session = await BriefResponseReader.GetRunAsync(call, id);
                if (RunAnswerCommand.FindStepAwaitingAnswer(session) is not null) ids.Add(id);
            }
            catch (CliFailureException e) when (e.Code is not null)
            {
                // A service account can list runs that it cannot open. Show such a run as paused.
            }
        }
        return ids;
    }

    private static void PrintRuns(CliOutputPrinter printer, JsonElement page, HashSet<long?> awaitingAnswer)
    {
        var runs = page.GetItems("items");
        JsonTableColumn[] first = [new("ID", "session_id"), new("TICKET", "ticket_id"), new("RUNBOOK", "runbook_id")];
        var state = new JsonTableColumn("STATE", run => awaitingAnswer.Contains(run.GetInt64OrNull("session_id"))
            ? StateNameFormatter.NeedsAnswer
            : StateNameFormatter.FormatRunState(run));
        var reason = new JsonTableColumn("REASON", run => run.GetText("reason") is { Length: > 0 } text ? text : run.GetCommandSummary("detail"));
        var created = new JsonTableColumn("CREATED", run => run.GetLocalTimeText("created_at"));
        // Scripts depend on the columns of redirected output. A terminal shows the most useful ones first.
        printer.PrintTable(runs, "no runs", printer.MaxWidth is null
            ? [.. first, new("PROFILE", "environment_profile"), state, reason, new("STEP", "current_step"), new("WORKER", "worker_id"),
                new("BY", "requested_by"), created]
            : [.. first, new("ENV", "environment") { IsOptional = true }, state, created, new("BY", "requested_by") { IsOptional = true },
                new("REASON", run => run.GetText("reason").Length > 0 ? run.GetText("reason").Replace('_', ' ') : reason.GetCellText(run))
                {
                    IsOptional = true,
                    IsFreeText = true,
                }]);
    }

    /// <summary>Converts an age or date to a timestamp, and a state's display name to its API name.</summary>
    private static string ToApiValue(CliContext context, string field, string value) => field switch
    {
        "since" when !TimeArgumentParser.TryParse(value, context.Time.GetUtcNow(), out _) =>
            throw new CliFailureException($"'{value}' is not a valid time for --since. Use {TimeArgumentParser.AcceptedFormats}.", ExitCodes.Usage),
        "since" when !value.EndsWith('Z') && TimeArgumentParser.TryParse(value, context.Time.GetUtcNow(), out var time) =>
            WireTimeFormatter.FormatTimestamp(time),
        "state" => value switch { "running" => "executing", "rolling back" => "rollback", _ => value.Replace(' ', '_') },
        _ => value,
    };
}
