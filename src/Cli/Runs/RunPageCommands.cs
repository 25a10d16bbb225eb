using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Runs;

/// <summary>Implements <c>cavra run steps</c> and <c>cavra run hosts</c>, which list a run's steps and hosts one page at a time.</summary>
internal static class RunPageCommands
{
    internal static Command CreateStepsCommand(CliContext context) => CreateListCommand(
        context,
        new("steps", "List a run's steps"),
        [
            (CreateStateOption("pending, awaiting_approval, approved, running, succeeded, failed, rolled_back or skipped"), "state"),
            (new("--host") { Description = "Show only the steps that apply to this host", HelpName = "NAME" }, "host"),
            (new("--from") { Description = "Start at the step with this number", HelpName = "N" }, "from"),
        ],
        (printer, steps) => printer.PrintTable(
            steps, "no steps", [new("STEP", "step_number"), new("NAME", "name") { IsFreeText = true }, .. RunShowCommand.ResultColumns,
                new("DETAIL", "detail") { IsWrapped = true }]));

    internal static Command CreateHostsCommand(CliContext context) => CreateListCommand(
        context,
        new("hosts", "List a run's hosts and the progress of each"),
        [(CreateStateOption("pending, running, succeeded, failed or rolled_back"), "state")],
        RunTotalsPrinter.PrintHostTable);

    private static Option<string?> CreateStateOption(string states) =>
        new("--state") { Description = "Filter by state: " + states, HelpName = "STATE" };

    private static Command CreateListCommand(
        CliContext context, Command command, (Option<string?> Option, string Field)[] filters,
        Action<CliOutputPrinter, IEnumerable<JsonElement>> print)
    {
        var id = RunCommands.CreateIdArgument();
        var limit = new Option<int>("--limit", "-n")
        {
            Description = $"Maximum number of {command.Name} to list, from 1 to 200",
            DefaultValueFactory = _ => 50,
            HelpName = "N",
        };
        var cursor = new Option<string?>("--cursor") { Description = "Cursor from the previous page, used to fetch the next page", HelpName = "CURSOR" };
        filters = [.. filters, (cursor, "cursor")];
        command.Add(id);
        command.Add(limit);
        foreach (var (option, _) in filters) command.Add(option);
        return command.WithApiHandler(context, "viewer", async call =>
        {
            var query = string.Concat(filters
                .Where(f => call.GetValue(f.Option) is not null).Select(f => $"&{f.Field}={Uri.EscapeDataString(call.GetValue(f.Option)!)}"));
            var page = await GetPageAsync(call, call.GetValue(id), $"/{command.Name}?limit={call.GetValue(limit)}{query}");
            if (call.Printer.TryPrintJson(page)) return ExitCodes.Ok;
            print(call.Printer, page.GetItems("items"));
            if (page.GetText("next_cursor") is { Length: > 0 } next)
                call.Printer.PrintStatus($"Showing {page.GetItems("items").Count()} of {page.GetText("total")} {command.Name}. Next page: --cursor {next}");
            return ExitCodes.Ok;
        });
    }

    private static async Task<JsonElement> GetPageAsync(ApiCommandContext call, long id, string suffix)
    {
        try
        {
            return await call.Api.GetAsync(RunCommands.GetSessionPath(id, suffix), call.CancellationToken);
        }
        catch (CliFailureException e) when (e.Code == "not_found")
        {
            // This throws the same error again if the run does not exist. Otherwise, the server lacks the route.
            await BriefResponseReader.GetRunAsync(call, id);
            throw new CliFailureException($"the server is too old for this command. Upgrade it, or use `{CliExecutable.Name} run show {id} -o json`.");
        }
    }
}
