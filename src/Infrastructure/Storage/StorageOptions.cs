using System.Diagnostics.Metrics;
using Cavra.Actors.Changes;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Identity;
using Cavra.Actors.Storage.Notifications;

namespace Cavra.Actors.Storage;

/// <summary>Options for the storage layer, including the limits for every queue, wait and batch.</summary>
public sealed record StorageOptions
{
    /// <summary>The name of this Cavra server, which appears in the application name of its connections.</summary>
    public string ServerName { get; init; } = "host";

    /// <summary>
    /// The number of connections that commit appends, from 1 to 4. One connection saturates two cores; more help if the disk syncs slowly.
    /// </summary>
    public int AppendConnections { get; init; } = 1;

    /// <summary>The maximum number of queued or in-flight appends, from 1 to 100,000. Further appends fail with <c>Overloaded</c>.</summary>
    public int MaxQueuedAppends { get; init; } = 16_384;

    /// <summary>The maximum total payload size of queued or in-flight appends. Further appends fail with <c>Overloaded</c>.</summary>
    public long MaxQueuedAppendBytes { get; init; } = 128L << 20;

    /// <summary>The maximum number of appends per transaction, from 1 to 4,096.</summary>
    public int MaxAppendsPerBatch { get; init; } = 512;

    /// <summary>The maximum payload size per transaction. An append that exceeds it is committed on its own.</summary>
    public long MaxAppendBatchBytes { get; init; } = 8L << 20;

    /// <summary>
    /// How long an append waits for an unresponsive database before it fails with <c>Unavailable</c>. The total wait can exceed this by up
    /// to <see cref="CommandTimeout"/>.
    /// </summary>
    public TimeSpan AppendTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The timeout for a single statement, from 1 to 60 seconds.</summary>
    public TimeSpan CommandTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The size of the read connection pool. It is separate from the write connections so that reads cannot starve writes.</summary>
    public int ReadConnections { get; init; } = 16;

    /// <summary>The size of the connection pool for all other writes by grains, such as approvals, workers, flags and reminders.</summary>
    public int StoreConnections { get; init; } = 8;

    /// <summary>
    /// The ID of this server's cluster. Servers of other clusters are locked out of the database, because they could not see each other's
    /// workers and runs. Empty for a standalone server; null if no other server can reach the database.
    /// </summary>
    public string? ClusterId { get; init; }

    /// <summary>Where this server remembers its latest commits, to check them after a failover. Null if it hosts no grains.</summary>
    public string? WitnessDirectory { get; init; }

    /// <summary>A directory on the database's disk, or null if that is unknown.</summary>
    public string? DatabaseDirectory { get; init; }

    /// <summary>Whether an empty database is an error once <see cref="WitnessDirectory"/> shows that this server has used another.</summary>
    public bool KeepsInstallation { get; init; }

    /// <summary>How long the other servers have to check their commits after a failover, before those count as lost.</summary>
    public TimeSpan WitnessTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Determines which providers receive notifications. Default: none.</summary>
    public NotificationRoutingTable NotificationRoutes { get; init; } = new([]);

    /// <summary>An optional callback that is invoked after each change is committed. It must not block.</summary>
    public Action<TenantId, Change>? OnChanged { get; init; }

    /// <summary>Decrypts the shell state in a run's history after it is loaded.</summary>
    public Func<SessionHistory, Task<SessionHistory>> DecryptHistory { get; init; } = Task.FromResult;

    /// <summary>Masks the secrets in commands before they are indexed for search. Without it, nothing is indexed in the background.</summary>
    public Func<string, string>? MaskSecrets { get; init; }

    /// <summary>How long a starting server waits for servers of an older data format to stop.</summary>
    public TimeSpan OlderServerTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>How long delivered notifications are retained.</summary>
    public TimeSpan DeliveredLifetime { get; init; } = TimeSpan.FromDays(7);

    /// <summary>How long dead-lettered notifications are retained and can be resent.</summary>
    public TimeSpan DeadLetterLifetime { get; init; } = TimeSpan.FromDays(30);

    /// <summary>How long artifacts are retained, or null to retain them as long as their run's output.</summary>
    public TimeSpan? ArtifactLifetime { get; init; }

    /// <summary>How long the saved objects of a finished run are kept.</summary>
    public TimeSpan SavedCopyLifetime { get; init; }

    /// <summary>How long idempotency keys are retained.</summary>
    public TimeSpan IdempotencyLifetime { get; init; } = TimeSpan.FromHours(24);

    /// <summary>The meter for append metrics, or null to disable them.</summary>
    public Meter? Meter { get; init; }
}
