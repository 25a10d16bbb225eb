using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Runs;

/// <summary>Implements <c>cavra run undo</c>.</summary>
internal static class RunUndoCommand
{
    private const string Description = "Undo the changes of a run or a ticket\n"
        + "A new run shows what it would restore and which written rollbacks it would run, and waits for approval. A paused run is cancelled first.";

    internal static Command Create(CliContext context)
    {
        var id = new RunIdArgument("ID")
        {
            Description = "Run ID or ticket ID. A ticket ID selects the ticket's latest change.",
            Arity = ArgumentArity.ZeroOrOne,
            SkipsReads = true,
        };
        var all = new Option<string?>("--all") { Description = "Undo all of a ticket's changes, also with written rollbacks", HelpName = "TICKET" };
        var only = new Option<long[]>("--only") { Description = "With --all, undo only this run, even if an irreversible change followed (repeatable)", HelpName = "RUN" };
        var ticket = new Option<string?>("--ticket", "-t") { Description = "Ticket of the new run (default: the finished run's)", HelpName = "ID" };
        var reason = new Option<string?>("--reason", "-r") { Description = "Reason for undoing the run (shown to approvers)", HelpName = "TEXT" };
        var command = new Command("undo", Description) { id, all, only, ticket, reason };
        command.Validators.Add(result =>
        {
            var isJob = result.GetResult(all) is not null;
            var hasId = result.GetResult(id) is { Tokens.Count: > 0 };
            if (isJob == hasId)
                result.AddError("Specify either a run ID or --all TICKET.");
            else if (isJob && result.GetResult(ticket) is not null)
                result.AddError("--all cannot be combined with --ticket.");
            else if (!isJob && result.GetResult(only) is not null)
                result.AddError("--only requires --all TICKET.");
        });
        return RunStartCommand.AddStartHandler(context, command, async (call, key) =>
        {
            if (call.GetValue(all) is { } job)
                return await UndoTicketAsync(call, new() { TicketId = job, Reason = call.GetValue(reason) }, call.GetValue(only) ?? [], key);
            var request = new UndoRequest { TicketId = call.GetValue(ticket), Reason = call.GetValue(reason) };
            return await call.Client.Executions[call.GetValue(id)].Undo.PostAsync(request, new() { IdempotencyKey = key }, call.CancellationToken);
        }, shouldShowRequest: true);
    }

    /// <summary>A person gets the offer that <c>:undo</c> makes. A script gets the server's selection, unless that is empty.</summary>
    private static async Task<SessionView> UndoTicketAsync(ApiCommandContext call, JobUndoRequest request, long[] runs, string key)
    {
        if (runs.Length > 0)
            request.SessionIds = runs;
        else if (call.IsInteractive)
            await new UndoQuestion(call, AskAsync).SelectAsync(request);
        else
            return await JobUndoStarter.SendOrOfferWithheldAsync(call, request, key);
        return await JobUndoStarter.SendAsync(call, request, key);

        async Task<string?> AskAsync(string question) =>
            await TerminalPrompt.AskAsync(call.Context, question.TrimEnd(' ', ':'), call.CancellationToken, _ => null);
    }
}
