using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Runs;

/// <summary>Implements <c>cavra run steps</c> and <c>cavra run hosts</c>, which list a run's steps and hosts one page at a time.</summary>
internal static class RunPageCommands
{
    private delegate Task PagePrinter(ApiCommandContext call, long id, int limit, string? cursor);

    internal static Command CreateStepsCommand(CliContext context)
    {
        var state = CreateStateOption("pending, awaiting_approval, approved, running, succeeded, failed, rolled_back or skipped");
        var host = new Option<string?>("--host") { Description = "Show only the steps that apply to this host", HelpName = "NAME" };
        var from = new Option<long?>("--from") { Description = "Start at the step with this number", HelpName = "N" };
        return CreateListCommand(context, new("steps", "List a run's steps"), [state, host, from], async (call, id, limit, cursor) =>
        {
            var page = await call.Client.Executions[id].Steps.GetAsync(
                new() { Limit = limit, State = call.GetValue(state), Host = call.GetValue(host), From = call.GetValue(from), Cursor = cursor },
                call.CancellationToken);
            if (call.Printer.TryPrintJson(page)) return;
            PrintStepTable(call.Printer, page.Items);
            PrintNextCursor(call.Printer, page.NextCursor, $"{page.Items.Count} of {page.Total} steps");
        });
    }

    internal static Command CreateHostsCommand(CliContext context)
    {
        var state = CreateStateOption("pending, running, succeeded, failed or rolled_back");
        return CreateListCommand(context, new("hosts", "List a run's hosts and the progress of each"), [state], async (call, id, limit, cursor) =>
        {
            var page = await call.Client.Executions[id].Hosts.GetAsync(
                new() { Limit = limit, State = call.GetValue(state), Cursor = cursor }, call.CancellationToken);
            if (call.Printer.TryPrintJson(page)) return;
            RunTotalsPrinter.PrintHostTable(call.Printer, page.Items);
            PrintNextCursor(call.Printer, page.NextCursor, $"{page.Items.Count} of {page.Total} hosts");
        });
    }

    private static Option<string?> CreateStateOption(string states) =>
        new("--state") { Description = "Filter by state: " + states, HelpName = "STATE" };

    private static Command CreateListCommand(CliContext context, Command command, Option[] filters, PagePrinter printPage)
    {
        var id = RunCommands.CreateIdArgument();
        var limit = new Option<int>("--limit", "-n")
        {
            Description = $"Maximum number of {command.Name} to list, from 1 to 200",
            DefaultValueFactory = _ => 50,
            HelpName = "N",
        };
        var cursor = new Option<string?>("--cursor") { Description = "Cursor from the previous page, used to fetch the next page", HelpName = "CURSOR" };
        command.Add(id);
        foreach (var option in (Option[])[limit, .. filters, cursor]) command.Add(option);
        return command.WithApiHandler(context, "operator", async call =>
        {
            await printPage(call, call.GetValue(id), call.GetValue(limit), call.GetValue(cursor));
            return ExitCodes.Ok;
        });
    }

    private static void PrintStepTable(CliOutputPrinter printer, IReadOnlyList<StepView> steps) => printer.PrintTable(
        steps,
        "no steps",
        [
            new("STEP", step => step.StepNumber.ToText()),
            new("NAME", step => step.Name) { IsFreeText = true },
            .. StepTablePrinter.ResultColumns,
            new("DETAIL", step => step.Detail) { IsWrapped = true },
        ]);

    private static void PrintNextCursor(CliOutputPrinter printer, string cursor, string shown)
    {
        if (cursor.Length > 0) printer.PrintStatus($"Showing {shown}. Next page: --cursor {cursor}");
    }
}
