using System.Collections.Frozen;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Registries;

/// <summary>Something that a tenant refers to by name.</summary>
public interface INamedItem
{
    /// <summary>The item's name, unique among the tenant's items of its type.</summary>
    string Name { get; }
}

/// <summary>An item that is stored by name in a tenant's registry, such as a host, a service account or a webhook.</summary>
public interface IRegistryItem<out T> : INamedItem, IVersioned
{
    /// <summary>When the item was last updated.</summary>
    DateTimeOffset UpdatedAt { get; }

    /// <summary>The user who last updated the item.</summary>
    string UpdatedBy { get; }

    /// <summary>Returns a copy with the given tenant, version, update time and author.</summary>
    T WithUpdateMetadata(TenantId tenant, long version, DateTimeOffset at, string by);
}

/// <summary>A snapshot of a tenant's items of one type.</summary>
/// <param name="Revision">A number that changes with every update; 0 before the first update.</param>
/// <param name="Items">The items, keyed by name.</param>
public sealed record Registry<T>(TenantId Tenant, long Revision, FrozenDictionary<string, T> Items);

/// <summary>An atomic change to a tenant's registry.</summary>
/// <param name="Revision">The revision that the change is based on.</param>
public sealed record RegistryChange<T>(TenantId Tenant, long Revision)
{
    /// <summary>The items to add or update.</summary>
    public ImmutableArray<T> Saved { get; init; } = [];

    /// <summary>The items to delete.</summary>
    public ImmutableArray<T> Removed { get; init; } = [];

    /// <summary>The audit entries to save in the same transaction.</summary>
    public ImmutableArray<AuditEntry> Audit { get; init; } = [];
}
