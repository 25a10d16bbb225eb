using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Runs;

/// <summary>Implements <c>cavra run why</c>, which explains why a run is blocked.</summary>
internal static class RunWhyCommand
{
    internal static Command Create(CliContext context)
    {
        var id = RunCommands.CreateIdArgument();
        var command = new Command(
            "why",
            "Explain why a run is not progressing\n"
                + "Shows what the run is waiting for, such as its turn in the queue, a worker, a lock or an approval.")
        {
            id,
        };
        return command.WithApiHandler(context, "viewer", async call =>
        {
            var explanation = await call.Api.GetAsync(RunCommands.GetSessionPath(call.GetValue(id), "/why"), call.CancellationToken);
            if (call.Printer.TryPrintJson(explanation)) return ExitCodes.Ok;
            PrintExplanation(call.Printer, explanation);
            if (explanation.GetText("state") != "paused") return ExitCodes.Ok;
            foreach (var line in NextActionFormatter.FormatNextActions(await BriefResponseReader.GetRunAsync(call, call.GetValue(id))))
                call.Printer.PrintLine(line);
            return ExitCodes.Ok;
        });
    }

    private static void PrintExplanation(CliOutputPrinter printer, JsonElement explanation)
    {
        printer.PrintFields(
            ("state", StateNameFormatter.FormatSessionState(explanation.GetText("state"))),
            ("waiting for", (RunShowCommand.IsWaitingForPerson(explanation) ? "people: " : "") + explanation.GetText("waiting_for")),
            ("queue position", explanation.GetText("queue_position")),
            ("next attempt", explanation.GetLocalTimeText("next_try_at")),
            ("approvals", explanation.GetText("approvals")));
        foreach (var targetLock in explanation.GetItems("locks"))
            printer.PrintLine($"{targetLock.GetText("target")} is locked by run {targetLock.GetText("held_by_session")}");
        if (!explanation.GetItems("workers").Any()) return;
        printer.PrintTable(
            explanation.GetItems("workers"),
            "",
            new JsonTableColumn("WORKER", "worker_id"),
            new JsonTableColumn("STATE", worker => StateNameFormatter.FormatWorkerState(worker.GetText("state"))),
            new JsonTableColumn("ELIGIBLE", "fits"),
            new JsonTableColumn("RULE", "rule"),
            new JsonTableColumn("DETAIL", "detail") { IsWrapped = true });
    }
}
