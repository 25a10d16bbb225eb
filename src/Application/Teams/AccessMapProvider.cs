using System.Collections.Concurrent;
using Cavra.Actors.Access;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.Teams;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Application.Teams;

/// <summary>Provides each tenant's <see cref="AccessMap"/> for its active policy and inventory.</summary>
public sealed class AccessMapProvider(PolicyDataProvider policy, InventoryDirectory inventory, IAccessStore store)
{
    private readonly ConcurrentDictionary<TenantId, ((string, long) Version, AccessMap Map)> _maps = new();

    public bool HasEntries(TenantId tenant) => !policy.GetForTenant(tenant).AccessRules.IsEmpty;

    public async ValueTask<AccessMap> GetMapAsync(TenantId tenant)
    {
        var active = policy.GetForTenant(tenant);
        if (active.AccessRules.IsEmpty) return AccessMap.Open;
        var version = (active.Revision, inventory.Version);
        if (_maps.TryGetValue(tenant, out var cached) && cached.Version == version) return cached.Map;
        var map = await BuildMapAsync(tenant, active);
        _maps[tenant] = (version, map);
        return map;
    }

    /// <summary>Returns the map, and first reloads the inventory if a scope has a target that another server may have just added.</summary>
    public async ValueTask<AccessMap> GetMapForAsync(TenantId tenant, params IEnumerable<AccessScope> scopes)
    {
        var map = await GetMapAsync(tenant);
        if (map.Rules.IsEmpty || scopes.SelectMany(scope => scope.Targets).All(map.Targets.ContainsKey)) return map;
        await RefreshInventoryAsync();
        return await GetMapAsync(tenant);
    }

    /// <summary>Builds the map of any policy, such as a proposed one.</summary>
    public async Task<AccessMap> BuildMapAsync(TenantId tenant, PolicyData data)
    {
        // Read the inventory first, so that a target that is deleted meanwhile is in at least one of the lists.
        var targets = ListTargets(tenant).ToDictionary(target => target.Key, StringComparer.Ordinal);
        foreach (var removed in await store.ListRemovedTargetsAsync(tenant, CancellationToken.None))
            targets.TryAdd(removed.Key, removed);
        return new(data.AccessRules, targets);
    }

    /// <summary>Lists the inventory, without deleted targets.</summary>
    public IEnumerable<AccessTarget> ListTargets(TenantId tenant) => inventory.GetSnapshot(tenant).ListAll().Select(AccessTarget.FromInventory);

    public Task RefreshInventoryAsync() => inventory.RefreshAsync(CancellationToken.None);
}
