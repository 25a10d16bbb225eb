using Cavra.Actors.Access;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy.Teams;

namespace Cavra.Actors.Application.Teams;

/// <summary>Caches who may view each of a tenant's stored scopes, so that a list of runs can be filtered in SQL.</summary>
internal sealed class ScopeIndex(TenantId tenant, IAccessStore store, AccessMapProvider maps, TimeProvider time)
{
    // Until all stored runs have their scopes, lists leave out the oldest of them.
    private static readonly TimeSpan BackfillTimeout = TimeSpan.FromSeconds(5);

    private readonly Lock _lock = new();
    private readonly HashSet<long> _ids = [];
    private readonly List<StoredScope> _scopes = [];
    private readonly List<AccessGrant> _grants = [];
    private AccessMap? _map;
    private Task? _backfill;
    private Task _backfillWait = Task.CompletedTask;
    private long _position;

    public async Task<IReadOnlyList<long>> ListVisibleAsync(
        Actor actor, Func<AccessMap, AccessScope, bool> filter, CancellationToken cancellationToken)
    {
        await WaitForBackfillAsync();
        var (added, position) = await store.ListScopesAsync(tenant, Volatile.Read(ref _position), cancellationToken);
        await maps.GetMapForAsync(tenant, added.Select(stored => stored.Scope));
        int count;
        lock (_lock)
        {
            _scopes.AddRange(added.Where(stored => _ids.Add(stored.Id)));
            _position = position;
            count = _scopes.Count;
        }

        // This map knows the targets of all scopes so far, including those that concurrent requests have added.
        return SelectVisible(await maps.GetMapAsync(tenant), actor, filter, count);
    }

    private List<long> SelectVisible(AccessMap map, Actor actor, Func<AccessMap, AccessScope, bool> filter, int count)
    {
        var memberships = map.GetMemberships(actor);
        var visible = new List<long>();
        lock (_lock)
        {
            if (!ReferenceEquals(_map, map)) _grants.Clear();
            _map = map;
            for (var index = 0; index < count; index++)
            {
                if (index == _grants.Count) _grants.Add(map.GetGrant(AccessPermission.View, _scopes[index].Scope));
                if (_grants[index].Admits(memberships) && filter(map, _scopes[index].Scope)) visible.Add(_scopes[index].Id);
            }
        }

        return visible;
    }

    private Task WaitForBackfillAsync()
    {
        lock (_lock)
        {
            if (_backfill is { IsFaulted: false }) return _backfillWait;
            _backfill = store.AddMissingScopesAsync(tenant, CancellationToken.None);
            _backfillWait = WaitBrieflyAsync(_backfill);
            return _backfillWait;
        }
    }

    private async Task WaitBrieflyAsync(Task backfill)
    {
        try
        {
            await backfill.WaitAsync(BackfillTimeout, time);
        }
        catch (TimeoutException)
        {
            // It continues in the background.
        }
    }
}
