using System.Collections.Concurrent;
using Cavra.Actors.Access;
using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Identity;
using Cavra.Actors.Investigations;
using Cavra.Actors.Policy.Teams;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Teams;

/// <summary>Applies the access list to stored runs and investigations, using the current entries and labels.</summary>
public sealed class RunAuthorizer(AccessMapProvider maps, IAccessStore store, RunPrivacy privacy, TimeProvider time)
{
    private const int PageSize = 200;

    private readonly ConcurrentDictionary<TenantId, ScopeIndex> _indexes = new();

    /// <summary>Returns whether the access list can hide anything from the actor.</summary>
    public bool IsLimited(Actor actor) => maps.HasEntries(actor.Tenant) && !actor.HasRole(Roles.Auditor);

    /// <summary>Returns whether any run can be hidden from the actor, by the access list or because it is private.</summary>
    public static bool CanHideRuns(Actor actor) => !actor.HasRole(Roles.Auditor);

    /// <summary>Loads the scopes of some runs, to decide on actions on them.</summary>
    public async ValueTask<RunPermissions> LoadAsync(TenantId tenant, IEnumerable<SessionId> runs, CancellationToken cancellationToken)
    {
        var scopes = await store.GetScopesAsync(tenant, runs, cancellationToken);
        return new(await maps.GetMapForAsync(tenant, scopes.Values), scopes);
    }

    public async ValueTask<bool> CanViewAsync(Actor actor, SessionId run, CancellationToken cancellationToken) =>
        await FilterAsync<SessionId>(actor, [run], id => id, cancellationToken) is [_];

    public async ValueTask<bool> CanViewAsync(Actor actor, SessionId run, RunPermissions permissions, CancellationToken cancellationToken) =>
        permissions.CanView(actor, run)
        && (!permissions.IsPrivate(run) || permissions.Matches(run, await privacy.CreateFilterAsync(actor, cancellationToken)));

    /// <summary>Removes the items that belong to hidden runs.</summary>
    /// <param name="getRun">Returns an item's run, or null if it has none.</param>
    public async ValueTask<ImmutableArray<T>> FilterAsync<T>(
        Actor actor, ImmutableArray<T> items, Func<T, SessionId?> getRun, CancellationToken cancellationToken)
    {
        if (items.IsEmpty || !CanHideRuns(actor)) return items;
        var permissions = await LoadAsync(actor.Tenant, items.Select(getRun).OfType<SessionId>(), cancellationToken);
        var filter = await privacy.CreateFilterAsync(actor, cancellationToken);
        return items.RemoveAll(item => getRun(item) is { } run && !(permissions.CanView(actor, run) && permissions.Matches(run, filter)));
    }

    /// <summary>Removes the steps of hidden runs from a host's history. Whoever may view the host still sees who changed it, and when.</summary>
    public async Task<ImmutableArray<HostStep>> FilterHistoryAsync(
        Actor actor, string host, ImmutableArray<HostStep> steps, CancellationToken cancellationToken)
    {
        var visible = await FilterAsync(actor, steps, step => step.SessionId, cancellationToken);
        var scope = AccessScope.ForTarget(TargetKindNames.Host, host);
        if (visible.Length == steps.Length || !(await maps.GetMapForAsync(actor.Tenant, scope)).CanReadDefinition(actor, scope)) return visible;
        var changes = steps.Except(visible)
            .Where(step => step is { IsRead: false, Outcome: not StepOutcome.NotRun })
            .Select(step => step with { Restricted = true, TicketId = "", RunbookId = "", StepName = "A step of a restricted run", Detail = null });
        return [.. visible.Concat(changes).OrderByDescending(step => (step.At, step.SessionId.Value, step.StepNumber, step.Attempt))];
    }

    /// <summary>Returns the value of <see cref="SessionFilter.VisibleScopes"/> for the actor.</summary>
    public async ValueTask<IReadOnlyList<long>?> ListVisibleScopesAsync(Actor actor, CancellationToken cancellationToken)
    {
        if (!CanHideRuns(actor)) return null;
        var filter = await privacy.CreateFilterAsync(actor, cancellationToken);
        return await GetIndex(actor).ListVisibleAsync(actor, filter, cancellationToken);
    }

    public async ValueTask<SessionFilter> RestrictAsync(Actor actor, SessionFilter filter, CancellationToken cancellationToken) =>
        filter with { VisibleScopes = await ListVisibleScopesAsync(actor, cancellationToken) };

    /// <summary>Counts the matching runs that the actor may not see.</summary>
    public async Task<int> CountHiddenAsync(Actor actor, ISessionReader sessions, SessionFilter filter, CancellationToken cancellationToken)
    {
        if (!CanHideRuns(actor)) return 0;
        var all = await sessions.CountByStateAsync(actor.Tenant, filter, cancellationToken);
        var visible = await sessions.CountByStateAsync(actor.Tenant, await RestrictAsync(actor, filter, cancellationToken), cancellationToken);
        return Math.Max(0, all.Items.Sum(state => state.Count) - visible.Items.Sum(state => state.Count));
    }

    /// <summary>Counts the matching runs that the actor may see, but not with all of their output.</summary>
    public async Task<int> CountWithheldAsync(Actor actor, ISessionReader sessions, SessionFilter filter, CancellationToken cancellationToken)
    {
        if (!CanHideRuns(actor)) return 0;
        var isVisible = await privacy.CreateFilterAsync(actor, cancellationToken);
        var scopes = await GetIndex(actor)
            .ListVisibleAsync(actor, (map, scope) => scope.HasPrivateOutput && isVisible(map, scope), cancellationToken);
        filter = filter with { VisibleScopes = scopes, IncludeSteps = false, Limit = PageSize };
        var count = 0;
        do
        {
            var page = await sessions.ListSessionsAsync(actor.Tenant, filter, cancellationToken);
            count += (await privacy.FindWithheldAsync(actor, page.Items.Select(run => run.SessionId), cancellationToken)).Count;
            filter = filter with { Cursor = page.NextCursor };
        }
        while (filter.Cursor is not null);
        return count;
    }

    /// <summary>
    /// Returns a refusal for each investigation that belongs to another team, because its opener has run something there that is hidden from the
    /// actor. Other people's runs do not count, so that joining an incident locks nobody out.
    /// </summary>
    public async ValueTask<IReadOnlyDictionary<SessionId, Refusal>> FindForeignAsync(
        Actor actor, IReadOnlyList<Investigation> investigations, CancellationToken cancellationToken)
    {
        var foreign = new Dictionary<SessionId, Refusal>();
        if (!IsLimited(actor)) return foreign;
        var scopes = await store.GetOpenerScopesAsync(
            actor.Tenant, [.. investigations.Where(investigation => investigation.OpenedBy != actor.Subject)], cancellationToken);
        var map = await maps.GetMapForAsync(actor.Tenant, scopes.SelectMany(group => group));
        foreach (var group in scopes)
        {
            if (group.FirstOrDefault(scope => !map.Allows(actor, AccessPermission.View, scope)) is not { } hidden) continue;
            var groups = map.ListGroups(map.GetGrant(AccessPermission.View, hidden).Entries);
            foreign[group.Key] = AccessDescriber.CreateRefusal(groups, "read or change this investigation's notes");
        }

        return foreign;
    }

    /// <summary>Returns a refusal if the investigation belongs to another team.</summary>
    public async ValueTask<Refusal?> RefuseIfForeignAsync(Actor actor, Investigation investigation, CancellationToken cancellationToken) =>
        (await FindForeignAsync(actor, [investigation], cancellationToken)).Values.FirstOrDefault();

    private ScopeIndex GetIndex(Actor actor) => _indexes.GetOrAdd(actor.Tenant, tenant => new(tenant, store, maps, time));
}
