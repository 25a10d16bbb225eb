using System.Collections.Concurrent;
using Cavra.Actors.Access;
using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Identity;
using Cavra.Actors.Investigations;
using Cavra.Actors.Policy.Teams;
using Cavra.Actors.Queries;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Teams;

/// <summary>Applies the access list to stored runs and investigations, using the current entries and labels.</summary>
public sealed class RunAuthorizer(AccessMapProvider maps, IAccessStore store, TimeProvider time)
{
    private readonly ConcurrentDictionary<TenantId, ScopeIndex> _indexes = new();

    /// <summary>Returns whether any run can be hidden from the actor.</summary>
    public bool IsLimited(Actor actor) => maps.HasEntries(actor.Tenant) && !actor.HasRole(Roles.Auditor);

    /// <summary>Loads the scopes of some runs, to decide on actions on them.</summary>
    public async ValueTask<RunPermissions> LoadAsync(TenantId tenant, IEnumerable<SessionId> runs, CancellationToken cancellationToken)
    {
        if (!maps.HasEntries(tenant)) return RunPermissions.Open;
        var scopes = await store.GetScopesAsync(tenant, runs, cancellationToken);
        return new(await maps.GetMapForAsync(tenant, scopes.Values), scopes);
    }

    public async ValueTask<bool> CanViewAsync(Actor actor, SessionId run, CancellationToken cancellationToken) =>
        !IsLimited(actor) || (await LoadAsync(actor.Tenant, [run], cancellationToken)).CanView(actor, run);

    /// <summary>Removes the items that belong to hidden runs.</summary>
    /// <param name="getRun">Returns an item's run, or null if it has none.</param>
    public async ValueTask<ImmutableArray<T>> FilterAsync<T>(
        Actor actor, ImmutableArray<T> items, Func<T, SessionId?> getRun, CancellationToken cancellationToken)
    {
        if (items.IsEmpty || !IsLimited(actor)) return items;
        var permissions = await LoadAsync(actor.Tenant, items.Select(getRun).OfType<SessionId>(), cancellationToken);
        return items.RemoveAll(item => getRun(item) is { } run && !permissions.CanView(actor, run));
    }

    /// <summary>Returns the value of <see cref="SessionFilter.VisibleScopes"/> for the actor.</summary>
    public async ValueTask<IReadOnlyList<long>?> ListVisibleScopesAsync(Actor actor, CancellationToken cancellationToken)
    {
        if (!IsLimited(actor)) return null;
        return await _indexes.GetOrAdd(actor.Tenant, tenant => new(tenant, store, maps, time)).ListVisibleAsync(actor, cancellationToken);
    }

    public async ValueTask<SessionFilter> RestrictAsync(Actor actor, SessionFilter filter, CancellationToken cancellationToken) =>
        filter with { VisibleScopes = await ListVisibleScopesAsync(actor, cancellationToken) };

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
}
