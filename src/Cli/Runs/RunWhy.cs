using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Runs;

/// <summary>Implements <c>cavra run why</c>, which explains why a run is blocked.</summary>
internal static class RunWhy
{
    internal static Command Create(CliContext context)
    {
        var id = RunCommands.Id();
        var command = new Command("why", "Explain why a run is blocked (queue position, workers, locks or approvals)")
        {
            id,
        };
        return command.Acting(context, "viewer", async call =>
        {
            var why = await call.Api.GetAsync(RunCommands.Path(call.Value(id), "/why"), call.Stop);
            if (call.Printer.WroteJson(why)) return ExitCodes.Ok;
            Print(call.Printer, why);
            if (why.Text("state") != "paused") return ExitCodes.Ok;
            foreach (var line in WaysOn.Of(await call.Api.GetAsync(RunCommands.Path(call.Value(id)), call.Stop))) call.Printer.Line(line);
            return ExitCodes.Ok;
        });
    }

    private static void Print(Printer printer, JsonElement why)
    {
        printer.Facts(
            ("state", StateNames.FormatRun(why.Text("state"))),
            ("waiting for", (RunShow.AwaitsPeople(why) ? "people: " : "") + why.Text("waiting_for")),
            ("queue position", why.Text("queue_position")),
            ("next attempt", why.Time("next_try_at")),
            ("approvals", why.Text("approvals")));
        foreach (var held in why.Items("locks")) printer.Line($"{held.Text("target")} is locked by run {held.Text("held_by_session")}");
        if (!why.Items("workers").Any()) return;
        printer.Table(
            why.Items("workers"),
            "",
            new Column("WORKER", "worker_id"),
            new Column("STATE", worker => StateNames.FormatWorker(worker.Text("state"))),
            new Column("ELIGIBLE", "fits"),
            new Column("RULE", "rule"),
            new Column("DETAIL", "detail"));
    }
}
