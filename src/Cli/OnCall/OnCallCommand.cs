using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.OnCall;

/// <summary>Implements <c>cavra on-call</c>, which shows who is on call.</summary>
internal static class OnCallCommand
{
    internal static Command Create(CliContext context) =>
        new Command("on-call", "Show who is on call")
        {
            OnCallCheckCommand.Create(context),
        }.WithApiHandler(context, "viewer", async call =>
        {
            return call.Printer.PrintPage(
                await call.Client.OnCall.GetAsync(call.CancellationToken),
                "no on-call schedules; set CAVRA_ON_CALL__SCHEDULES on the server to the path of a schedule file",
                new("SCHEDULE", item => item.Schedule),
                new("ON CALL", item => item.People.ToText() is { Length: > 0 } people ? people : "nobody"),
                new("UNTIL", item => item.Until.ToLocalTimeText()),
                new("LAST SYNC", item => item.ReadAt.ToLocalTimeText()),
                new("PROBLEM", item => item.Problem));
        });
}
