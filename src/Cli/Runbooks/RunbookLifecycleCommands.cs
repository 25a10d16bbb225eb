using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Runbooks;

/// <summary>Implements <c>cavra runbook retire</c>, <c>restore</c> and <c>remove</c>.</summary>
internal static class RunbookLifecycleCommands
{
    internal static Command CreateRetireCommand(CliContext context) =>
        CreateCommandWithReason(
            context,
            "retire",
            "Archive a runbook\nAn archived runbook is hidden from the runbook list and cannot be started. Its past runs are kept.",
            (call, id, request) => call.Client.Runbooks[id].Retire.PostAsync(request, call.CancellationToken));

    internal static Command CreateRestoreCommand(CliContext context) =>
        CreateCommandWithReason(
            context,
            "restore",
            "Restore an archived runbook",
            (call, id, request) => call.Client.Runbooks[id].Restore.PostAsync(request, call.CancellationToken));

    internal static Command CreateRemoveCommand(CliContext context)
    {
        var id = CreateIdArgument();
        var dependents = new DependentReporter();
        var command = new Command("remove", "Delete a runbook and all its versions (only if it has never run)") { id, dependents.YesOption };
        return command.WithApiHandler(context, "admin", async call =>
        {
            var runbook = call.Client.Runbooks[call.GetValue(id)];
            await dependents.ConfirmAsync(call, call.GetValue(id), runbook.Removal.Path);
            var removed = await runbook.DeleteAsync(call.CancellationToken);
            return call.Printer.PrintResponse(removed, $"{removed.RunbookId} {removed.State}");
        });
    }

    private static Command CreateCommandWithReason(
        CliContext context, string verb, string description, Func<ApiCommandContext, string, RunbookLifeRequest, Task<RunbookLifeAnswer>> send)
    {
        var id = CreateIdArgument();
        var reason = new Option<string?>("--reason", "-r")
        {
            Description = "Reason for archiving or restoring the runbook. While a runbook is archived, anyone who tries to start it sees the reason.",
            HelpName = "TEXT",
        };
        return new Command(verb, description) { id, reason }.WithApiHandler(context, "admin", async call =>
        {
            PrintStateChange(call, await send(call, call.GetValue(id), new() { Reason = call.GetValue(reason) }));
            return ExitCodes.Ok;
        });
    }

    private static void PrintStateChange(ApiCommandContext call, RunbookLifeAnswer response)
    {
        if (call.Printer.TryPrintJson(response)) return;
        call.Printer.PrintLine($"{response.RunbookId} {response.State}");
        foreach (var dependent in response.UsedBy)
            call.Printer.PrintStatus(PhraseFallback.IsRunbookReference(dependent)
                ? $"still used by {dependent}, which keeps its own copy of the steps; remove the reference before you save that runbook again"
                : $"still referenced by {dependent}, which can no longer start this runbook");
    }

    private static Argument<string> CreateIdArgument() => new("RUNBOOK") { Description = "Runbook ID" };
}
