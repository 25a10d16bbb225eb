using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Registries;

namespace Cavra.Actors.Credentials;

/// <summary>
/// Persists credential metadata, with one row per credential and environment. Methods throw <see cref="StoreUnavailableException"/> when
/// the database is unavailable.
/// </summary>
public interface ICredentialStore : IRegistryReader<ImmutableArray<Credential>>
{
    /// <summary>Returns the credentials of all tenants.</summary>
    Task<IReadOnlyList<Credential>> ListForAllTenantsAsync(CancellationToken cancellationToken);

    /// <summary>
    /// Returns one row for each environment in which the credential has a value, or an empty list if the credential does not exist.
    /// </summary>
    Task<IReadOnlyList<Credential>> FindByIdAsync(TenantId tenant, string id, CancellationToken cancellationToken);

    /// <summary>
    /// Saves the credential for its environment, together with an audit row. Returns false if the stored version differs from the expected
    /// version.
    /// </summary>
    /// <param name="expectedVersion">The expected stored version, or 0 for a new credential.</param>
    Task<bool> TrySaveAsync(Credential credential, long expectedVersion, AuditEntry audit);

    /// <summary>Deletes this version of the credential and writes an audit row. Returns false if the stored version has changed.</summary>
    Task<bool> TryRemoveAsync(Credential credential, AuditEntry audit);
}
