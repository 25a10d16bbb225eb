using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Hooks;

/// <summary>
/// Implements <c>cavra hook waiting</c> and <c>cavra hook drop</c>, which list and discard the alerts queued by a webhook's limits.
/// </summary>
internal static class HookQueueCommands
{
    internal static Command CreateWaitingCommand(CliContext context)
    {
        var name = HookCommands.Resource.CreateNameArgument();
        var command = new Command("waiting",
            "List a webhook's queued alerts\n"
                + "Alerts are queued when the webhook reaches a limit on the number of runs it can start. They are listed in the order in which they will "
                + "be processed.") { name };
        return command.WithApiHandler(context, "viewer", async call => call.Printer.PrintPage(
            await PagedListReader.ReadAllPagesAsync(call, GetQueuePath(call.GetValue(name)) + "?limit=200"),
            "no queued alerts",
            new JsonTableColumn("SINCE", a => a.GetLocalTimeText("received_at")),
            new JsonTableColumn("ALERT", "summary"),
            new JsonTableColumn("RULE", "rule"),
            new JsonTableColumn("TICKET", "ticket_id"),
            new JsonTableColumn("EXPIRES", a => a.GetLocalTimeText("waits_until"))));
    }

    internal static Command CreateDropCommand(CliContext context)
    {
        var name = HookCommands.Resource.CreateNameArgument();
        var command = new Command("drop", "Discard all of a webhook's queued alerts without starting runs for them") { name };
        return command.WithApiHandler(context, "admin", async call =>
        {
            var dropped = await call.Api.DeleteAsync(GetQueuePath(call.GetValue(name)), call.CancellationToken);
            return call.Printer.PrintResponse(dropped, $"{dropped.GetText("count")} queued alerts discarded");
        });
    }

    private static string GetQueuePath(string name) => HookCommands.Resource.GetResourcePath(name) + "/waiting";
}
