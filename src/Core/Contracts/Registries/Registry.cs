using System.Collections.Frozen;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Registries;

/// <summary>What a tenant keeps under a name: a host, a service account, a hook.</summary>
public interface INamed<out T> : IVersioned
{
    /// <summary>Unique within the tenant.</summary>
    string Name { get; }

    /// <summary>When it was changed last.</summary>
    DateTimeOffset UpdatedAt { get; }

    /// <summary>Who changed it last.</summary>
    string UpdatedBy { get; }

    /// <summary>The same with its tenant, and with who changed it.</summary>
    T Stamped(TenantId tenant, long version, DateTimeOffset at, string by);
}

/// <summary>A tenant's things of one kind as they were at one revision.</summary>
/// <param name="Tenant">Whose they are.</param>
/// <param name="Revision">Another number after every change; 0 before the first.</param>
/// <param name="Items">The things by name.</param>
public sealed record Registry<T>(TenantId Tenant, long Revision, FrozenDictionary<string, T> Items);

/// <summary>A change of a tenant's things: all of it is stored, or nothing.</summary>
/// <param name="Tenant">Whose they are.</param>
/// <param name="Revision">The revision that the change was made from.</param>
public sealed record RegistryChange<T>(TenantId Tenant, long Revision)
{
    /// <summary>Things that are new or different.</summary>
    public ImmutableArray<T> Saved { get; init; } = [];

    /// <summary>Things that go.</summary>
    public ImmutableArray<T> Removed { get; init; } = [];

    /// <summary>Who did what; stored with the change.</summary>
    public ImmutableArray<AuditEntry> Audit { get; init; } = [];
}
