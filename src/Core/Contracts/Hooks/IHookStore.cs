using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Registries;

namespace Cavra.Actors.Hooks;

/// <summary>
/// Persists webhooks and their deliveries. Methods throw <see cref="StoreUnavailableException"/> when the database is unavailable.
/// </summary>
public interface IHookStore : IRegistryStore<StoredHook>
{
    /// <summary>Returns the history needed to deduplicate and rate-limit the next delivery.</summary>
    Task<HookHistory> History(HookQuestion question);

    /// <summary>
    /// Saves a delivery and the changes that its alerts caused, and deletes expired records. Returns the delivery with its assigned ID.
    /// </summary>
    Task<HookDelivery> Keep(string hookId, HookDelivery delivery, string? deliveryKey, HookChanges changes);

    /// <summary>Saves the outcomes of queued alerts, with an audit row if a user caused them.</summary>
    Task Keep(string hookId, HookChanges changes, DateTimeOffset now, AuditEntry? audit = null);

    /// <summary>Returns the webhook's pending background work, or null if the webhook does not exist.</summary>
    /// <param name="silentSince">Excludes sessions whose alert was last reported after this time.</param>
    /// <param name="limit">The maximum number of queued alerts to return.</param>
    Task<HookWork?> Work(string hookId, DateTimeOffset silentSince, int limit);

    /// <summary>Returns the IDs of the webhooks that have pending background work.</summary>
    Task<IReadOnlyList<string>> WithWork(DateTimeOffset silentSince, CancellationToken cancellationToken);

    /// <summary>Returns the number of queued alerts per webhook. Webhooks without queued alerts are omitted.</summary>
    Task<IReadOnlyDictionary<string, int>> Waiting(TenantId tenant, CancellationToken cancellationToken);

    /// <summary>Returns a page of the webhook's queued alerts, in queue order.</summary>
    Task<Page<WaitingAlert>> Waiting(TenantId tenant, string hookId, int limit, string? cursor, CancellationToken cancellationToken);

    /// <summary>Returns a page of the webhook's deliveries, newest first.</summary>
    Task<Page<HookDelivery>> Deliveries(TenantId tenant, string hookId, int limit, string? cursor, CancellationToken cancellationToken);
}

/// <summary>Selects the history that a webhook receiver loads before processing a delivery.</summary>
/// <param name="HookName">The webhook's name, under which its sessions are recorded.</param>
/// <param name="DeliveryKey">The delivery's deduplication key, if it has one.</param>
/// <param name="Fingerprints">The fingerprints of the delivery's alerts.</param>
/// <param name="Since">The start of the window in which session starts are counted.</param>
public sealed record HookQuestion(
    TenantId Tenant, string HookId, string HookName, string? DeliveryKey, IReadOnlyCollection<string> Fingerprints, DateTimeOffset Since);

/// <summary>The earlier deliveries and sessions that affect how a webhook processes a new delivery.</summary>
/// <param name="Repeated">The original record, if the delivery is a duplicate.</param>
/// <param name="Started">The number of sessions started in the requested window.</param>
/// <param name="Live">The number of active sessions.</param>
/// <param name="Runs">The sessions of the requested alerts, newest first.</param>
public sealed record HookHistory(HookDelivery? Repeated, int Started, int Live, ImmutableArray<HookRun> Runs)
{
    /// <summary>The total number of alerts queued for the webhook.</summary>
    public int WaitingCount { get; init; }

    /// <summary>The requested alerts that are currently queued.</summary>
    public ImmutableArray<WaitingAlert> Waiting { get; init; } = [];

    /// <summary>The recorded resolutions of requested alerts that had no session.</summary>
    public ImmutableArray<AlertEnd> Ends { get; init; } = [];
}

/// <summary>
/// The state changes that result from processing a delivery or a batch of queued alerts, apart from the delivery record itself.
/// </summary>
public sealed record HookChanges
{
    /// <summary>Sessions that were started or whose alert was resolved.</summary>
    public IReadOnlyCollection<HookRun> Runs { get; init; } = [];

    /// <summary>Alerts to add to the queue, in order.</summary>
    public IReadOnlyCollection<RoutedAlert> Waiting { get; init; } = [];

    /// <summary>Alerts to remove from the queue.</summary>
    public IReadOnlyCollection<EndedWait> EndedWaits { get; init; } = [];

    /// <summary>Resolved alerts that had no session.</summary>
    public IReadOnlyCollection<AlertEnd> Ends { get; init; } = [];
}

/// <summary>The background work that a webhook must do without a new delivery.</summary>
/// <param name="Waiting">The alerts at the front of the queue.</param>
/// <param name="Silent">Active sessions whose alert has not been reported for a long time, although the provider repeats firing alerts.</param>
public sealed record HookWork(Hook Hook, ImmutableArray<WaitingAlert> Waiting, ImmutableArray<HookRun> Silent);

/// <summary>A session started by an alert.</summary>
public sealed record HookRun(string Fingerprint, string StartsAt, SessionId SessionId, DateTimeOffset StartedAt)
{
    /// <summary>When the alert was resolved; null if it is still firing.</summary>
    public DateTimeOffset? ResolvedAt { get; init; }

    public bool IsLive { get; init; } = true;

    /// <summary>When a delivery last reported the alert; null if silence from the provider is not significant.</summary>
    public DateTimeOffset? HeardAt { get; init; }
}
