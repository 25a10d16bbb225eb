using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Runs;

/// <summary>Prints what a step matches on its hosts.</summary>
internal sealed class MatchListPrinter(ApiCommandContext call, long run, long step)
{
    /// <summary>Returns the preview steps that have the lists of the steps with these fields.</summary>
    internal static List<long> FindListSteps(IEnumerable<NamedValue> fields) =>
    [
        .. fields.Where(field => field.Name == Sessions.PlannedProbe.Field)
            .Select(field => long.Parse(field.Value, CultureInfo.InvariantCulture)).Distinct(),
    ];

    /// <summary>Prints the totals and a sample for an approver.</summary>
    internal async Task PrintSamplesAsync()
    {
        try
        {
            var matches = await GetAsync(null, 0);
            foreach (var page in matches.Hosts)
            {
                PrintHeading(page);
                foreach (var list in page.Lists)
                    PrintList(list, isContinued: false);
                PrintDiff(page);
            }

            if (matches.OtherHosts.Count > 0 || matches.Hosts.Any(page => page.LastPage > 0))
                call.Printer.PrintLine($"  This is a sample. To see the full list: {CliExecutable.Name} run matches {run}");
        }
        catch (CliFailureException error) when (error.Code == ApiError.NoResult || error.Code == ApiError.Forbidden)
        {
            // With its code, the note would read like a refusal of the run.
            call.Printer.PrintLine($"  step {step}: {error.Message.Replace($"{error.Code}: ", "", StringComparison.Ordinal)}");
        }
    }

    internal async Task PrintAllAsync(string? host)
    {
        var matches = await GetAsync(host, 0);
        foreach (var sample in matches.Hosts)
            await PrintHostAsync(sample);
        foreach (var other in matches.OtherHosts)
            await PrintAllAsync(other);
    }

    private async Task PrintHostAsync(MatchPage sample)
    {
        if (!call.Printer.IsJson)
            PrintHeading(sample);
        var started = new HashSet<long>();
        for (var number = Math.Min(1, sample.LastPage); number <= sample.LastPage; number++)
        {
            var page = number == 0 ? sample : (await GetAsync(sample.Host, number)).Hosts[0];
            if (call.Printer.IsJson)
            {
                call.Printer.PrintJson(page, indented: false);
                continue;
            }

            foreach (var list in page.Lists)
                PrintList(list, isContinued: !started.Add(list.Call));
        }

        if (!call.Printer.IsJson)
            PrintDiff(sample);
    }

    private Task<StepMatches> GetAsync(string? host, long page) =>
        call.Client.Executions[run].Steps[step].Matches.GetAsync(new() { Host = host, Page = page }, call.CancellationToken);

    private void PrintHeading(MatchPage page)
    {
        call.Printer.PrintLine($"  preview on {page.Host}:");
        foreach (var warning in page.Warnings)
            call.Printer.PrintLine($"    warning: {warning}");
    }

    private void PrintDiff(MatchPage page)
    {
        foreach (var line in page.Diff.ExpandTabs().Split('\n', StringSplitOptions.RemoveEmptyEntries))
            call.Printer.PrintLine($"    | {line}");
    }

    private void PrintList(MatchList list, bool isContinued)
    {
        foreach (var line in isContinued ? [] : list.Notes.Prepend(list.Summary))
            call.Printer.PrintLine($"    {line}");
        var width = list.Bytes.ToString(CultureInfo.InvariantCulture).Length + 1;
        foreach (var entry in list.Entries)
        {
            var size = list.Bytes == 0 ? "" : entry.Bytes.ToString(CultureInfo.InvariantCulture).PadLeft(width);
            call.Printer.PrintLine($"    | {entry.Detail}{size}  {entry.Name}");
        }
    }
}
