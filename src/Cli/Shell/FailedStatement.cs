using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Runbooks.Databases;

namespace Cavra.Actors.Cli.Shell;

/// <summary>The statement at which a database's queue has stopped, without any change by its step.</summary>
/// <param name="Pending">The entries that have not taken effect.</param>
/// <param name="Position">The statement's position in its entry.</param>
internal sealed record FailedStatement(List<QueuedChange> Pending, QueuedChange Entry, int Position)
{
    /// <summary>Whether nothing else has failed with it, so that the run itself can go on.</summary>
    internal bool IsWholeStep { get; private init; }

    internal string Text => Entry.Sql!.Statements[Position];

    internal bool LeavesWork => Pending.Count > 1 || !EndsEntry;

    private bool EndsEntry => Entry.Sql is { IsAtomic: true } or { Statements.Length: 1 };

    /// <summary>Returns null unless one typed statement is known to have stopped the run.</summary>
    internal static async Task<FailedStatement?> FindAsync(ApiCommandContext call, SessionView run, List<QueuedChange> entries)
    {
        if (entries[0].Sql is not { Engine: var engine } || run.Steps.LastOrDefault(step => step.State == "failed") is not { } failed)
            return null;
        var isUnchanged = failed is { StepId.Length: > 0 } or { IsUnchanged: true } or { Outcome: "not_run" } or { Effect.Action: "read" };
        if (!isUnchanged || failed.Reason is not ("exit_code" or "expectation_failed") || run.Steps.Any(step => step.Rollback.Outcome.Length > 0))
            return null;

        var commands = run.Steps.Where(step => step.StepId.Length == 0).ToList();
        var sent = QueuedSql.ListSent(entries).ToList();
        var owner = commands.Find(step => step.StepNumber >= failed.StepNumber && step.Command.Text == failed.Command.Text);
        var own = owner is null ? sent : [.. sent.Skip(Count(commands.Where(step => step.StepNumber < owner.StepNumber))).Take(Count([owner]))];
        var number = own.Count(statement => statement.Position >= 0) == 1 ? own.Count : await ReadNumberAsync(call, run, failed);
        if (sent.Count != Count(commands) || number < 1 || number > own.Count || own[number - 1] is not { Position: >= 0 } found
            || commands.Exists(step => step.StepNumber > failed.StepNumber && step.Outcome.Length > 0))
            return null;
        var pending = sent.Skip(Count(commands.Where(step => step.StepNumber < failed.StepNumber))).Select(statement => statement.Entry);
        var result = new FailedStatement([.. pending.Distinct()], found.Entry, found.Position);
        return result with { IsWholeStep = failed.StepId.Length == 0 && result.EndsEntry && own.TrueForAll(other => other.Entry == found.Entry) };

        int Count(IEnumerable<StepView> steps) => steps.Sum(step => SqlScript.Parse(new() { Argv = [step.Command.Text] }, engine, out _).Length);
    }

    /// <summary>Returns the statement that has stopped a shared connection after some of its changes were committed, or null.</summary>
    internal static async Task<string?> FindPartialAsync(ApiCommandContext call, SessionView run, List<QueuedChange> entries)
    {
        var commands = run.Steps.Where(step => step.StepId.Length == 0).ToList();
        if (!QueuedSql.ShareConnection(entries) || commands is not [{ Outcome: "failed", IsUnchanged: false } failed])
            return null;

        var sent = QueuedSql.ListSent(entries).ToList();
        var number = await ReadNumberAsync(call, run, failed);
        return number > 0 && number < sent.Count ? sent[number - 1].Text : null;
    }

    /// <summary>Removes what the database's own client would have given up, and returns the entries that remain.</summary>
    internal List<QueuedChange> Skip()
    {
        if (EndsEntry)
            return [.. Pending.Except([Entry])];
        Entry.Sql = Entry.Sql! with { Statements = Entry.Sql.Statements.RemoveAt(Position) };
        Entry.Label = Entry.Request.Command = Entry.Sql.Text;
        return Pending;
    }

    private static async Task<int> ReadNumberAsync(ApiCommandContext call, SessionView run, StepView step)
    {
        var result = call.Client.Executions[run.SessionId].Steps[step.StepNumber].Result;
        try
        {
            var page = await result.GetAsync(new() { Page = 1 }, call.CancellationToken);
            while (page.HasMore)
                page = await result.GetAsync(new() { Page = page.Page + 1 }, call.CancellationToken);
            return (int)(page.FailedStatement ?? 0);
        }
        catch (CliFailureException error) when (error.Code is not null)
        {
            return 0;
        }
    }
}
