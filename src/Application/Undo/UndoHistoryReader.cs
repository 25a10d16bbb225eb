using System.Collections.Concurrent;
using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Domain.Sessions.Undo;
using Cavra.Actors.Domain.Sessions.Views;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Application.Undo;

/// <summary>Loads the runs that an undo depends on. A finished run never changes, so only the undo runs tell what has been undone.</summary>
public sealed class UndoHistoryReader(ISessionReader reader, RunAuthorizer access, ServiceAccountAuthorizer accounts, TimeProvider time)
{
    public const int MaxRuns = 1000;
    private const int MaxOtherUndos = 200;
    private const int MaxCachedMarks = 10_000;

    /// <summary>An undo is created a moment after its deadline was checked, possibly by a server with another clock.</summary>
    private static readonly TimeSpan ClockMargin = TimeSpan.FromHours(1);

    /// <summary>A list does not have the lifetime of each run's saved copies.</summary>
    private static readonly TimeSpan MaxListedUndoDelay = TimeSpan.FromDays(90);

    /// <summary>This outcome is final, so a list that is polled does not replay its runs again.</summary>
    private readonly ConcurrentDictionary<SessionId, UndoMark> _fullyUndone = new();

    /// <summary>Returns the view without its offer to undo, if the run has been undone. Also marks an offer that has expired.</summary>
    public async ValueTask<SessionView> MarkIfUndoneAsync(SessionView view, CancellationToken cancellationToken)
    {
        if (view is { UndoableUntil: null, Recap: null or { Outcome: null } }) return view;
        var recap = view.Recap ?? new();
        if (view.UndoableUntil <= time.GetUtcNow()) recap = recap with { Undo = UndoRecap.Expired };
        var marks = await FindMarksAsync([view], view.UndoableUntil ?? view.CompletedAt + PlannedUndo.DefaultLifetime, cancellationToken);
        if (!marks.TryGetValue(view.SessionId, out var mark)) return view with { Recap = recap };
        if (mark.CompletingUndo is { } undo && view.UndoableUntil is not null) view = view with { UndoableUntil = null, UndoneBy = undo };
        recap = recap.WithOutcome(mark.Outcome, mark.Result);
        if (view.UndoneBy is not null || mark.Outcome == RunOutcome.Undone)
            recap = recap with { Undo = new("undone", recap.Label!) { Detail = $"by run {view.UndoneBy ?? mark.LatestUndo}" } };
        return view with { Recap = recap };
    }

    /// <summary>Corrects the outcomes in a page of one tenant's runs.</summary>
    public async Task<ImmutableArray<SessionView>> MarkUndoneAsync(ImmutableArray<SessionView> views, CancellationToken cancellationToken)
    {
        var finished = views.RemoveAll(view => view.CompletedAt is null);
        var marks = await FindMarksAsync(finished, finished.Max(view => view.CompletedAt) + MaxListedUndoDelay, cancellationToken);
        return [.. views.Select(Mark)];

        SessionView Mark(SessionView view) =>
            marks.TryGetValue(view.SessionId, out var mark) ? view with { Recap = (view.Recap ?? new()).WithOutcome(mark.Outcome) } : view;
    }

    internal async Task<UndoableChangeFinder> CreateFinderAsync(List<Session> runs, CancellationToken cancellationToken)
    {
        if (runs.Count == 0)
            return new([]);
        var since = runs.Min(run => run.CreatedAt);
        var until = runs.Max(UndoableChangeFinder.GetDeadline);
        return new(await LoadUndosAsync(runs[0].Tenant, [.. runs.Select(run => run.Id)], since, until, cancellationToken));
    }

    /// <summary>Loads the undos that can have reversed a change older than one of the runs.</summary>
    internal async Task<RevivedChangeFinder> CreateRevivalFinderAsync(List<Session> runs, CancellationToken cancellationToken)
    {
        if (runs.Count == 0)
            return new([], []);
        var tenant = runs[0].Tenant;
        var since = runs.Min(run => run.CreatedAt) - ClockMargin;
        var page = await reader.ListSessionsAsync(
            tenant, new() { RunbookId = PlannedUndo.RunbookId, Since = since, Limit = MaxOtherUndos, IncludeSteps = false }, cancellationToken);
        var undos = await LoadAsync(tenant, page.Items.Select(view => view.SessionId), cancellationToken);
        var places = runs.SelectMany(run => run.Plan.Steps).SelectMany(ActivationRules.ListPlaces).ToHashSet(StringComparer.Ordinal);
        var sources = undos.SelectMany(undo => undo.Plan.Steps).Where(step => places.Overlaps(ActivationRules.ListPlaces(step)))
            .SelectMany(step => UndoneSteps.ListForStep(step)).Select(undone => undone.Run).Distinct().Take(MaxRuns);
        return new(undos, await LoadAsync(tenant, sources, cancellationToken));
    }

    /// <summary>Lists the ticket's newest runs that the actor can see, and one more than <see cref="MaxRuns"/> if there are too many.</summary>
    internal async Task<ImmutableArray<SessionView>> ListTicketAsync(Actor actor, string ticket, CancellationToken cancellationToken)
    {
        var filter = await access.RestrictAsync(actor, new() { TicketId = ticket, Limit = MaxRuns + 1, IncludeSteps = false }, cancellationToken);
        return (await reader.ListSessionsAsync(actor.Tenant, filter, cancellationToken)).Items;
    }

    /// <summary>Loads those of the runs that exist and that the actor can see.</summary>
    internal async Task<List<Session>> LoadVisibleAsync(Actor actor, ImmutableArray<SessionId> ids, CancellationToken cancellationToken)
    {
        var runs = await LoadAsync(actor.Tenant, await access.FilterAsync(actor, ids, id => id, cancellationToken), cancellationToken);
        return runs.FindAll(run => accounts.CanViewEnvironment(actor, run.Plan.Environment));
    }

    internal async Task<List<Session>> LoadAsync(TenantId tenant, IEnumerable<SessionId> ids, CancellationToken cancellationToken)
    {
        var runs = new List<Session>();
        foreach (var id in ids)
        {
            if (await reader.LoadSnapshotAsync(tenant, id, null, cancellationToken) is { } snapshot)
                runs.Add(((SessionSnapshot)snapshot).Session);
        }

        return runs;
    }

    private async Task<List<Session>> LoadUndosAsync(
        TenantId tenant, HashSet<SessionId> runs, DateTimeOffset since, DateTimeOffset until, CancellationToken cancellationToken)
    {
        var ids = await reader.FindUndosAsync(tenant, runs, since - ClockMargin, until + ClockMargin, cancellationToken);
        return await LoadAsync(tenant, ids, cancellationToken);
    }

    private async Task<Dictionary<SessionId, UndoMark>> FindMarksAsync(
        ImmutableArray<SessionView> views, DateTimeOffset? until, CancellationToken cancellationToken)
    {
        Dictionary<SessionId, UndoMark> marks = [];
        if (until is null) return marks;
        HashSet<SessionId> unknown = [];
        foreach (var id in views.Select(view => view.SessionId))
        {
            if (_fullyUndone.TryGetValue(id, out var known)) marks[id] = known;
            else unknown.Add(id);
        }

        if (unknown.Count == 0) return marks;
        var tenant = views[0].TenantId;
        var undos = await LoadUndosAsync(tenant, unknown, views.Min(view => view.CreatedAt), until.Value, cancellationToken);
        unknown.IntersectWith(undos.SelectMany(undo => undo.Plan.Steps).SelectMany(step => UndoneSteps.ListForStep(step), (_, part) => part.Run));
        var finder = new UndoableChangeFinder(undos);
        foreach (var run in await LoadAsync(tenant, unknown, cancellationToken))
        {
            if (finder.FindMark(run) is not { } mark) continue;
            marks[run.Id] = mark;
            if (_fullyUndone.Count >= MaxCachedMarks) _fullyUndone.Clear();
            if (mark.Outcome == RunOutcome.Undone && finder.ActiveUndo is null) _fullyUndone[run.Id] = mark;
        }

        return marks;
    }
}
