using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Notifications;

/// <summary>Implements <c>cavra notification</c>, which lists and resends the messages sent to notification providers.</summary>
internal static class NotificationCommands
{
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
            var page = await call.Client.Notifications.GetAsync(
                new() { State = call.GetValue(state), Limit = 200, Connector = call.GetValue(connector) }, call.CancellationToken);
            return call.Printer.PrintPage(
                page,
                $"no notifications found (state: {call.GetValue(state)})",
                new("ID", item => item.NotificationId.ToText()),
                new("CONNECTOR", item => item.Connector),
                new("EVENT", item => item.Event),
                new("RUN", item => item.SessionId.ToText()),
                new("STATE", item => item.State),
                new("ATTEMPTS", item => item.Attempts.ToText()) { IsOptional = true },
                new("AT", item => item.CreatedAt.ToLocalTimeText()),
                new("ERROR", item => item.LastError));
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
            var notification = await call.Client.Notifications[number].Resend.PostAsync(call.CancellationToken);
            return call.Printer.PrintResponse(
                notification,
                $"notification {number} to {notification.Connector} ({notification.Event}) is {notification.State}");
        });
    }
}
