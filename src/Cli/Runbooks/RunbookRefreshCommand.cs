using System.CommandLine;
using System.Net.Http.Headers;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;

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
                var path = "/api/v1/runbooks/" + Uri.EscapeDataString(id);
                var runbook = await call.Api.GetAsync(path, call.CancellationToken);
                using var source = new ByteArrayContent(Encoding.UTF8.GetBytes(runbook.GetText("source")))
                {
                    Headers = { ContentType = new MediaTypeHeaderValue(runbook.GetText("content_type")) },
                };
                PrintSaveResult(call, await call.Api.PutIfMatchAsync(path, source, runbook.GetText("digest"), call.CancellationToken));
            }

            return ExitCodes.Ok;
        });
    }

    /// <summary>Prints the saved version, any warnings, and the runbooks that still use an earlier version.</summary>
    internal static void PrintSaveResult(ApiCommandContext call, JsonElement stored)
    {
        if (call.Printer.TryPrintJson(stored)) return;
        var uses = string.Concat(
            stored.GetItems("uses").Where(IsDirectDependency).Select(u => $", uses {u.GetText("runbook_id")} version {u.GetText("version")}"));
        call.Printer.PrintLine(
            $"{stored.GetText("runbook_id")}: version {stored.GetText("version")}{(stored.IsTrue("unchanged") ? ", unchanged" : "")}{uses}"
        );
        foreach (var dependent in stored.GetItems("used_by").Select(ApiJsonExtensions.ToDisplayString))
            call.Printer.PrintStatus($"{dependent} still uses an earlier version; to update it: {FormatRefreshCommand(dependent.Split(' ')[^1])}");
        foreach (var warning in stored.GetItems("warnings")) call.Printer.PrintStatus("warning: " + ApiJsonExtensions.ToDisplayString(warning));
    }

    /// <summary>Prints the runbooks that a saved runbook uses, with the command that updates each outdated one.</summary>
    internal static void PrintDependencies(CliOutputPrinter printer, JsonElement runbook)
    {
        foreach (var dependency in runbook.GetItems("uses"))
        {
            var through = dependency.GetItems("through").Select(ApiJsonExtensions.ToDisplayString).ToList();
            var newest = dependency.GetText("newest_version");
            var state = newest.Length == 0 ? ", which was removed"
                : newest == dependency.GetText("version") ? ""
                : $"; to update to version {newest}: {FormatRefreshCommand([.. Enumerable.Reverse(through), runbook.GetText("runbook_id")])}";
            var via = through.Count == 0 ? "" : $" through {string.Join(" and ", through)}";
            printer.PrintStatus($"uses {dependency.GetText("runbook_id")} version {dependency.GetText("version")}{via}{state}");
        }
    }

    private static string FormatRefreshCommand(params string[] ids) => $"{CliExecutable.Name} runbook refresh {string.Join(' ', ids)}";

    private static bool IsDirectDependency(JsonElement dependency) => !dependency.GetItems("through").Any();
}
