using Cavra.Actors.Identity;


namespace Cavra.Actors.Registries;

/// <summary>
/// Reads each tenant's registry of named items of one type. Methods throw <see cref="Queries.StoreUnavailableException"/> when the database
/// is unavailable.
/// </summary>
public interface IRegistryReader<T>
{
    /// <summary>Returns the current registry revision of every tenant that has one.</summary>
    Task<IReadOnlyDictionary<TenantId, long>> GetRevisionsAsync(CancellationToken cancellationToken);

    /// <summary>Loads all of the tenant's items.</summary>
    Task<Registry<T>> LoadRegistryAsync(TenantId tenant, CancellationToken cancellationToken);
}

/// <summary>Reads and updates each tenant's registry of named items of one type.</summary>
public interface IRegistryStore<T> : IRegistryReader<T>
{
    /// <summary>Saves a change. Returns false if the registry was modified after the revision that the change is based on.</summary>
    Task<bool> SaveAsync(RegistryChange<T> change);
}

/// <summary>An in-memory cache of a registry, used for planning. Changes made on another server appear within seconds.</summary>
public interface IRegistryDirectory<T>
{
    /// <summary>A counter that increases with every change.</summary>
    long Version { get; }

    /// <summary>Returns the tenant's items, keyed by name.</summary>
    IReadOnlyDictionary<string, T> GetItems(TenantId tenant);

    /// <summary>Reloads the cache from the store so that a recent change takes effect immediately.</summary>
    Task RefreshAsync(CancellationToken cancellationToken);

    /// <summary>Call this after you store a change. It reloads the cache and makes sure that the tenant's next plan sees the change.</summary>
    Task PublishChangeAsync(TenantId tenant) => RefreshAsync(CancellationToken.None);
}
