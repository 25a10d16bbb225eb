using Cavra.Actors.Identity;


namespace Cavra.Actors.Registries;

/// <summary>Things of one kind, stored. Calls throw <see cref="Queries.StoreUnavailableException"/> when the database is away.</summary>
public interface IRegistryReader<T>
{
    /// <summary>The revision of every tenant that has any.</summary>
    Task<IReadOnlyDictionary<TenantId, long>> Revisions(CancellationToken cancellationToken);

    /// <summary>A tenant's things.</summary>
    Task<Registry<T>> Load(TenantId tenant, CancellationToken cancellationToken);
}

/// <summary>The same for their editor.</summary>
public interface IRegistryStore<T> : IRegistryReader<T>
{
    /// <summary>Stores a change. False when another one was stored since its revision.</summary>
    Task<bool> Save(RegistryChange<T> change);
}

/// <summary>Things of one kind in memory, for planning. A change made at another host counts here within seconds.</summary>
public interface IRegistryDirectory<T>
{
    /// <summary>Rises with every change.</summary>
    long Version { get; }

    /// <summary>A tenant's things by name.</summary>
    IReadOnlyDictionary<string, T> Of(TenantId tenant);

    /// <summary>Reads the store again, so that a change just made counts at once.</summary>
    Task Refresh(CancellationToken cancellationToken);
}
