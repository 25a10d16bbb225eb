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
            OnCallCheck.Create(context),
        }.Acting(context, "viewer", async call =>
        {
            var page = await call.Api.GetAsync("/api/v1/on-call", call.Stop);
            if (call.Printer.WroteJson(page)) return ExitCodes.Ok;
            call.Printer.Table(
                page.Items("items"),
                "no on-call schedules; set CAVRA_ON_CALL__SCHEDULES on the server to the path of a schedule file",
                new Column("SCHEDULE", "schedule"),
                new Column("ON CALL", item => item.Text("people") is { Length: > 0 } people ? people : "nobody"),
                new Column("UNTIL", item => item.Time("until")),
                new Column("LAST SYNC", item => item.Time("read_at")),
                new Column("PROBLEM", "problem"));
            return ExitCodes.Ok;
        });
}
