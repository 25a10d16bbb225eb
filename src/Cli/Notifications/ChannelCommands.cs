using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Runs;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Notifications;

/// <summary>Implements <c>cavra notification channel</c> (see docs/guides/notifications.md).</summary>
internal static class ChannelCommands
{
    internal static readonly ResourceCommandFactory Resource = new("/api/v1/notification-channels", "channel");

    // A mail server may take a minute to answer.
    private const int MaxResultPolls = 180;
    private static readonly TimeSpan ResultPollInterval = TimeSpan.FromMilliseconds(500);
    private static readonly string[] FilterFields = ["environments", "runbooks", "owners"];

    internal static Command Create(CliContext context) => new("channel", "Manage where notifications are sent")
    {
        ChannelAddCommand.Create(context),
        CreateListCommand(context),
        CreateTestCommand(context),
        CreateRemoveCommand(context),
    };

    internal static string JoinItems(JsonElement channel, string field) =>
        string.Join(", ", channel.GetItems(field).Select(ApiJsonExtensions.ToDisplayString));

    internal static string FormatFilter(JsonElement channel) => string.Join(
        "; ", FilterFields.Where(field => channel.GetItems(field).Any()).Select(field => $"{field[..^1]} {JoinItems(channel, field)}"));

    private static string FormatEvents(JsonElement channel) => channel.GetItems("events").Count() switch
    {
        _ when !channel.IsTrue("enabled") => "disabled",
        _ when channel.IsTrue("default_events") => "default",
        0 => "none",
        <= 2 => JoinItems(channel, "events"),
        var count => FormattableString.Invariant($"{count} events"),
    };

    private static Command CreateListCommand(CliContext context) =>
        new Command("list", "List notification channels, including those from the server's configuration file").WithApiHandler(
            context, "admin", async call => call.Printer.PrintPage(
                await call.Api.GetAsync(Resource.CollectionPath, call.CancellationToken),
                $"no channels; add one with: {context.CommandName} notification channel add alerts",
                new JsonTableColumn("CHANNEL", "name"),
                new JsonTableColumn("TYPE", "type"),
                new JsonTableColumn("HOST", "host") { IsOptional = true },
                new JsonTableColumn("EVENTS", FormatEvents),
                new JsonTableColumn("ONLY FOR", FormatFilter) { IsWrapped = true },
                new JsonTableColumn("SOURCE", channel => channel.IsTrue("configured") ? "file" : "added"),
                new JsonTableColumn("PENDING", "pending") { IsOptional = true },
                new JsonTableColumn("FAILED", "failed")));

    private static Command CreateTestCommand(CliContext context)
    {
        var name = Resource.CreateNameArgument();
        var command = new Command(
            "test",
            "Send a test notification and wait for the result\nIn PagerDuty, Jira and ServiceNow, this opens a real incident or issue.") { name };
        return command.WithApiHandler(context, "admin", async call =>
        {
            var channel = call.GetValue(name);
            var queued = await call.Api.PostAsync(
                Resource.GetResourcePath(channel) + "/test", static _ => { }, RunStartCommand.CreateIdempotencyKey(), call.CancellationToken);
            var result = await WaitForAttemptAsync(call, channel, queued);
            if (result.GetText("state") == "delivered") return call.Printer.PrintResponse(result, $"test notification delivered to {channel}");
            call.Printer.TryPrintJson(result);
            var reason = result.GetText("last_error") is { Length: > 0 } error ? error : "no attempt has finished yet";
            throw new CliFailureException($"the test notification was not delivered to {channel}: {reason}"
                + (result.GetText("state") == "pending"
                    ? $"\n  Cavra keeps trying. Check with: {context.CommandName} notification list --state all --connector {channel}"
                    : ""));
        });
    }

    private static async Task<JsonElement> WaitForAttemptAsync(ApiCommandContext call, string channel, JsonElement notification)
    {
        var id = notification.GetText("notification_id");
        for (var poll = 0; poll < MaxResultPolls && notification.GetText("state") == "pending" && notification.GetText("last_error").Length == 0; poll++)
        {
            await call.Context.Delay(ResultPollInterval, call.CancellationToken);
            var page = await call.Api.GetAsync($"/api/v1/notifications?limit=200&connector={Uri.EscapeDataString(channel)}", call.CancellationToken);
            notification = page.GetItems("items").FirstOrDefault(item => item.GetText("notification_id") == id, notification);
        }

        return notification;
    }

    private static Command CreateRemoveCommand(CliContext context)
    {
        var name = Resource.CreateNameArgument();
        var command = new Command("remove", "Remove a notification channel\nIts undelivered notifications are marked as failed.") { name };
        return command.WithApiHandler(context, "admin", async call =>
        {
            var channel = call.GetValue(name);
            var removed = await call.Api.DeleteAsync(Resource.GetResourcePath(channel), call.CancellationToken);
            call.Printer.PrintResponse(removed, $"{channel} removed");
            if (removed.GetInt64OrNull("pending") > 0)
                call.Printer.PrintStatus($"{removed.GetText("pending")} undelivered notification(s) were marked as failed. List them with: "
                    + $"{context.CommandName} notification list --connector {channel}");
            return ExitCodes.Ok;
        });
    }
}
