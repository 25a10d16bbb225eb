using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Runs;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Notifications;

/// <summary>Implements <c>cavra notification</c>, which lists and resends the messages sent to notification providers.</summary>
internal static class NotificationCommands
{
    private const string CollectionPath = "/api/v1/notifications";

    internal static Command Create(CliContext context) => new("notification", "Manage notifications and their channels")
    {
        ChannelCommands.Create(context),
        CreateListCommand(context),
        CreateResendCommand(context),
    };

    private static Command CreateListCommand(CliContext context)
    {
        var state = new Option<string>("--state")
        {
            Description = "Notifications to list: dead (delivery failed permanently), pending (not delivered yet), delivered or all",
            DefaultValueFactory = _ => "dead",
            HelpName = "dead|pending|delivered|all",
        };
        state.AcceptOnlyFromAmong("dead", "pending", "delivered", "all");
        var connector = new Option<string?>("--connector")
        {
            Description = "Show only notifications for this channel",
            HelpName = "NAME",
        };
        var command = new Command(
            "list",
            "List notifications, newest first\nBy default, only notifications that could not be delivered are listed.") { state, connector };
        return command.WithApiHandler(context, "admin", async call =>
        {
            var providerFilter = call.GetValue(connector) is { } name ? $"&connector={Uri.EscapeDataString(name)}" : "";
            var page = await call.Api.GetAsync($"{CollectionPath}?state={call.GetValue(state)}&limit=200{providerFilter}", call.CancellationToken);
            return call.Printer.PrintPage(
                page,
                $"no notifications found (state: {call.GetValue(state)})",
                new JsonTableColumn("ID", "notification_id"),
                new JsonTableColumn("CONNECTOR", "connector"),
                new JsonTableColumn("EVENT", "event"),
                new JsonTableColumn("RUN", "session_id"),
                new JsonTableColumn("STATE", "state"),
                new JsonTableColumn("ATTEMPTS", "attempts") { IsOptional = true },
                new JsonTableColumn("AT", item => item.GetLocalTimeText("created_at")),
                new JsonTableColumn("ERROR", "last_error"));
        });
    }

    private static Command CreateResendCommand(CliContext context)
    {
        var id = new Argument<long>("ID") { Description = "Notification ID" };
        var command = new Command(
            "resend",
            "Resend a notification\nThe notification keeps its original ID, so that receivers can detect duplicates.") { id };
        return command.WithApiHandler(context, "admin", async call =>
        {
            var number = call.GetValue(id).ToString(CultureInfo.InvariantCulture);
            var notification = await call.Api.PostAsync(
                $"{CollectionPath}/{number}/resend", _ => { }, RunStartCommand.CreateIdempotencyKey(), call.CancellationToken);
            return call.Printer.PrintResponse(
                notification,
                $"notification {number} to {notification.GetText("connector")} ({notification.GetText("event")}) is {notification.GetText("state")}");
        });
    }
}
