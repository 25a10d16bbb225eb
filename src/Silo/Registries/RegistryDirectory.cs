using System.Collections.Frozen;
using Cavra.Actors.Identity;
using Cavra.Actors.Registries;
using Cavra.Actors.Silo.Lifetime;
using Cavra.Actors.Storage;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Silo.Registries;

/// <summary>Caches every tenant's registry items of one type. A refresh loads only the tenants whose revision has changed.</summary>
/// <param name="planners">Null if plans do not depend on this registry.</param>
internal class RegistryDirectory<T>(
    SiloStorage storage, Func<PostgresStorage, IRegistryReader<T>> getReader, TimeProvider time, ILogger<RegistryDirectory<T>> log,
    PlannerNotifier? planners = null)
    : DatabaseCacheService(time, log), IRegistryDirectory<T>
{
    private DirectorySnapshot _state = new(0, FrozenDictionary<TenantId, Registry<T>>.Empty);

    public long Version => Volatile.Read(ref _state).Version;

    public IReadOnlyDictionary<string, T> GetItems(TenantId tenant) =>
        Volatile.Read(ref _state).Tenants.GetValueOrDefault(tenant)?.Items ?? FrozenDictionary<string, T>.Empty;

    public Task PublishChangeAsync(TenantId tenant) =>
        Task.WhenAll(RefreshAsync(CancellationToken.None), planners?.NotifyAsync(tenant) ?? Task.CompletedTask);

    protected override async Task<bool> ReloadCacheAsync(CancellationToken cancellationToken)
    {
        var (reader, previous) = (getReader(storage.Storage), _state);
        var tenants = new Dictionary<TenantId, Registry<T>>();
        foreach (var (tenant, revision) in await reader.GetRevisionsAsync(cancellationToken))
        {
            var cached = previous.Tenants.GetValueOrDefault(tenant);
            tenants[tenant] = cached?.Revision == revision ? cached : await reader.LoadRegistryAsync(tenant, cancellationToken);
        }

        if (tenants.Count == previous.Tenants.Count && tenants.All(t => previous.Tenants.GetValueOrDefault(t.Key) == t.Value)) return false;
        await OnRegistriesLoadedAsync(tenants.Values, cancellationToken);
        Volatile.Write(ref _state, new(previous.Version + 1, tenants.ToFrozenDictionary()));
        return true;
    }

    /// <summary>Called with all tenants' registries after a change, so that a derived class can rebuild its own lookups.</summary>
    protected virtual Task OnRegistriesLoadedAsync(IReadOnlyCollection<Registry<T>> registries, CancellationToken cancellationToken) =>
        Task.CompletedTask;

    private sealed record DirectorySnapshot(long Version, FrozenDictionary<TenantId, Registry<T>> Tenants);
}
