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
            var page = await call.Api.GetAsync("/api/v1/on-call", call.CancellationToken);
            if (call.Printer.TryPrintJson(page)) return ExitCodes.Ok;
            call.Printer.PrintTable(
                page.GetItems("items"),
                "no on-call schedules; set CAVRA_ON_CALL__SCHEDULES on the server to the path of a schedule file",
                new JsonTableColumn("SCHEDULE", "schedule"),
                new JsonTableColumn("ON CALL", item => item.GetText("people") is { Length: > 0 } people ? people : "nobody"),
                new JsonTableColumn("UNTIL", item => item.GetLocalTimeText("until")),
                new JsonTableColumn("LAST SYNC", item => item.GetLocalTimeText("read_at")),
                new JsonTableColumn("PROBLEM", "problem"));
            return ExitCodes.Ok;
        });
}
