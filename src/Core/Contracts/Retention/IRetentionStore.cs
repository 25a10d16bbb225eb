using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Retention;

/// <summary>Old sessions in the database. Calls throw <see cref="StoreUnavailableException"/> when it is away.</summary>
public interface IRetentionStore
{
    /// <summary>Tenants that have sessions.</summary>
    Task<IReadOnlyList<TenantId>> Tenants(CancellationToken cancellationToken);

    /// <summary>
    /// Ended sessions of a stage (null: not archived yet) that ended before an instant and that nobody holds, oldest first, behind
    /// <paramref name="after"/>.
    /// </summary>
    Task<ImmutableArray<DueSession>> Due(
        TenantId tenant, TargetEnvironment environment, RetentionStage? stage, DateTimeOffset endedBefore, DueSession? after, int limit,
        CancellationToken cancellationToken);

    /// <summary>How many <see cref="Due"/> would give in all, counted up to a limit.</summary>
    Task<int> Count(
        TenantId tenant, TargetEnvironment environment, RetentionStage? stage, DateTimeOffset endedBefore, int limit,
        CancellationToken cancellationToken);

    /// <summary>Notes that a host is about to write a bundle, so that its file is found should the host die. False when the name is taken.</summary>
    Task<bool> BeginArchive(string location, DateTimeOffset at);

    /// <summary>
    /// Bundles that were begun and not recorded. The host that began them cannot record them from now on, so their files can be removed.
    /// </summary>
    Task<ImmutableArray<string>> GiveUpArchives();

    /// <summary>Nothing is left of a bundle that was begun.</summary>
    Task ForgetArchive(string location);

    /// <summary>
    /// Notes where a session's evidence lies. False when the session lives, is held, or has moved on, or when the bundle was given up.
    /// </summary>
    Task<bool> Save(SessionArchive archive);

    /// <summary>
    /// Removes some events of an archived session, or what they hold of output, with an audit row at the end. Answers how many; 0 when nothing is
    /// left, null when nothing may be removed (a hold was placed).
    /// </summary>
    Task<int?> Remove(SessionId session, bool events, int limit, string by, DateTimeOffset at);

    /// <summary>A session's archive; null when it has none.</summary>
    Task<SessionArchive?> Find(TenantId tenant, SessionId session, CancellationToken cancellationToken);

    /// <summary>A tenant's holds.</summary>
    Task<ImmutableArray<RetentionHold>> Holds(TenantId tenant, CancellationToken cancellationToken);

    /// <summary>Places a hold. False when there is one already.</summary>
    Task<bool> Hold(RetentionHold hold, AuditEntry audit);

    /// <summary>Lifts a hold. False when there is none.</summary>
    Task<bool> Lift(HoldKind kind, string subject, AuditEntry audit);

    /// <summary>Makes a host the one that sweeps, until an instant. False when another is.</summary>
    Task<bool> Lead(string host, DateTimeOffset now, DateTimeOffset until);

    /// <summary>Notes how far a tenant's sweep has come.</summary>
    Task Report(TenantId tenant, string host, RetentionSweep sweep);

    /// <summary>A tenant's last sweep; null when there was none.</summary>
    Task<RetentionSweep?> Sweep(TenantId tenant, CancellationToken cancellationToken);
}

/// <summary>Where evidence is kept for years: a folder or an S3-compatible store.</summary>
public interface IEvidenceArchive
{
    /// <summary>Where a bundle with a name such as <c>tenant-demo/2026/12/evidence-7-0f3a….zip</c> lies.</summary>
    string Locate(string name);

    /// <summary>Stores a bundle at a place that <see cref="Locate"/> gave.</summary>
    /// <exception cref="IOException">It was not stored, or it cannot be said that it was.</exception>
    Task Save(string location, Stream bundle, string sha256, CancellationToken cancellationToken);

    /// <summary>A bundle was recorded: from now on <see cref="Discard"/> leaves it, as far as the archive can tell.</summary>
    void Keep(string location);

    /// <summary>Removes a bundle that nothing names, whole or not. False when the archive does not let go of it.</summary>
    /// <exception cref="IOException">The archive cannot be reached.</exception>
    Task<bool> Discard(string location, CancellationToken cancellationToken);

    /// <summary>Opens a bundle by its place; null when it is not there (any more).</summary>
    /// <exception cref="IOException">The archive cannot be read.</exception>
    Task<Stream?> Open(string location, CancellationToken cancellationToken);
}
