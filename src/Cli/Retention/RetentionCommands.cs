using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Retention;

/// <summary>
/// Implements <c>cavra retention</c>, which shows how old run data is removed and manages legal holds (see docs/guides/evidence.md).
/// </summary>
internal static class RetentionCommands
{
    private const string ApiPath = "/api/v1/retention";

    internal static Command Create(CliContext context) => new("retention", "Manage data retention and legal holds")
    {
        CreateStatusCommand(context),
        CreatePlanCommand(context),
        CreateListHoldsCommand(context),
        CreatePlaceHoldCommand(context),
        CreateLiftHoldCommand(context),
    };

    private static Command CreateStatusCommand(CliContext context) =>
        new Command(
            "status",
            "Show the data retention rules and the cleanup status of expired data").WithApiHandler(context, "auditor", async call =>
        {
            var status = await call.Api.GetAsync(ApiPath, call.CancellationToken);
            if (call.Printer.TryPrintJson(status)) return ExitCodes.Ok;
            var sweep = status.GetByPath("last_sweep");
            var hasSwept = sweep.ValueKind == JsonValueKind.Object;
            call.Printer.PrintFields(
                ("retention", status.IsTrue("enabled") ? "on" : "off: data is kept indefinitely"),
                ("holds", status.GetText("holds")),
                (
                    "last cleanup",
                    !hasSwept ? "none yet"
                    : sweep.GetText("ended_at").Length > 0 ? $"finished {sweep.GetLocalTimeText("ended_at")}"
                    : $"running since {sweep.GetLocalTimeText("began_at")}"
                ),
                ("archived", hasSwept ? sweep.GetText("archived") : ""),
                ("output removed", hasSwept ? sweep.GetText("output_removed") : ""),
                ("events removed", hasSwept ? sweep.GetText("events_removed") : ""),
                ("problem", hasSwept ? sweep.GetText("problem") : ""));
            call.Printer.PrintTable(
                status.GetItems("rules"), "", new JsonTableColumn("ENVIRONMENT", "environment"),
                new JsonTableColumn("OUTPUT", r => FormatRetentionPeriod(r, "output_days")),
                new JsonTableColumn("EVENTS", r => FormatRetentionPeriod(r, "events_days")));
            return hasSwept && sweep.GetText("problem").Length > 0 ? ExitCodes.Failed : ExitCodes.Ok;
        });

    private static Command CreatePlanCommand(CliContext context) =>
        new Command("plan", "Preview which expired data the retention rules would delete in the next cleanup").WithApiHandler(context, "auditor", async call =>
        {
            var plan = await call.Api.GetAsync(ApiPath + "/plan", call.CancellationToken);
            if (call.Printer.TryPrintJson(plan)) return ExitCodes.Ok;
            call.Printer.PrintTable(
                plan.GetItems("items"), "retention is off: nothing would be removed", new JsonTableColumn("ENVIRONMENT", "environment"),
                new JsonTableColumn("ARCHIVE", "archive"), new JsonTableColumn("REMOVE OUTPUT", "remove_output"),
                new JsonTableColumn("REMOVE EVENTS", "remove_events"));
            foreach (var run in plan.GetItems("items").SelectMany(e => e.GetItems("oldest")))
                call.Printer.PrintLine($"run {run.GetText("session_id")} for {run.GetText("ticket_id")}, ended {run.GetLocalTimeText("ended_at")}");
            return ExitCodes.Ok;
        });

    private static Command CreateListHoldsCommand(CliContext context) =>
        new Command(
            "holds",
            "List legal holds, which protect runs from being deleted by the retention rules").WithApiHandler(context, "auditor", async call =>
        {
            var holds = await PagedListReader.ReadAllPagesAsync(call, ApiPath + "/holds?limit=200");
            return call.Printer.PrintPage(
                holds,
                "no legal holds",
                new JsonTableColumn("HELD", h => $"{h.GetText("kind")} {h.GetText("subject")}"),
                new JsonTableColumn("BY", "held_by"),
                new JsonTableColumn("SINCE", h => h.GetLocalTimeText("held_at")),
                new JsonTableColumn("REASON", "reason")
            );
        });

    private static Command CreatePlaceHoldCommand(CliContext context)
    {
        var (run, ticket) = CreateHoldTargetOptions();
        var reason = new Option<string>("--reason", "-r") { Description = "Reason, recorded in the audit log", Required = true, HelpName = "TEXT" };
        return new Command(
            "hold",
            "Place a legal hold on a run or on all runs for a ticket\n"
                + "The retention rules do not delete a run while it is on hold. Specify either --run or --ticket.") { run, ticket, reason }
            .WithApiHandler(context, "admin", async call =>
            {
                RequireExactlyOneTarget(call.GetValue(run), call.GetValue(ticket));
                var hold = await call.Api.PostAsync(ApiPath + "/holds", json =>
                {
                    if (call.GetValue(run) is { } id) json.WriteNumber("run", id);
                    if (call.GetValue(ticket) is { } name) json.WriteString("ticket", name);
                    json.WriteString("reason", call.GetValue(reason));
                }, null, call.CancellationToken);
                return call.Printer.PrintResponse(hold, $"{hold.GetText("kind")} {hold.GetText("subject")} is on legal hold");
            });
    }

    private static Command CreateLiftHoldCommand(CliContext context)
    {
        var (run, ticket) = CreateHoldTargetOptions();
        return new Command("lift", "Remove a legal hold from a run or ticket so that the data retention rules apply to it again") { run, ticket }.WithApiHandler(context,
            "admin", async call =>
        {
            RequireExactlyOneTarget(call.GetValue(run), call.GetValue(ticket));
            var id = call.GetValue(run) is { } number
                ? string.Create(CultureInfo.InvariantCulture, $"run:{number}")
                : $"ticket:{call.GetValue(ticket)}";
            var hold = await call.Api.DeleteAsync($"{ApiPath}/holds/{Uri.EscapeDataString(id)}", call.CancellationToken);
            return call.Printer.PrintResponse(hold, $"{hold.GetText("kind")} {hold.GetText("subject")} is no longer on legal hold");
        });
    }

    private static (Runs.RunIdOption Run, Option<string?> Ticket) CreateHoldTargetOptions() => (
        new("--run") { Description = "Run ID", HelpName = "ID" },
        new("--ticket", "-t")
        {
            Description = "Ticket ID. A hold on a ticket covers all runs for that ticket, including "
            + "future runs.",
            HelpName = "TICKET"
        });

    private static void RequireExactlyOneTarget(long? sessionId, string? ticket)
    {
        if (sessionId is null == ticket is null) throw new CliFailureException("specify either --run or --ticket.", ExitCodes.Usage);
    }

    private static string FormatRetentionPeriod(JsonElement rule, string name) => rule.GetText(name) is { Length: > 0 } days ? $"{days} d" : "kept";
}
