using Cavra.Actors.Changes;
using Cavra.Actors.Identity;
using Cavra.Actors.Operations;
using Cavra.Actors.Streams;

namespace Cavra.Actors.ApiHost.Endpoints.Changes;

/// <summary>
/// Subscribes this server to tenants' changes. Each tenant's stream is subscribed once, for the life of the process. While any server in
/// the cluster lacks stream support, a grain observer is used instead.
/// </summary>
internal sealed partial class ChangeSubscriptionManager(
    IEventSubscriber subscriber, IClusterClient cluster, IClusterFormat format, Action<TenantId, ImmutableArray<Change>> handler, ILogger logger)
    : IChangeFollower
{
    private readonly Lock _lock = new();
    private readonly Dictionary<TenantId, IEventSubscription> _subscriptions = [];
    private IChangeFollower? _observer;

    /// <summary>
    /// Subscribes to the tenant's changes. The task completes when the subscription is established and never faults. Call this regularly,
    /// because grain observers expire after a minute.
    /// </summary>
    public Task SubscribeAsync(TenantId tenant)
    {
        if (!format.UsesStreams()) return RegisterObserverAsync(tenant);
        lock (_lock)
        {
            if (!_subscriptions.TryGetValue(tenant, out var subscription))
                _subscriptions[tenant] = subscription = subscriber.SubscribeToChanges(tenant, changes => handler(tenant, changes));
            return subscription.Established;
        }
    }

    /// <summary>Replaces the tenant's stream subscription, if there is one.</summary>
    public void Resubscribe(TenantId tenant)
    {
        lock (_lock) _subscriptions.GetValueOrDefault(tenant)?.Resubscribe();
    }

    public Task UnsubscribeAllAsync()
    {
        IEventSubscription[] subscriptions;
        lock (_lock) subscriptions = [.. _subscriptions.Values];
        return Task.WhenAll(subscriptions.Select(subscription => subscription.DisposeAsync().AsTask()));
    }

    Task IChangeFollower.OnChangesAsync(TenantId tenant, ImmutableArray<Change> changes)
    {
        handler(tenant, changes);
        return Task.CompletedTask;
    }

    private async Task RegisterObserverAsync(TenantId tenant)
    {
        try
        {
            IChangeFollower observer;
            lock (_lock) observer = _observer ??= cluster.CreateObjectReference<IChangeFollower>(this);
            await cluster.GetGrain<IChangeFeed>(tenant.Value).SubscribeAsync(observer);
        }
        catch (Exception e)
        {
            LogObserveFailed(logger, e.Message);
        }
    }

    [LoggerMessage(5205, LogLevel.Warning, "Live change notifications are unavailable; polling the database instead: {Reason}")]
    private static partial void LogObserveFailed(ILogger log, string reason);
}
