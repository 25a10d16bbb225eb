using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Retention;

/// <summary>
/// Database operations for archiving and deleting old sessions. Methods throw <see cref="StoreUnavailableException"/> when the database is
/// unavailable.
/// </summary>
public interface IRetentionStore
{
    /// <summary>Returns the tenants that have sessions.</summary>
    Task<IReadOnlyList<TenantId>> ListTenantsAsync(CancellationToken cancellationToken);

    /// <summary>
    /// Returns the sessions that finished before the given time and have no legal hold, oldest first, continuing after
    /// <paramref name="after"/>.
    /// </summary>
    /// <param name="stage">The retention stage to match, or null for sessions that are not archived yet.</param>
    Task<ImmutableArray<DueSession>> ListDueSessionsAsync(
        TenantId tenant, TargetEnvironment environment, RetentionStage? stage, DateTimeOffset endedBefore, DueSession? after, int limit,
        CancellationToken cancellationToken);

    /// <summary>Counts the sessions that <see cref="ListDueSessionsAsync"/> would return, up to the limit.</summary>
    Task<int> CountDueSessionsAsync(
        TenantId tenant, TargetEnvironment environment, RetentionStage? stage, DateTimeOffset endedBefore, int limit,
        CancellationToken cancellationToken);

    /// <summary>
    /// Records that a server is about to write a bundle, so that the file can be found if the server crashes. Returns false if the location
    /// is already in use.
    /// </summary>
    Task<bool> TryStartArchiveAsync(string location, DateTimeOffset at);

    /// <summary>
    /// Abandons the bundles that were started but never recorded, and returns their locations. The server that started them can no longer
    /// record them, so their files are safe to delete.
    /// </summary>
    Task<ImmutableArray<string>> AbandonPendingArchivesAsync();

    /// <summary>Deletes the record of a started bundle once its file no longer exists.</summary>
    Task RemovePendingArchiveAsync(string location);

    /// <summary>
    /// Records the location of a session's evidence. Returns false if the session is active, is under a legal hold or has changed since, or
    /// if the bundle was abandoned.
    /// </summary>
    Task<bool> TrySaveArchiveAsync(SessionArchive archive);

    /// <summary>Deletes a batch of an archived session's events, or only their output, and writes an audit row after the last batch.</summary>
    /// <returns>The number of events affected, 0 if none remain, or null if a legal hold prevents deletion.</returns>
    Task<int?> PurgeBatchAsync(SessionId session, bool deleteEvents, int limit, string by, DateTimeOffset at);

    /// <summary>Returns the session's archive record, or null if the session is not archived.</summary>
    Task<SessionArchive?> FindArchiveAsync(TenantId tenant, SessionId session, CancellationToken cancellationToken);

    Task<ImmutableArray<RetentionHold>> ListLegalHoldsAsync(TenantId tenant, CancellationToken cancellationToken);

    /// <summary>Places a legal hold. Returns false if the hold already exists.</summary>
    Task<bool> TryPlaceLegalHoldAsync(RetentionHold hold, AuditEntry audit);

    /// <summary>Lifts a legal hold. Returns false if the hold does not exist.</summary>
    Task<bool> TryLiftLegalHoldAsync(HoldKind kind, string subject, AuditEntry audit);

    /// <summary>
    /// Makes this server the only one that runs retention sweeps until the given time. Returns false if another server holds the lease.
    /// </summary>
    Task<bool> TryAcquireSweepLeaseAsync(string server, DateTimeOffset now, DateTimeOffset until);

    /// <summary>Saves the progress of a tenant's retention sweep.</summary>
    Task SaveSweepProgressAsync(TenantId tenant, string server, RetentionSweep sweep);

    /// <summary>Returns the tenant's most recent retention sweep, or null if none has run.</summary>
    Task<RetentionSweep?> GetLastSweepAsync(TenantId tenant, CancellationToken cancellationToken);
}

/// <summary>Long-term storage for evidence bundles: a directory or an S3-compatible store.</summary>
public interface IEvidenceArchive
{
    /// <summary>Returns the storage location for a bundle name such as <c>tenant-demo/2026/12/evidence-7-0f3a….zip</c>.</summary>
    string GetBundleLocation(string name);

    /// <summary>Saves a bundle at a location returned by <see cref="GetBundleLocation"/>.</summary>
    /// <exception cref="IOException">The bundle was not saved, or the write could not be confirmed.</exception>
    Task SaveBundleAsync(string location, Stream bundle, string sha256, CancellationToken cancellationToken);

    /// <summary>
    /// Marks a bundle as recorded in the database, so that <see cref="TryDeleteBundleAsync"/> leaves it in place if the archive can track this.
    /// </summary>
    void MarkAsRetained(string location);

    /// <summary>Deletes a complete or partial bundle that no record refers to. Returns false if the archive refuses the deletion.</summary>
    /// <exception cref="IOException">The archive is unreachable.</exception>
    Task<bool> TryDeleteBundleAsync(string location, CancellationToken cancellationToken);

    /// <summary>Opens the bundle at the given location. Returns null if the bundle does not exist.</summary>
    /// <exception cref="IOException">The archive cannot be read.</exception>
    Task<Stream?> OpenBundleAsync(string location, CancellationToken cancellationToken);
}
