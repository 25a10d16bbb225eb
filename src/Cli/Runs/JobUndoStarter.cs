using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Runs;

/// <summary>Starts the one run that reverses a job, and prints the changes that stay.</summary>
internal static class JobUndoStarter
{
    internal static Task<SessionView> SendAsync(ApiCommandContext call, JobUndoRequest request, string key) =>
        call.Client.Executions.Undo.PostAsync(request, new() { IdempotencyKey = key }, call.CancellationToken);

    /// <summary>
    /// If a change without an undo protects all others, requests their undo anyway. A person approves every undo, and its request has the warning.
    /// </summary>
    internal static async Task<SessionView> SendOrOfferWithheldAsync(ApiCommandContext call, JobUndoRequest request, string key)
    {
        try
        {
            return await SendAsync(call, request, key);
        }
        catch (CliFailureException e) when (e.Code == ApiError.NothingToUndo)
        {
            var preview = new UndoPreviewRequest { TicketId = request.TicketId, AlsoUndo = [] };
            var offer = await call.Client.Executions.Undo.Preview.PostAsync(preview, call.CancellationToken);
            var withheld = offer.Changes.Where(change => change.SelectionId.Length > 0).ToList();
            if (withheld.Count == 0)
                throw;

            // Prefer what a terminal would select, which keeps the last copy of any data.
            if (withheld.Exists(change => change.IsSelected))
                request.AlsoUndo = [];
            else
                request.SessionIds = [.. withheld.Select(change => change.SessionId).Distinct()];
            var undo = await SendAsync(call, request, key + "-withheld");
            call.Printer.PrintStatus("warning: a later change cannot be undone, and may depend on what this undo reverses");
            return undo;
        }
    }

    /// <summary>Prints what a new run leaves out or repeats, if it is an undo.</summary>
    /// <param name="isRequestShown">Whether the approval request follows, which has the same warnings.</param>
    internal static void PrintWarnings(ApiCommandContext call, SessionView run, bool isRequestShown)
    {
        if (call.Printer.IsJson)
            return;
        if (!isRequestShown)
            StepDetailsPrinter.PrintUndoWarnings(call.Printer, run.RunbookId, run.Steps.SelectMany(step => step.Fields));
        PrintRemaining(call, run.NotUndone);
    }

    /// <summary>A queued line has a change for each of its hosts, which is printed once.</summary>
    internal static void PrintRemaining(ApiCommandContext call, IEnumerable<RemainingChange> changes)
    {
        foreach (var change in changes.DistinctBy(change => (change.SessionId, change.Name, change.Detail)))
            call.Printer.PrintLine($"not undone: run {change.SessionId}, “{change.Name}”: {change.Detail}");
    }
}
