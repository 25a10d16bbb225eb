using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Runs;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.BreakGlass;

/// <summary>Implements <c>cavra break-glass</c>, which manages emergency access.</summary>
internal static class BreakGlassCommands
{
    private const string Path = "/api/v1/break-glass";

    internal static Command Create(CliContext context) =>
        new(
            "break-glass",
            "Manage emergency access for a ticket\nOne admin requests access and a second admin confirms it. While it is active, an admin's approval "
                + "(cavra approve --role admin) replaces a missing quorum. An auditor reviews and closes it."
        )
        {
            Request(context),
            Confirm(context),
            Review(context),
            List(context),
        };

    private static Command Request(CliContext context)
    {
        var ticket = new Option<string>("--ticket", "-t")
        {
            Description = "Ticket that needs emergency access",
            Required = true,
            HelpName = "TICKET",
        };
        var reason = new Option<string>("--reason", "-r") { Description = "Reason, recorded in the audit log", Required = true, HelpName = "TEXT" };
        var hours = new Option<int>("--hours") { Description = "Duration in hours, from 1 to 4", DefaultValueFactory = _ => 1, HelpName = "N" };
        var command = new Command("request", "Request emergency access, which another admin must confirm") { ticket, reason, hours };
        return command.Acting(context, "admin", async call => Print(call, await call.Api.PostAsync(
            Path,
            json =>
            {
                json.WriteString("ticket_id", call.Value(ticket));
                json.WriteString("reason", call.Value(reason));
                json.WriteNumber("hours", call.Value(hours));
            },
            RunStart.NewKey(),
            call.Stop)));
    }

    private static Command Confirm(CliContext context)
    {
        var id = Id();
        var command = new Command("confirm", "Confirm another admin's request and activate emergency access") { id };
        return command.Acting(context, "admin2", async call =>
            Print(call, await call.Api.PostAsync(Of(call.Value(id), "/confirm"), _ => { }, RunStart.NewKey(), call.Stop))
        );
    }

    private static Command Review(CliContext context)
    {
        var id = Id();
        var notes = new Option<string>("--notes", "-n") { Description = "How the emergency access was used", Required = true, HelpName = "TEXT" };
        var command = new Command("review", "Review and close a request, ending any active access (auditors only)") { id, notes };
        return command.Acting(context, "auditor", async call => Print(call, await call.Api.PostAsync(
            Of(call.Value(id), "/review"), json => json.WriteString("notes", call.Value(notes)), RunStart.NewKey(), call.Stop)));
    }

    private static Command List(CliContext context)
    {
        var command = new Command("list", "List break-glass requests, newest first");
        return command.Acting(context, "viewer", async call =>
        {
            var page = await call.Api.GetAsync(Path + "?limit=200", call.Stop);
            return call.Printer.Page(
                page,
                "no break-glass requests",
                new Column("ID", "break_glass_id"),
                new Column("TICKET", "ticket_id"),
                new Column("STATE", "state"),
                new Column("REQUESTED BY", "requested_by"),
                new Column("CONFIRMED BY", "confirmed_by"),
                new Column("UNTIL", item => item.Time("expires_at")),
                new Column("REVIEW DUE", item => item.Time("review_due_at")),
                new Column("REASON", "reason"));
        });
    }

    private static Argument<string> Id() => new("ID") { Description = "Break-glass request ID (bg-...)" };

    private static string Of(string id, string rest) => string.Create(CultureInfo.InvariantCulture, $"{Path}/{Uri.EscapeDataString(id)}{rest}");

    private static int Print(ApiCall call, JsonElement item)
    {
        if (call.Printer.WroteJson(item)) return ExitCodes.Ok;
        call.Printer.Facts(
            ("break-glass", item.Text("break_glass_id")),
            ("state", item.Text("state")),
            ("ticket", item.Text("ticket_id")),
            ("requested by", item.Text("requested_by")),
            ("confirmed by", item.Text("confirmed_by")),
            ("until", item.Time("expires_at")),
            ("review due", item.Time("review_due_at")));
        return ExitCodes.Ok;
    }
}
