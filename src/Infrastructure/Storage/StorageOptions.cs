using System.Diagnostics.Metrics;
using Cavra.Actors.Changes;
using Cavra.Actors.Identity;
using Cavra.Actors.Storage.Notifications;

namespace Cavra.Actors.Storage;

/// <summary>Bounds of the storage. Every queue, wait and batch has one.</summary>
public sealed record StorageOptions
{
    /// <summary>The host's name, which its connections have.</summary>
    public string Host { get; init; } = "host";

    /// <summary>Connections that commit appends, 1..4. One saturates two cores; more help where the disk is slow to sync.</summary>
    public int AppendConnections { get; init; } = 1;

    /// <summary>Appends that may wait or run at once, 1..100,000; one more is answered with <c>Overloaded</c>.</summary>
    public int AppendQueueLimit { get; init; } = 16_384;

    /// <summary>Bytes of event payload that may wait or run at once; past it appends are answered with <c>Overloaded</c>.</summary>
    public long AppendQueueLimitBytes { get; init; } = 128L << 20;

    /// <summary>Most appends in one transaction, 1..4096.</summary>
    public int AppendBatchLimit { get; init; } = 512;

    /// <summary>Most payload bytes in one transaction (a single larger append still goes, alone).</summary>
    public long AppendBatchLimitBytes { get; init; } = 8L << 20;

    /// <summary>
    /// How long an append waits for a database that does not answer before it ends as <c>Unavailable</c>; at most this plus
    /// <see cref="CommandTimeout"/>.
    /// </summary>
    public TimeSpan AppendTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Longest single statement, 1..60 s.</summary>
    public TimeSpan CommandTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Connections for reads, apart from those of the writers, so that readers never starve them.</summary>
    public int ReadConnections { get; init; } = 16;

    /// <summary>Connections for everything else that grains write: approvals, workers, flags, reminders.</summary>
    public int StoreConnections { get; init; } = 8;

    /// <summary>
    /// Which cluster's host it is. Those of others are kept away from the database: neither would know of the other's workers and runs. Empty for a
    /// host that is alone; null when nobody else can reach the database.
    /// </summary>
    public string? Cluster { get; init; }

    /// <summary>Whom notifications are written for; nobody by default.</summary>
    public NoticeRouting Notices { get; init; } = NoticeRouting.None;

    /// <summary>Told of each change after it was stored; must return at once. Null: nobody is.</summary>
    public Action<TenantId, Change>? Changed { get; init; }

    /// <summary>How long a delivered notification can be looked up.</summary>
    public TimeSpan DeliveredLifetime { get; init; } = TimeSpan.FromDays(7);

    /// <summary>How long a dead one can be sent again.</summary>
    public TimeSpan DeadLifetime { get; init; } = TimeSpan.FromDays(30);

    /// <summary>How long files are stored that steps keep; null: as long as the output of their run.</summary>
    public TimeSpan? KeptFileLifetime { get; init; }

    /// <summary>How long an idempotency key is remembered.</summary>
    public TimeSpan IdempotencyLifetime { get; init; } = TimeSpan.FromHours(24);

    /// <summary>Where appends are measured; null measures nothing.</summary>
    public Meter? Meter { get; init; }
}
