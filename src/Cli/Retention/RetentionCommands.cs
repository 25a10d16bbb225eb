using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Retention;

/// <summary>
/// Implements <c>cavra retention</c>, which shows how old run data is removed and manages legal holds (see docs/guides/retention.md).
/// </summary>
internal static class RetentionCommands
{
    private const string Root = "/api/v1/retention";

    internal static Command Create(CliContext context) => new("retention", "Manage data retention and legal holds")
    {
        Status(context),
        Plan(context),
        Holds(context),
        Hold(context),
        Lift(context),
    };

    private static Command Status(CliContext context) =>
        new Command("status", "Show retention rules and cleanup progress").Acting(context, "auditor", async call =>
        {
            var status = await call.Api.GetAsync(Root, call.Stop);
            if (call.Printer.WroteJson(status)) return ExitCodes.Ok;
            var sweep = status.At("last_sweep");
            var hasSwept = sweep.ValueKind == JsonValueKind.Object;
            call.Printer.Facts(
                ("retention", status.IsTrue("enabled") ? "on" : "off: data is kept indefinitely"),
                ("holds", status.Text("holds")),
                (
                    "last cleanup",
                    !hasSwept ? "none yet"
                    : sweep.Text("ended_at").Length > 0 ? $"finished {sweep.Time("ended_at")}"
                    : $"running since {sweep.Time("began_at")}"
                ),
                ("archived", hasSwept ? sweep.Text("archived") : ""),
                ("output removed", hasSwept ? sweep.Text("output_removed") : ""),
                ("events removed", hasSwept ? sweep.Text("events_removed") : ""),
                ("problem", hasSwept ? sweep.Text("problem") : ""));
            call.Printer.Table(
                status.Items("rules"), "", new Column("ENVIRONMENT", "environment"), new Column("OUTPUT", r => Days(r, "output_days")),
                new Column("EVENTS", r => Days(r, "events_days")));
            return hasSwept && sweep.Text("problem").Length > 0 ? ExitCodes.Failed : ExitCodes.Ok;
        });

    private static Command Plan(CliContext context) =>
        new Command("plan", "Preview what the next cleanup would remove").Acting(context, "auditor", async call =>
        {
            var plan = await call.Api.GetAsync(Root + "/plan", call.Stop);
            if (call.Printer.WroteJson(plan)) return ExitCodes.Ok;
            call.Printer.Table(
                plan.Items("items"), "retention is off: nothing would be removed", new Column("ENVIRONMENT", "environment"),
                new Column("ARCHIVE", "archive"), new Column("REMOVE OUTPUT", "remove_output"), new Column("REMOVE EVENTS", "remove_events"));
            foreach (var run in plan.Items("items").SelectMany(e => e.Items("oldest")))
                call.Printer.Line($"run {run.Text("session_id")} for {run.Text("ticket_id")}, ended {run.Time("ended_at")}");
            return ExitCodes.Ok;
        });

    private static Command Holds(CliContext context) =>
        new Command("holds", "List legal holds").Acting(context, "auditor", async call =>
        {
            var holds = await WholeList.Read(call, Root + "/holds?limit=200");
            return call.Printer.Page(
                holds,
                "no legal holds",
                new Column("HELD", h => $"{h.Text("kind")} {h.Text("subject")}"),
                new Column("BY", "held_by"),
                new Column("SINCE", h => h.Time("held_at")),
                new Column("REASON", "reason")
            );
        });

    private static Command Hold(CliContext context)
    {
        var (run, ticket) = Subject();
        var reason = new Option<string>("--reason", "-r") { Description = "Reason, recorded in the audit log", Required = true, HelpName = "TEXT" };
        return new Command("hold", "Place a legal hold on a run or on all runs for a ticket") { run, ticket, reason }
            .Acting(context, "admin", async call =>
            {
                OneOf(call.Value(run), call.Value(ticket));
                var hold = await call.Api.PostAsync(Root + "/holds", json =>
                {
                    if (call.Value(run) is { } id) json.WriteNumber("run", id);
                    if (call.Value(ticket) is { } name) json.WriteString("ticket", name);
                    json.WriteString("reason", call.Value(reason));
                }, null, call.Stop);
                return call.Printer.Answer(hold, $"{hold.Text("kind")} {hold.Text("subject")} is on legal hold");
            });
    }

    private static Command Lift(CliContext context)
    {
        var (run, ticket) = Subject();
        return new Command("lift", "Lift a legal hold so that retention rules apply again") { run, ticket }.Acting(context, "admin", async call =>
        {
            OneOf(call.Value(run), call.Value(ticket));
            var id = call.Value(run) is { } number ? string.Create(CultureInfo.InvariantCulture, $"run:{number}") : $"ticket:{call.Value(ticket)}";
            var hold = await call.Api.DeleteAsync($"{Root}/holds/{Uri.EscapeDataString(id)}", call.Stop);
            return call.Printer.Answer(hold, $"{hold.Text("kind")} {hold.Text("subject")} is no longer on legal hold");
        });
    }

    private static (Option<int?> Run, Option<string?> Ticket) Subject() => (
        new("--run") { Description = "Run ID", HelpName = "ID" },
        new("--ticket", "-t") { Description = "Ticket ID; covers all its runs, including future ones", HelpName = "TICKET" });

    private static void OneOf(int? run, string? ticket)
    {
        if (run is null == ticket is null) throw new CliFailureException("specify either --run or --ticket.", ExitCodes.Usage);
    }

    private static string Days(JsonElement rule, string name) => rule.Text(name) is { Length: > 0 } days ? $"{days} d" : "kept";
}
