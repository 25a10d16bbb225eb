using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Registries;

namespace Cavra.Actors.Credentials;

/// <summary>
/// Credentials' metadata, stored: a name has a row for each environment that it has a value for. Calls throw <see cref="StoreUnavailableException"/>
/// when the database is away.
/// </summary>
public interface ICredentialStore : IRegistryReader<ImmutableArray<Credential>>
{
    /// <summary>All of every tenant.</summary>
    Task<IReadOnlyList<Credential>> All(CancellationToken cancellationToken);

    /// <summary>One credential: a row for each environment that it has a value for, none when it does not exist.</summary>
    Task<IReadOnlyList<Credential>> Find(TenantId tenant, string id, CancellationToken cancellationToken);

    /// <summary>Stores it for its environment in place of a version, 0 for none, with an audit row. False when that is not the stored one.</summary>
    Task<bool> Save(Credential credential, long replaces, AuditEntry audit);

    /// <summary>Removes that version together with an audit row. False when it is not that version any more.</summary>
    Task<bool> Remove(Credential credential, AuditEntry audit);
}
