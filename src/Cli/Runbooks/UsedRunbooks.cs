using System.CommandLine;
using System.Net.Http.Headers;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Runbooks;

/// <summary>
/// Implements <c>cavra runbook refresh</c>, which updates a runbook to the latest versions of the runbooks that it uses, and prints those
/// dependencies.
/// </summary>
internal static class UsedRunbooks
{
    internal static Command Refresh(CliContext context)
    {
        var ids = new Argument<string[]>("RUNBOOK") { Description = "IDs of the runbooks to update", Arity = ArgumentArity.OneOrMore };
        var command = new Command("refresh",
            "Refresh reused steps\nSaves each runbook again with the latest version of every runbook that it includes with `use`.") { ids };
        return command.Acting(context, "admin", async call =>
        {
            foreach (var id in call.Value(ids))
            {
                var path = "/api/v1/runbooks/" + Uri.EscapeDataString(id);
                var runbook = await call.Api.GetAsync(path, call.Stop);
                using var source = new ByteArrayContent(Encoding.UTF8.GetBytes(runbook.Text("source")))
                {
                    Headers = { ContentType = new MediaTypeHeaderValue(runbook.Text("content_type")) },
                };
                PrintStored(call, await call.Api.ReplaceAsync(path, source, runbook.Text("digest"), call.Stop));
            }

            return ExitCodes.Ok;
        });
    }

    /// <summary>Prints the saved version, any warnings, and the runbooks that still use an earlier version.</summary>
    internal static void PrintStored(ApiCall call, JsonElement stored)
    {
        if (call.Printer.WroteJson(stored)) return;
        var uses = string.Concat(stored.Items("uses").Where(IsDirect).Select(u => $", uses {u.Text("runbook_id")} version {u.Text("version")}"));
        call.Printer.Line(
            $"{stored.Text("runbook_id")}: version {stored.Text("version")}{(stored.IsTrue("unchanged") ? ", unchanged" : "")}{uses}"
        );
        foreach (var user in stored.Items("used_by").Select(JsonRead.Shown))
            call.Printer.Remark($"{user} still uses an earlier version; to update it: {Command(user.Split(' ')[^1])}");
        foreach (var warning in stored.Items("warnings")) call.Printer.Remark("warning: " + JsonRead.Shown(warning));
    }

    /// <summary>Prints the runbooks that a saved runbook uses, with the command that updates each outdated one.</summary>
    internal static void PrintUses(Printer printer, JsonElement runbook)
    {
        foreach (var use in runbook.Items("uses"))
        {
            var through = use.Items("through").Select(JsonRead.Shown).ToList();
            var newest = use.Text("newest_version");
            var state = newest.Length == 0 ? ", which was removed"
                : newest == use.Text("version") ? ""
                : $"; to update to version {newest}: {Command([.. Enumerable.Reverse(through), runbook.Text("runbook_id")])}";
            var way = through.Count == 0 ? "" : $" through {string.Join(" and ", through)}";
            printer.Remark($"uses {use.Text("runbook_id")} version {use.Text("version")}{way}{state}");
        }
    }

    private static string Command(params string[] ids) => $"{ThisCommand.Name} runbook refresh {string.Join(' ', ids)}";

    private static bool IsDirect(JsonElement use) => !use.Items("through").Any();
}
