using System.Collections.Frozen;
using Cavra.Actors.Identity;
using Cavra.Actors.Registries;
using Cavra.Actors.Silo.Lifetime;
using Cavra.Actors.Storage;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Silo.Registries;

/// <summary>Caches every tenant's registry items of one type. A refresh loads only the tenants whose revision has changed.</summary>
internal class RegistryDirectory<T>(
    SiloStorage storage, Func<PostgresStorage, IRegistryReader<T>> store, TimeProvider time, ILogger<RegistryDirectory<T>> log)
    : StoredDirectory(time, log), IRegistryDirectory<T>
{
    private State _state = new(0, FrozenDictionary<TenantId, Registry<T>>.Empty);

    public long Version => Volatile.Read(ref _state).Version;

    public IReadOnlyDictionary<string, T> Of(TenantId tenant) =>
        Volatile.Read(ref _state).Tenants.GetValueOrDefault(tenant)?.Items ?? FrozenDictionary<string, T>.Empty;

    protected override async Task<bool> Read(CancellationToken cancellationToken)
    {
        var (reader, before) = (store(storage.Storage), _state);
        var tenants = new Dictionary<TenantId, Registry<T>>();
        foreach (var (tenant, revision) in await reader.Revisions(cancellationToken))
        {
            var known = before.Tenants.GetValueOrDefault(tenant);
            tenants[tenant] = known?.Revision == revision ? known : await reader.Load(tenant, cancellationToken);
        }

        if (tenants.Count == before.Tenants.Count && tenants.All(t => before.Tenants.GetValueOrDefault(t.Key) == t.Value)) return false;
        await Take(tenants.Values, cancellationToken);
        Volatile.Write(ref _state, new(before.Version + 1, tenants.ToFrozenDictionary()));
        return true;
    }

    /// <summary>Called with all tenants' registries after a change, so that a derived class can rebuild its own lookups.</summary>
    protected virtual Task Take(IReadOnlyCollection<Registry<T>> registries, CancellationToken cancellationToken) => Task.CompletedTask;

    private sealed record State(long Version, FrozenDictionary<TenantId, Registry<T>> Tenants);
}
