using Cavra.Actors.Application.Teams;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Domain.Sessions.Undo;
using Cavra.Actors.Identity;
using Cavra.Actors.Operations;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.ReversibleChanges;

/// <summary>Builds the request for the run that reverses some changes.</summary>
public sealed class UndoRequestBuilder(UndoHistoryReader history, RunAuthorizer access, IClusterFormat format, TimeProvider time)
{
    /// <summary>Selects the changes of one run. Returns null if the run does not exist.</summary>
    /// <param name="ticket">The new run's ticket, or null for that of the finished run.</param>
    public async Task<UndoSelection?> SelectRunAsync(Actor actor, SessionId id, string? ticket, CancellationToken cancellationToken)
    {
        if (await history.LoadAsync(actor.Tenant, [id], cancellationToken) is not [var run])
            return null;
        var finder = await history.CreateFinderAsync([run], cancellationToken);
        var changes = finder.ListChanges(run).ToLookup(IsUndoneWithRun);
        if (FindProblem(run, finder, changes[true].Any()) is { } problem)
            return UndoSelection.Refuse(ApiError.NothingToUndo, problem);
        if (finder.ActiveUndo is { } active)
            return UndoSelection.RefuseAsBusy(active);

        var request = await BuildAsync(actor, [.. changes[true]], [run], cancellationToken);
        request = request with { Undo = request.Undo! with { RemainingSteps = [.. changes[false].Select(change => change.Step.Number)] } };
        return new(ticket is null ? request : request with { TicketId = ticket, IsTicketGenerated = false }, null);
    }

    /// <param name="changes">The changes to reverse, newest first.</param>
    /// <param name="loaded">Runs that need not be loaded again, including those of the changes.</param>
    internal async Task<PlanRequest> BuildAsync(Actor actor, List<RunChange> changes, List<Session> loaded, CancellationToken cancellationToken)
    {
        var runs = changes.Select(change => change.Run).DistinctBy(run => run.Id).ToList();
        var newest = runs[0];
        var restarts = LaterRestartFinder.Find(changes, await AddLaterRunsAsync(actor, changes, loaded, cancellationToken));
        var parts = UndoPartBuilder.Build(changes, restarts, canExtend: format.Level >= FormatLevel.Ninth);
        var generatesTicket = GeneratedTicket.IsGenerated(newest.TicketId);
        var strictest = runs.Concat(restarts.Select(restart => restart.Source.Run))
            .FirstOrDefault(run => run.Plan.EnvironmentProfile == EnvironmentProfile.ProdCritical, newest);
        return new()
        {
            Actor = actor,
            TicketId = generatesTicket ? GeneratedTicket.ForUndo(newest.Id) : newest.TicketId,
            IsTicketGenerated = generatesTicket,
            RunbookId = PlannedUndo.RunbookId,
            EnvironmentProfile = strictest.Plan.EnvironmentProfile,
            Undo = new(string.Join('\n', runs.Select(run => run.Plan.Title).Reverse()), parts, [])
            {
                Runbook = new(newest.Plan.RunbookId, newest.Plan.RunbookVersion, Owner: null),
            },
        };
    }

    /// <summary>A runbook's written rollbacks are meant for a failure, so only the undo of a job runs them.</summary>
    private bool IsUndoneWithRun(RunChange change)
    {
        if (!change.IsWritten)
            return UndoableChangeFinder.IsAutomatic(change.Step);
        return format.Level >= FormatLevel.Ninth && change.Run.Plan.RunbookId == AdHocCommand.RunbookId
            && UndoableChangeFinder.FindProblem(change, time.GetUtcNow()) is null;
    }

    private string? FindProblem(Session run, UndoableChangeFinder finder, bool hasChanges)
    {
        if (run.Plan.RunbookId == PlannedUndo.RunbookId && (!run.Ended || !hasChanges))
            return $"Run {run.Id} is itself an undo, and {(run.Ended ? "cannot be undone" : "has not finished")}.";
        var latest = finder.ListChanges(run).FirstOrDefault();
        if (!run.Ended && latest is null)
            return $"Run {run.Id} has not finished, and has nothing to undo yet. To stop it, cancel it.";
        if (!run.Ended)
            return $"Run {run.Id} has not finished. Roll it back instead.";
        if (!hasChanges && finder.FindCompletingUndo(run) is { } undo)
            return $"Run {undo} has already undone run {run.Id}.";
        if (!hasChanges && latest is not null)
        {
            var reason = UndoableChangeFinder.FindProblem(latest, time.GetUtcNow()) ?? "only the undo of its whole ticket runs its written rollback";
            return $"Step {latest.Step.Number} of run {run.Id} cannot be undone: {reason}.";
        }

        if (!hasChanges)
            return $"Run {run.Id} left no changes in place that can be undone.";
        return UndoableChangeFinder.GetDeadline(run) <= time.GetUtcNow() ? $"The saved copies of run {run.Id} have expired." : null;
    }

    /// <summary>Returns the runs whose restarts the actor may repeat.</summary>
    private async Task<List<Session>> AddLaterRunsAsync(
        Actor actor, List<RunChange> changes, List<Session> loaded, CancellationToken cancellationToken)
    {
        var runs = loaded.ToList();
        foreach (var ticket in changes.Where(change => change.Hosts is not [null]).GroupBy(change => change.Run.TicketId, StringComparer.Ordinal))
        {
            var start = ticket.Min(change => change.StartedAt);
            var listed = await history.ListTicketAsync(actor, ticket.Key, cancellationToken);
            var later = listed.Where(run => run.CompletedAt is null || run.CompletedAt >= start).Select(run => run.SessionId);
            runs.AddRange(await history.LoadVisibleAsync(actor, [.. later.Except(loaded.Select(run => run.Id))], cancellationToken));
        }

        var permissions = await access.LoadAsync(actor.Tenant, runs.Select(run => run.Id), cancellationToken);
        return runs.FindAll(run => permissions.CheckControl(actor, run.Id) is null);
    }
}
