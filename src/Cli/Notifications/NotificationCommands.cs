using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Runs;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Notifications;

/// <summary>Implements <c>cavra notification</c>, which lists and resends the messages sent to notification providers.</summary>
internal static class NotificationCommands
{
    private const string Path = "/api/v1/notifications";

    internal static Command Create(CliContext context) =>
        new("notification", "List and resend notifications") { List(context), Resend(context) };

    private static Command List(CliContext context)
    {
        var state = new Option<string>("--state")
        {
            Description = "Filter by state",
            DefaultValueFactory = _ => "dead",
            HelpName = "dead|pending|delivered|all",
        };
        state.AcceptOnlyFromAmong("dead", "pending", "delivered", "all");
        var connector = new Option<string?>("--connector") { Description = "Filter by connector", HelpName = "NAME" };
        var command = new Command("list", "List notifications, newest first (default: dead letters only)") { state, connector };
        return command.Acting(context, "admin", async call =>
        {
            var only = call.Value(connector) is { } name ? $"&connector={Uri.EscapeDataString(name)}" : "";
            var page = await call.Api.GetAsync($"{Path}?state={call.Value(state)}&limit=200{only}", call.Stop);
            return call.Printer.Page(
                page,
                $"no notifications found (state: {(call.Value(state) == "all" ? "there" : call.Value(state))})",
                new Column("ID", "notification_id"),
                new Column("CONNECTOR", "connector"),
                new Column("EVENT", "event"),
                new Column("RUN", "session_id"),
                new Column("STATE", "state"),
                new Column("ATTEMPTS", "attempts"),
                new Column("AT", item => item.Time("created_at")),
                new Column("ERROR", "last_error"));
        });
    }

    private static Command Resend(CliContext context)
    {
        var id = new Argument<long>("ID") { Description = "Notification ID" };
        var command = new Command("resend", "Resend a notification with the same ID, so that receivers can detect duplicates") { id };
        return command.Acting(context, "admin", async call =>
        {
            var number = call.Value(id).ToString(CultureInfo.InvariantCulture);
            var answer = await call.Api.PostAsync($"{Path}/{number}/resend", _ => { }, RunStart.NewKey(), call.Stop);
            return call.Printer.Answer(
                answer, $"notification {number} to {answer.Text("connector")} ({answer.Text("event")}) is {answer.Text("state")}");
        });
    }
}
