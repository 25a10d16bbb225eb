using Cavra.Actors.Identity;
using Cavra.Actors.Queries;

namespace Cavra.Actors.Credentials;

/// <summary>
/// Records which step held which credential, and when. Methods throw <see cref="StoreUnavailableException"/> when the database is
/// unavailable.
/// </summary>
public interface ICredentialLedger
{
    /// <summary>Inserts the leases atomically. Returns false if any lease was already granted, so that no credential is issued twice.</summary>
    Task<bool> TryGrantLeasesAsync(IReadOnlyList<CredentialLease> leases);

    /// <summary>
    /// Applies a worker's status update and returns the updated lease. Returns null if the lease belongs to another worker or has already
    /// ended.
    /// </summary>
    Task<CredentialLease?> ApplyLeaseUpdateAsync(WorkerId worker, LeaseNote update, DateTimeOffset now);

    /// <summary>Ends an open lease and returns the updated lease, or null if it had already ended.</summary>
    Task<CredentialLease?> EndLeaseAsync(string leaseId, LeaseState state, string endedBy, string? detail, DateTimeOffset now);

    /// <summary>
    /// Returns up to 100 abandoned leases. An open lease is abandoned if its assignment ended by <paramref name="since"/> or its
    /// <see cref="CredentialLease.GetAbandonTime"/> has passed.
    /// </summary>
    Task<IReadOnlyList<CredentialLease>> FindAbandonedLeasesAsync(DateTimeOffset since, DateTimeOffset now, CancellationToken cancellationToken);

    /// <summary>Returns a page of the tenant's leases, newest first.</summary>
    Task<Page<CredentialLease>> ListLeasesAsync(TenantId tenant, LeaseFilter filter, int limit, string? cursor, CancellationToken cancellationToken);
}

/// <summary>Filters a list of credential leases.</summary>
/// <param name="Session">The session to filter by, or null for all sessions.</param>
/// <param name="GapsOnly">Whether to return only leases whose end is unconfirmed.</param>
public sealed record LeaseFilter(SessionId? Session, bool GapsOnly, string? CredentialId = null);
