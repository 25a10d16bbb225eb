using Cavra.Actors.Changes;
using Cavra.Actors.Identity;
using Cavra.Actors.Operations;
using Cavra.Actors.Streams;

namespace Cavra.Actors.ApiHost.Endpoints.Changes;

/// <summary>
/// Connects this host to tenants' changes. It subscribes to a tenant's stream once, for the life of the process. While the cluster has servers
/// without streams, it registers as a grain observer instead.
/// </summary>
internal sealed partial class ChangeSubscriptions(
    IEventSubscriber subscriber, IClusterClient cluster, IClusterFormat format, Action<TenantId, ImmutableArray<Change>> handler, ILogger log)
    : IChangeFollower
{
    private readonly Lock _gate = new();
    private readonly Dictionary<TenantId, IEventSubscription> _subscriptions = [];
    private IChangeFollower? _observer;

    /// <summary>Completes when the tenant's changes are delivered here; never fails. Observers expire after a minute, so call it regularly.</summary>
    public Task SubscribeAsync(TenantId tenant)
    {
        if (!format.UsesStreams()) return ObserveAsync(tenant);
        lock (_gate)
        {
            if (!_subscriptions.TryGetValue(tenant, out var subscription))
                _subscriptions[tenant] = subscription = subscriber.SubscribeToChanges(tenant, changes => handler(tenant, changes));
            return subscription.Established;
        }
    }

    /// <summary>Replaces the tenant's stream subscription, if there is one.</summary>
    public void Resubscribe(TenantId tenant)
    {
        lock (_gate) _subscriptions.GetValueOrDefault(tenant)?.Resubscribe();
    }

    /// <summary>Ends all stream subscriptions.</summary>
    public Task UnsubscribeAsync()
    {
        IEventSubscription[] all;
        lock (_gate) all = [.. _subscriptions.Values];
        return Task.WhenAll(all.Select(subscription => subscription.DisposeAsync().AsTask()));
    }

    Task IChangeFollower.Changed(TenantId tenant, ImmutableArray<Change> changes)
    {
        handler(tenant, changes);
        return Task.CompletedTask;
    }

    private async Task ObserveAsync(TenantId tenant)
    {
        try
        {
            IChangeFollower observer;
            lock (_gate) observer = _observer ??= cluster.CreateObjectReference<IChangeFollower>(this);
            await cluster.GetGrain<IChangeFeed>(tenant.Value).Follow(observer);
        }
        catch (Exception e)
        {
            LogObserveFailed(log, e.Message);
        }
    }

    [LoggerMessage(5205, LogLevel.Warning, "Live change notifications are unavailable; polling the database instead: {Reason}")]
    private static partial void LogObserveFailed(ILogger log, string reason);
}
