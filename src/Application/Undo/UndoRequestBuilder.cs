using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Domain.Sessions.Undo;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy.Plans.Privacy;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Undo;

/// <summary>Builds the request for the run that reverses some changes.</summary>
public sealed class UndoRequestBuilder(
    UndoHistoryReader history, RunAuthorizer access, ServiceAccountAuthorizer accounts, TimeProvider time)
{
    internal const int MaxListedChanges = 1000;

    /// <summary>Selects the changes of one finished or paused run. Returns null if the run does not exist.</summary>
    /// <param name="ticket">The new run's ticket, or null for that of the finished run.</param>
    public async Task<UndoSelection?> SelectRunAsync(Actor actor, SessionId id, string? ticket, CancellationToken cancellationToken)
    {
        if (await history.LoadAsync(actor.Tenant, [id], cancellationToken) is not [var run])
            return null;
        var finder = await history.CreateFinderAsync([run], cancellationToken);
        var revivals = await history.CreateRevivalFinderAsync([run], cancellationToken);
        var changes = finder.ListChanges(run).ToLookup(change => IsUndoneWithRun(change) && revivals.FindProblem(change) is null);
        if (!changes[true].Any() && changes[false].Select(revivals.FindProblem).OfType<string>().FirstOrDefault() is { } revival)
            return UndoSelection.Refuse(ApiError.NothingToUndo, $"Run {run.Id} stays, because {revival}.");
        if (FindProblem(run, finder, changes[true].Any()) is { } problem)
            return UndoSelection.Refuse(ApiError.NothingToUndo, problem);
        if (finder.ActiveUndo is { } active)
            return UndoSelection.RefuseAsBusy(active);
        if (!run.Ended && await CheckCancellationAsync(actor, run, cancellationToken) is { } denial)
            return new(null, denial);

        var undone = changes[true].ToList();
        var kept = KeptObjectSelector.Apply(undone, selectionIds: null);
        if (undone.Count == 0)
            return UndoSelection.Refuse(
                ApiError.NothingToUndo, $"Run {run.Id} created only what can hold data. Select it with `cavra run undo --all`.");
        if (!finder.HasUnappliedRestore(undone))
            undone.RemoveAll(NeedlessRestartRules.ListWritten(undone).Contains);
        if (undone.Count == 0)
            return UndoSelection.Refuse(ApiError.NothingToUndo, $"Run {run.Id} needs no undo: {NeedlessRestartRules.Reason}.");

        var staying = changes[false].Select(change => change.ToRemaining(revivals.FindProblem(change) ?? ExplainRemaining(change)));
        var selection = await BuildAsync(actor, undone, [run], staying.Concat(kept), leftOut: [], revivals, cancellationToken);
        var steps = selection.Remaining.Except(kept).Where(change => change.SessionId == id).Select(change => change.StepNumber);
        var paused = run.Ended ? null : new PausedRun(id, run.PausedSeq);
        var request = selection.Request! with { Undo = selection.Request.Undo! with { RemainingSteps = [.. steps], PausedRun = paused } };
        return selection with { Request = ticket is null ? request : request with { TicketId = ticket, IsTicketGenerated = false } };
    }

    /// <param name="changes">The changes to reverse, newest first.</param>
    /// <param name="loaded">Runs that need not be loaded again, including those of the changes.</param>
    /// <param name="staying">The other changes of the selected runs.</param>
    internal async Task<UndoSelection> BuildAsync(
        Actor actor, List<RunChange> changes, List<Session> loaded, IEnumerable<RemainingChange> staying, HashSet<RunChange> leftOut,
        RevivedChangeFinder revivals, CancellationToken cancellationToken)
    {
        var runs = await AddLaterRunsAsync(actor, changes, loaded, cancellationToken);
        var permissions = await access.LoadAsync(actor.Tenant, runs.Select(run => run.Id), cancellationToken);
        var controlled = runs.FindAll(
            run => permissions.CheckControl(actor, run.Id) is null && accounts.CheckScope(actor, run.Plan.RunbookId, null) is null);
        var outline = new UndoOutline(changes, controlled, leftOut);
        var finder = await history.CreateFinderAsync(runs, cancellationToken);
        var later = outline.SelectLaterChanges(runs.Where(run => run.Plan.RunbookId != PlannedUndo.RunbookId).SelectMany(finder.ListChanges));
        var newest = changes[0].Run;
        var titles = changes.DistinctBy(change => change.Run.Id).Select(change => change.Run.Plan.Title).Reverse();
        var parts = outline.BuildParts(finder.HasUnappliedRestore(changes));
        var kept = later.Union(leftOut).ToList();
        parts = [.. parts.Select(part => StayingChangeFinder.AddTo(part, changes, kept))];
        parts = [.. parts.Select(part => revivals.AddEarlierUndo(part, changes))];
        var undo = new UndoableChanges(string.Join('\n', titles), parts, [])
        {
            Warnings = [.. new UndoWarningFormatter(changes).ListWarnings(later)],
            HasPrivateData = changes.Exists(change => HasPrivateData(change.Run.Plan)),
        };
        var unselected = later.Select(change => change.ToRemaining("it ran later, and may have used what this undo removes"));
        var repeated = outline.Repeated.Select(change => (change.Run.Id, change.Step.Number));
        var remaining = staying.Concat(unselected).ExceptBy(repeated, change => (change.SessionId, change.StepNumber));
        return new(CreateRequest(actor, newest, outline, undo), null)
        {
            Remaining = [.. remaining.Take(MaxListedChanges)],
            WarnedRuns = later.Count <= UndoWarningFormatter.MaxNamedChanges ? [.. later.Select(change => change.Run.Id)] : [],
        };
    }

    private async Task<Refusal?> CheckCancellationAsync(Actor actor, Session run, CancellationToken cancellationToken)
    {
        var permissions = await access.LoadAsync(actor.Tenant, [run.Id], cancellationToken);
        return permissions.CheckControl(actor, run.Id) ?? accounts.CheckScope(actor, run.Plan.RunbookId, run.Plan.Environment);
    }

    private static bool HasPrivateData(SessionPlan plan) => plan.PrivateTo is not null || plan.Steps.Any(PrivacyPlanner.ReceivesData);

    private static PlanRequest CreateRequest(Actor actor, Session newest, UndoOutline outline, UndoableChanges undo)
    {
        var generatesTicket = GeneratedTicket.IsGenerated(newest.TicketId);
        var strictest = outline.Sources.Select(change => change.Run)
            .FirstOrDefault(run => run.Plan.EnvironmentProfile == EnvironmentProfile.ProdCritical, newest);
        return new()
        {
            Actor = actor,
            TicketId = generatesTicket ? GeneratedTicket.ForUndo(newest.Id) : newest.TicketId,
            IsTicketGenerated = generatesTicket,
            RunbookId = PlannedUndo.RunbookId,
            EnvironmentProfile = strictest.Plan.EnvironmentProfile,
            Undo = undo,
        };
    }

    private string ExplainRemaining(RunChange change) =>
        UndoableChangeFinder.FindProblem(change, time.GetUtcNow()) ?? "only the undo of its whole ticket runs its written rollback";

    /// <summary>A runbook's written rollbacks are meant for a failure, so only the undo of a job runs them.</summary>
    private bool IsUndoneWithRun(RunChange change)
    {
        if (!change.IsWritten)
            return UndoableChangeFinder.IsAutomatic(change.Step);
        return change.Run.Plan.RunbookId == AdHocCommand.RunbookId && UndoableChangeFinder.FindProblem(change, time.GetUtcNow()) is null;
    }

    private string? FindProblem(Session run, UndoableChangeFinder finder, bool hasChanges)
    {
        if (SampleRunRules.IsSample(run))
            return $"Run {run.Id} is sample data, and changed nothing.";
        if (run.Plan.RunbookId == PlannedUndo.RunbookId && (!run.Ended || !hasChanges))
            return $"Run {run.Id} is itself an undo, and {(run.Ended ? "cannot be undone" : "has not finished")}.";
        var latest = finder.ListChanges(run).FirstOrDefault();
        if (!run.Ended && latest is null)
            return $"Run {run.Id} has not finished, and has nothing to undo yet. To stop it, cancel it.";
        if (!run.Ended && run.State != SessionState.Paused)
            return $"Run {run.Id} has not finished. Roll it back instead, or pause it and undo again.";
        if (!run.Ended && PausedRunUndoRules.FindObstacle(run) is { } obstacle)
            return obstacle;
        if (!hasChanges && finder.FindCompletingUndo(run) is { } undo)
            return $"Run {undo} has already undone run {run.Id}.";
        if (!hasChanges && latest is not null)
            return $"{char.ToUpperInvariant(latest.Label[0])}{latest.Label[1..]} cannot be undone: {ExplainRemaining(latest)}.";
        if (!hasChanges)
            return $"Run {run.Id} left no changes in place that can be undone.";
        return UndoableChangeFinder.GetDeadline(run) <= time.GetUtcNow() ? $"The saved copies of run {run.Id} have expired." : null;
    }

    private async Task<List<Session>> AddLaterRunsAsync(
        Actor actor, List<RunChange> changes, List<Session> loaded, CancellationToken cancellationToken)
    {
        var runs = loaded.ToList();
        foreach (var ticket in changes.GroupBy(change => change.Run.TicketId, StringComparer.Ordinal))
        {
            var start = ticket.Min(change => change.StartedAt);
            var listed = await history.ListTicketAsync(actor, ticket.Key, cancellationToken);
            var later = listed.Where(run => run.CompletedAt is null || run.CompletedAt >= start).Select(run => run.SessionId);
            runs.AddRange(await history.LoadVisibleAsync(actor, [.. later.Except(loaded.Select(run => run.Id))], cancellationToken));
        }

        return runs;
    }
}
