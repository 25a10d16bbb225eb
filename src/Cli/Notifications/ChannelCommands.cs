using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Notifications;

/// <summary>Implements <c>cavra notification channel</c> (see docs/guides/notifications.md).</summary>
internal static class ChannelCommands
{
    // A mail server may take a minute to answer.
    private const int MaxResultPolls = 180;
    private static readonly TimeSpan ResultPollInterval = TimeSpan.FromMilliseconds(500);

    internal static Command Create(CliContext context) => new("channel", "Manage where notifications are sent")
    {
        ChannelAddCommand.Create(context),
        CreateListCommand(context),
        CreateTestCommand(context),
        CreateRemoveCommand(context),
    };

    internal static Argument<string> CreateNameArgument() => new("CHANNEL") { Description = "Name of the channel" };

    internal static string FormatFilter(NotificationConnectorView channel)
    {
        (string Name, IReadOnlyList<string> Values)[] filters =
            [("environment", channel.Environments), ("runbook", channel.Runbooks), ("owner", channel.Owners)];
        return string.Join("; ", filters.Where(filter => filter.Values.Count > 0).Select(filter => $"{filter.Name} {filter.Values.ToText()}"));
    }

    private static string FormatEvents(NotificationConnectorView channel) => channel.Events.Count switch
    {
        _ when !channel.Enabled => "disabled",
        _ when channel.DefaultEvents => "default",
        0 => "none",
        <= 2 => channel.Events.ToText(),
        var count => FormattableString.Invariant($"{count} events"),
    };

    private static Command CreateListCommand(CliContext context) =>
        new Command("list", "List notification channels, including those from the server's configuration file").WithApiHandler(
            context, "admin", async call => call.Printer.PrintPage(
                await call.Client.NotificationChannels.GetAsync(call.CancellationToken),
                $"no channels; add one with: {context.CommandName} notification channel add alerts",
                new("CHANNEL", channel => channel.Name),
                new("TYPE", channel => channel.Type),
                new("HOST", channel => channel.Host) { IsOptional = true },
                new("EVENTS", FormatEvents),
                new("ONLY FOR", FormatFilter) { IsWrapped = true },
                new("TEAMS", channel => channel.Teams.ToText()) { IsOptional = true },
                new("SOURCE", channel => channel.Configured ? "file" : "added"),
                new("PENDING", channel => channel.Pending.ToText()) { IsOptional = true },
                new("FAILED", channel => channel.Failed.ToText())));

    private static Command CreateTestCommand(CliContext context)
    {
        var name = CreateNameArgument();
        var command = new Command(
            "test",
            "Send a test notification and wait for the result\nIn PagerDuty, Jira and ServiceNow, this opens a real incident or issue.") { name };
        return command.WithApiHandler(context, "admin", async call =>
        {
            var channel = call.GetValue(name);
            var queued = await call.Client.NotificationChannels[channel].Test.PostAsync(call.CancellationToken);
            var result = await WaitForAttemptAsync(call, channel, queued);
            if (result.State == "delivered") return call.Printer.PrintResponse(result, $"test notification delivered to {channel}");
            call.Printer.TryPrintJson(result);
            var reason = result.LastError is { Length: > 0 } error ? error : "no attempt has finished yet";
            throw new CliFailureException($"the test notification was not delivered to {channel}: {reason}"
                + (result.State == "pending"
                    ? $"\n  Cavra keeps trying. Check with: {context.CommandName} notification list --state all --connector {ShellQuoting.Quote(channel)}"
                    : ""));
        });
    }

    private static async Task<NotificationView> WaitForAttemptAsync(ApiCommandContext call, string channel, NotificationView notification)
    {
        var id = notification.NotificationId;
        for (var poll = 0; poll < MaxResultPolls && notification.State == "pending" && notification.LastError.Length == 0; poll++)
        {
            await call.Context.Delay(ResultPollInterval, call.CancellationToken);
            var page = await call.Client.Notifications.GetAsync(new() { Limit = 200, Connector = channel }, call.CancellationToken);
            notification = page.Items.FirstOrDefault(item => item.NotificationId == id, notification);
        }

        return notification;
    }

    private static Command CreateRemoveCommand(CliContext context)
    {
        var name = CreateNameArgument();
        var dependents = new DependentReporter("the only channel for");
        var command = new Command("remove", "Remove a notification channel\nIts undelivered notifications are marked as failed.")
        {
            name, dependents.YesOption,
        };
        return command.WithApiHandler(context, "admin", async call =>
        {
            var channel = call.GetValue(name);
            await dependents.ConfirmAsync(call, channel, call.Client.NotificationChannels[channel].Removal.Path);
            var removed = await call.Client.NotificationChannels[channel].DeleteAsync(call.CancellationToken);
            call.Printer.PrintResponse(removed, $"{channel} removed");
            if (removed.Pending > 0)
                call.Printer.PrintStatus($"{removed.Pending} undelivered notification(s) were marked as failed. List them with: "
                    + $"{context.CommandName} notification list --connector {ShellQuoting.Quote(channel)}");
            return ExitCodes.Ok;
        });
    }
}
