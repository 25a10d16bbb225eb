using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Runbooks;

/// <summary>Implements <c>cavra runbook retire</c>, <c>restore</c> and <c>remove</c>.</summary>
internal static class RunbookLifeCommands
{
    internal static Command Retire(CliContext context) =>
        WithReason(context, "retire", "Archive a runbook so that it is hidden and cannot be started (its runs are kept)");

    internal static Command Restore(CliContext context) => WithReason(context, "restore", "Restore an archived runbook");

    internal static Command Remove(CliContext context)
    {
        var id = Id();
        return new Command("remove", "Delete all versions of a runbook that has never run") { id }.Acting(context, "admin", async call =>
        {
            Print(call, await call.Api.DeleteAsync(Path(call.Value(id)), call.Stop));
            return ExitCodes.Ok;
        });
    }

    private static Command WithReason(CliContext context, string verb, string description)
    {
        var id = Id();
        var reason = new Option<string?>("--reason", "-r")
        {
            Description = "Reason, shown to anyone who tries to start the runbook",
            HelpName = "TEXT",
        };
        return new Command(verb, description) { id, reason }.Acting(context, "admin", async call =>
        {
            Print(call, await call.Api.PostAsync($"{Path(call.Value(id))}/{verb}", json =>
            {
                if (call.Value(reason) is { } text) json.WriteString("reason", text);
            }, null, call.Stop));
            return ExitCodes.Ok;
        });
    }

    private static void Print(ApiCall call, JsonElement answer)
    {
        if (call.Printer.WroteJson(answer)) return;
        call.Printer.Line($"{answer.Text("runbook_id")} {answer.Text("state")}");
        foreach (var user in answer.Items("used_by").Select(JsonRead.Shown))
            call.Printer.Remark(user.StartsWith("runbook ", StringComparison.Ordinal)
                ? $"still used by {user}, which keeps its own copy of the steps; remove the reference before you save that runbook again"
                : $"still referenced by {user}, whose runs will be rejected");
    }

    private static Argument<string> Id() => new("RUNBOOK") { Description = "Runbook ID" };

    private static string Path(string id) => $"/api/v1/runbooks/{Uri.EscapeDataString(id)}";
}
