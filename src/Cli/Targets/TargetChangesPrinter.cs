using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Runs;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Targets;

/// <summary>Prints the latest runs that changed a target, or asked to.</summary>
internal static class TargetChangesPrinter
{
    private const int MaxRuns = 20;

    /// <param name="listOption">The option of <c>cavra run list</c> that selects the same target as the query.</param>
    internal static async Task PrintAsync(ApiCommandContext call, ExecutionsGetOptions query, string listOption)
    {
        query.Changes = true;
        query.Limit = MaxRuns;
        var page = await RunListCommand.GetBriefPageAsync(call, query);
        call.Printer.PrintLine("");
        await call.LoadNamesAsync();
        call.Printer.PrintTable(
            page.Items,
            "no changes",
            new("AT", run => run.CreatedAt.ToLocalTimeText()),
            new("RUN", run => run.SessionId.ToText()),
            new("STATE", StateNameFormatter.FormatRunState),
            new("BY", run => call.Printer.FormatPerson(run.RequestedBy)),
            new("CHANGE", run => RunListCommand.FormatTitle(call.Printer, run)) { IsFreeText = true });
        if (page.NextCursor.Length > 0)
            call.Printer.PrintStatus($"to see more: {CliExecutable.Name} run list --changes {listOption}");
    }
}
