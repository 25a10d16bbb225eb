using Cavra.Actors.Changes;
using Cavra.Actors.Identity;
using Cavra.Actors.Streams;

namespace Cavra.Actors.ApiHost.Endpoints.Changes;

/// <summary>
/// Delivers tenant changes to the readers connected to this server. It subscribes to each tenant's stream and reconciles with the database
/// every five seconds, so a lost message can delay a change but never drop it.
/// </summary>
internal sealed partial class ChangeNotificationService : BackgroundService
{
    // Queries look back this far because a row's timestamp can precede its commit. This is the maximum time that a commit waits for the
    // database.
    private static readonly TimeSpan LookbackWindow = TimeSpan.FromSeconds(15);

    // Workers shared by several tenants publish their changes under this ID. Readers of every tenant also receive those changes.
    private static readonly TenantId SharedTenant = new("system");
    private static readonly TimeSpan ReconcileInterval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan SubscribeTimeout = TimeSpan.FromSeconds(2);
    private readonly Lock _lock = new();
    private readonly Dictionary<TenantId, TenantChangeBroadcaster> _tenants = [];
    private readonly ChangeSubscriptionManager _subscriptions;
    private readonly IChangeReader _changeReader;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;

    public ChangeNotificationService(
        IEventSubscriber subscriber, IChangeReader changeReader, TimeProvider time, ILogger<ChangeNotificationService> logger)
    {
        (_changeReader, _time, _logger) = (changeReader, time, logger);
        _subscriptions = new(subscriber, DeliverChanges);
    }

    /// <summary>Subscribes to a tenant's changes. Dispose the returned lease to unsubscribe.</summary>
    public async Task<ChangeReaderLease> SubscribeAsync(TenantId tenant)
    {
        var pending = new PendingChangeBuffer();
        TenantChangeBroadcaster? readers;
        lock (_lock)
        {
            if (!_tenants.TryGetValue(tenant, out readers)) _tenants[tenant] = readers = new(_time.GetUtcNow());
            readers.AddReader(pending);
        }

        // If the silos do not respond in time, the reader gets changes from the database until they do.
        await Task.WhenAll(_subscriptions.SubscribeAsync(tenant), _subscriptions.SubscribeAsync(SharedTenant))
            .WaitAsync(SubscribeTimeout, _time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return new(this, tenant, readers, pending);
    }

    /// <inheritdoc/>
    public override async Task StopAsync(CancellationToken cancellationToken)
    {
        await base.StopAsync(cancellationToken);
        await _subscriptions.UnsubscribeAllAsync();
    }

    private void DeliverChanges(TenantId tenant, ImmutableArray<Change> changes)
    {
        TenantChangeBroadcaster[] recipients;
        lock (_lock) recipients = tenant == SharedTenant ? [.. _tenants.Values] : _tenants.TryGetValue(tenant, out var readers) ? [readers] : [];
        if (tenant == SharedTenant) changes = [.. changes.Where(c => c.Type == ChangeTypes.Worker).Select(c => c with { Id = null })];
        foreach (var readers in recipients) readers.BroadcastChanges(changes);
    }

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(ReconcileInterval, _time);
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            KeyValuePair<TenantId, TenantChangeBroadcaster>[] tenants;
            lock (_lock) tenants = [.. _tenants];
            foreach (var (tenant, readers) in tenants) await ReconcileWithDatabaseAsync(tenant, readers, stoppingToken);
        }
    }

    private async Task ReconcileWithDatabaseAsync(TenantId tenant, TenantChangeBroadcaster readers, CancellationToken cancellationToken)
    {
        var now = _time.GetUtcNow();
        try
        {
            var recent = await ReadChangesSinceAsync(tenant, readers.LastReconciledAt, cancellationToken);
            if (readers.HasMissedChanges(recent.Changes, now) && readers.Misses.RecordMiss(now))
            {
                _subscriptions.Resubscribe(tenant);
                _subscriptions.Resubscribe(SharedTenant);
            }

            readers.BroadcastChanges(recent.Changes);
            if (!recent.IsComplete) readers.BroadcastChanges([.. ChangeTypes.All.Select(type => new Change(type, null, now))]);
            readers.LastReconciledAt = now;
            readers.PruneDeliveryRecords(now);
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
        {
            // No change is lost: the next reconciliation starts from the same timestamp.
            LogReconcileFailed(tenant.Value, e.Message);
        }
    }

    private Task<RecentChanges> ReadChangesSinceAsync(TenantId tenant, DateTimeOffset since, CancellationToken cancellationToken) =>
        _changeReader.GetChangesSinceAsync(tenant, since - LookbackWindow, cancellationToken);

    private void RemoveReader(TenantId tenant, TenantChangeBroadcaster readers, PendingChangeBuffer pending)
    {
        lock (_lock)
        {
            if (readers.RemoveReaderAndCheckEmpty(pending)) _tenants.Remove(tenant);
        }
    }

    [LoggerMessage(5204, LogLevel.Warning, "Tenant {TenantId}: failed to check the database for missed change notifications: {Reason}")]
    private partial void LogReconcileFailed(string tenantId, string reason);

    /// <summary>One reader's subscription to a tenant's changes.</summary>
    internal sealed class ChangeReaderLease(
        ChangeNotificationService owner, TenantId tenant, TenantChangeBroadcaster readers, PendingChangeBuffer pending) : IDisposable
    {
        /// <summary>The changes that have not been sent to the reader yet.</summary>
        public PendingChangeBuffer Pending { get; } = pending;

        /// <summary>Queues the changes made since the given time. Returns false if there are too many to list individually.</summary>
        public async Task<bool> TryReplayChangesAsync(DateTimeOffset since, CancellationToken cancellationToken)
        {
            var missed = await owner.ReadChangesSinceAsync(tenant, since, cancellationToken);
            foreach (var change in missed.Changes) Pending.Add(change);
            return missed.IsComplete;
        }

        /// <inheritdoc/>
        public void Dispose() => owner.RemoveReader(tenant, readers, Pending);
    }
}
