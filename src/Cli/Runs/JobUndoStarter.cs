using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Runs;

/// <summary>Starts the one run that reverses a job, and prints the changes that stay.</summary>
internal static class JobUndoStarter
{
    /// <param name="runIds">The runs to undo, or none for all runs of the ticket.</param>
    internal static async Task<SessionView> StartAsync(
        ApiCommandContext call, string? ticket, IReadOnlyCollection<long> runIds, string? reason = null)
    {
        var run = await SendAsync(call, ticket, runIds, reason, RunStartCommand.CreateIdempotencyKey());
        PrintWarnings(call, run);
        return run;
    }

    internal static Task<SessionView> SendAsync(ApiCommandContext call, string? ticket, IReadOnlyCollection<long> runIds, string? reason, string key)
    {
        var request = new JobUndoRequest { TicketId = ticket, SessionIds = runIds.Count == 0 ? null : runIds, Reason = reason };
        return call.Client.Executions.Undo.PostAsync(request, new() { IdempotencyKey = key }, call.CancellationToken);
    }

    /// <summary>Prints what a new run leaves out or repeats, if it is an undo.</summary>
    internal static void PrintWarnings(ApiCommandContext call, SessionView run)
    {
        if (call.Printer.IsJson)
            return;
        StepDetailsPrinter.PrintUndoWarnings(call.Printer, run.RunbookId, run.Steps.SelectMany(step => step.Fields));
        foreach (var change in run.NotUndone)
            call.Printer.PrintLine($"not undone: run {change.SessionId}, “{change.Name}”: {change.Detail}");
    }
}
