using System.CommandLine;
using System.Net.Http.Headers;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Runbooks;

/// <summary>
/// Implements <c>cavra runbook refresh</c>, which updates a runbook to the latest versions of the runbooks that it uses, and prints those
/// dependencies.
/// </summary>
internal static class RunbookRefreshCommand
{
    internal static Command Create(CliContext context)
    {
        var ids = new Argument<string[]>("RUNBOOK") { Description = "IDs of the runbooks to update", Arity = ArgumentArity.OneOrMore };
        var command = new Command("refresh",
            "Update the steps that a runbook reuses from other runbooks\n"
                + "A runbook can include other runbooks with the `use` keyword. This command saves the runbook again so that it includes their "
                + "latest versions.") { ids };
        return command.WithApiHandler(context, "admin", async call =>
        {
            foreach (var id in call.GetValue(ids))
            {
                var runbook = await call.Client.Runbooks[id].GetAsync(call.CancellationToken);
                using var source = new ByteArrayContent(Encoding.UTF8.GetBytes(runbook.Source))
                {
                    Headers = { ContentType = new MediaTypeHeaderValue(runbook.ContentType) },
                };
                PrintSaveResult(call, await call.Client.Runbooks[id].PutAsync(source, new() { IfMatch = runbook.Digest }, call.CancellationToken));
            }

            return ExitCodes.Ok;
        });
    }

    /// <summary>Prints the saved version, any warnings, and the runbooks that still use an earlier version.</summary>
    internal static void PrintSaveResult(ApiCommandContext call, SavedRunbook stored)
    {
        if (call.Printer.TryPrintJson(stored)) return;
        var uses = string.Concat(stored.Uses.Where(IsDirectDependency).Select(u => $", uses {u.RunbookId} version {u.Version}"));
        call.Printer.PrintLine(
            $"{stored.RunbookId}: version {stored.Version}{(stored.Unchanged ? ", unchanged" : "")}{uses}"
        );
        foreach (var dependent in stored.UsedBy)
            call.Printer.PrintStatus($"{dependent} still uses an earlier version; to update it: {FormatRefreshCommand(dependent.Split(' ')[^1])}");
        foreach (var warning in stored.Warnings) call.Printer.PrintStatus("warning: " + warning);
    }

    /// <summary>Prints the runbooks that a saved runbook uses, with the command that updates each outdated one.</summary>
    internal static void PrintDependencies(CliOutputPrinter printer, RunbookVersion runbook)
    {
        foreach (var dependency in runbook.Uses)
        {
            var through = dependency.Through;
            var newest = dependency.NewestVersion;
            var state = newest is null ? ", which was removed"
                : newest == dependency.Version ? ""
                : $"; to update to version {newest}: {FormatRefreshCommand([.. through.Reverse(), runbook.RunbookId])}";
            var via = through.Count == 0 ? "" : $" through {string.Join(" and ", through)}";
            printer.PrintStatus($"uses {dependency.RunbookId} version {dependency.Version}{via}{state}");
        }
    }

    private static string FormatRefreshCommand(params string[] ids) => $"{CliExecutable.Name} runbook refresh {string.Join(' ', ids)}";

    private static bool IsDirectDependency(RunbookUseView dependency) => dependency.Through.Count == 0;
}
