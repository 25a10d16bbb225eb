using Cavra.Actors.Changes;
using Cavra.Actors.Identity;
using Cavra.Actors.Operations;
using Cavra.Actors.Streams;

namespace Cavra.Actors.ApiHost.Endpoints.Changes;

/// <summary>
/// Delivers tenant changes to the readers connected to this server. It subscribes to each tenant's stream and reconciles with the database
/// every five seconds, so a lost message can delay a change but never drop it.
/// </summary>
internal sealed partial class ChangeReaders : BackgroundService
{
    // Queries look back this far because a row's timestamp can precede its commit. This is the maximum time that a commit waits for the
    // database.
    private static readonly TimeSpan Overlap = TimeSpan.FromSeconds(15);

    // Workers shared by several tenants publish their changes under this ID. Readers of every tenant also receive those changes.
    private static readonly TenantId Shared = new("system");
    private static readonly TimeSpan CheckEvery = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan SubscribeTimeout = TimeSpan.FromSeconds(2);
    private readonly Lock _gate = new();
    private readonly Dictionary<TenantId, TenantReaders> _tenants = [];
    private readonly ChangeSubscriptions _subscriptions;
    private readonly IChangeReader _table;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;

    public ChangeReaders(
        IEventSubscriber subscriber, IClusterClient cluster, IClusterFormat format, IChangeReader table, TimeProvider time,
        ILogger<ChangeReaders> logger)
    {
        (_table, _time, _logger) = (table, time, logger);
        _subscriptions = new(subscriber, cluster, format, Deliver, logger);
    }

    /// <summary>Subscribes to a tenant's changes. Dispose the returned lease to unsubscribe.</summary>
    public async Task<Lease> JoinAsync(TenantId tenant)
    {
        var pending = new PendingChanges();
        TenantReaders? readers;
        lock (_gate)
        {
            if (!_tenants.TryGetValue(tenant, out readers)) _tenants[tenant] = readers = new(_time.GetUtcNow());
            readers.Add(pending);
        }

        // If the silos do not respond in time, the reader gets changes from the database until they do.
        await Task.WhenAll(_subscriptions.SubscribeAsync(tenant), _subscriptions.SubscribeAsync(Shared))
            .WaitAsync(SubscribeTimeout, _time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return new(this, tenant, readers, pending);
    }

    /// <inheritdoc/>
    public override async Task StopAsync(CancellationToken cancellationToken)
    {
        await base.StopAsync(cancellationToken);
        await _subscriptions.UnsubscribeAsync();
    }

    private void Deliver(TenantId tenant, ImmutableArray<Change> changes)
    {
        TenantReaders[] told;
        lock (_gate) told = tenant == Shared ? [.. _tenants.Values] : _tenants.TryGetValue(tenant, out var readers) ? [readers] : [];
        if (tenant == Shared) changes = [.. changes.Where(c => c.Type == ChangeTypes.Worker).Select(c => c with { Id = null })];
        foreach (var readers in told) readers.Tell(changes);
    }

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var tick = new PeriodicTimer(CheckEvery, _time);
        while (await tick.WaitForNextTickAsync(stoppingToken))
        {
            KeyValuePair<TenantId, TenantReaders>[] tenants;
            lock (_gate) tenants = [.. _tenants];
            if (tenants.Length == 0) continue;
            // Not awaited: an unresponsive silo must not block reconciliation with the database.
            foreach (var tenant in tenants.Select(t => t.Key).Append(Shared)) _ = _subscriptions.SubscribeAsync(tenant);
            foreach (var (tenant, readers) in tenants) await Compare(tenant, readers, stoppingToken);
        }
    }

    private async Task Compare(TenantId tenant, TenantReaders readers, CancellationToken cancellationToken)
    {
        var now = _time.GetUtcNow();
        try
        {
            var recent = await Since(tenant, readers.ComparedAt, cancellationToken);
            if (readers.HasMissed(recent.Changes, now) && readers.Misses.RecordMiss(now))
            {
                _subscriptions.Resubscribe(tenant);
                _subscriptions.Resubscribe(Shared);
            }

            readers.Tell(recent.Changes);
            if (!recent.IsWhole) readers.Tell([.. ChangeTypes.All.Select(type => new Change(type, null, now))]);
            readers.ComparedAt = now;
            readers.Forget(now);
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
        {
            // No change is lost: the next reconciliation starts from the same timestamp.
            CompareFailed(tenant.Value, e.Message);
        }
    }

    private Task<RecentChanges> Since(TenantId tenant, DateTimeOffset time, CancellationToken cancellationToken) =>
        _table.Since(tenant, time - Overlap, cancellationToken);

    private void Leave(TenantId tenant, TenantReaders readers, PendingChanges pending)
    {
        lock (_gate)
        {
            if (readers.RemoveLast(pending)) _tenants.Remove(tenant);
        }
    }

    [LoggerMessage(5204, LogLevel.Warning, "Tenant {TenantId}: failed to reconcile the change stream with the database: {Reason}")]
    private partial void CompareFailed(string tenantId, string reason);

    /// <summary>One reader's subscription to a tenant's changes.</summary>
    internal sealed class Lease(ChangeReaders owner, TenantId tenant, TenantReaders readers, PendingChanges pending) : IDisposable
    {
        /// <summary>The changes that have not been sent to the reader yet.</summary>
        public PendingChanges Pending { get; } = pending;

        /// <summary>Queues the changes made since the given time. Returns false if there are too many to list individually.</summary>
        public async Task<bool> Resume(DateTimeOffset since, CancellationToken cancellationToken)
        {
            var missed = await owner.Since(tenant, since, cancellationToken);
            foreach (var change in missed.Changes) Pending.Add(change);
            return missed.IsWhole;
        }

        /// <inheritdoc/>
        public void Dispose() => owner.Leave(tenant, readers, Pending);
    }
}
