using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Hooks;

/// <summary>
/// Implements <c>cavra hook waiting</c> and <c>cavra hook drop</c>, which list and discard the alerts queued by a webhook's limits.
/// </summary>
internal static class HookWaiting
{
    internal static Command List(CliContext context)
    {
        var name = HookCommands.Kind.Name();
        var command = new Command("waiting",
            "List the alerts that are queued because a webhook reached its limits, in the order they will run") { name };
        return command.Acting(context, "viewer", async call => call.Printer.Page(
            await WholeList.Read(call, Path(call.Value(name)) + "?limit=200"),
            "no queued alerts",
            new Column("SINCE", a => a.Time("received_at")),
            new Column("ALERT", "summary"),
            new Column("RULE", "rule"),
            new Column("TICKET", "ticket_id"),
            new Column("EXPIRES", a => a.Time("waits_until"))));
    }

    internal static Command Drop(CliContext context)
    {
        var name = HookCommands.Kind.Name();
        var command = new Command("drop", "Discard all queued alerts for a webhook") { name };
        return command.Acting(context, "admin", async call =>
        {
            var dropped = await call.Api.DeleteAsync(Path(call.Value(name)), call.Stop);
            return call.Printer.Answer(dropped, $"{dropped.Text("count")} queued alerts discarded");
        });
    }

    private static string Path(string name) => HookCommands.Kind.Path(name) + "/waiting";
}
