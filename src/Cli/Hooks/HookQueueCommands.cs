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
            await call.Client.Hooks[call.GetValue(name)].Waiting.GetAllAsync(call.CancellationToken),
            "no queued alerts",
            new("SINCE", a => a.ReceivedAt.ToLocalTimeText()),
            new("ALERT", a => a.Summary),
            new("RULE", a => a.Rule),
            new("TICKET", a => a.TicketId),
            new("EXPIRES", a => a.WaitsUntil.ToLocalTimeText())));
    }

    internal static Command CreateDropCommand(CliContext context)
    {
        var name = HookCommands.Resource.CreateNameArgument();
        var command = new Command("drop", "Discard all of a webhook's queued alerts without starting runs for them") { name };
        return command.WithApiHandler(context, "admin", async call =>
        {
            var dropped = await call.Client.Hooks[call.GetValue(name)].Waiting.DeleteAsync(call.CancellationToken);
            return call.Printer.PrintResponse(dropped, $"{dropped.Count} queued alerts discarded");
        });
    }
}
