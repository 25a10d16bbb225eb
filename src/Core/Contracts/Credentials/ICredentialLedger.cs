using Cavra.Actors.Identity;
using Cavra.Actors.Queries;

namespace Cavra.Actors.Credentials;

/// <summary>Who held which credential when. Calls throw <see cref="StoreUnavailableException"/> when the database is away.</summary>
public interface ICredentialLedger
{
    /// <summary>Writes all rows or none. False when one of the leases was granted before: nothing is handed out twice.</summary>
    Task<bool> Grant(IReadOnlyList<CredentialLease> leases);

    /// <summary>Takes a worker's news of its own lease. Null when it is not its own or was over already; else the row afterwards.</summary>
    Task<CredentialLease?> Note(WorkerId worker, LeaseNote note, DateTimeOffset now);

    /// <summary>Ends an open lease. Null when it was over already; else the row afterwards.</summary>
    Task<CredentialLease?> End(string leaseId, LeaseState state, string by, string? detail, DateTimeOffset now);

    /// <summary>
    /// Open leases that nobody holds any more: their assignment has been over since <paramref name="since"/>, or their
    /// <see cref="CredentialLease.GetAbandonTime"/> has passed. At most 100.
    /// </summary>
    Task<IReadOnlyList<CredentialLease>> Left(DateTimeOffset since, DateTimeOffset now, CancellationToken cancellationToken);

    /// <summary>A tenant's leases, newest first.</summary>
    Task<Page<CredentialLease>> List(TenantId tenant, LeaseFilter filter, int limit, string? cursor, CancellationToken cancellationToken);
}

/// <summary>Which leases are asked for.</summary>
/// <param name="Session">Of one session.</param>
/// <param name="Gaps">Only those whose end is not proven.</param>
public sealed record LeaseFilter(SessionId? Session, bool Gaps);
