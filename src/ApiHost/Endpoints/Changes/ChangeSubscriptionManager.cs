using Cavra.Actors.Changes;
using Cavra.Actors.Identity;
using Cavra.Actors.Streams;

namespace Cavra.Actors.ApiHost.Endpoints.Changes;

/// <summary>Subscribes this server to tenants' changes. Each tenant's stream is subscribed once, for the life of the process.</summary>
internal sealed class ChangeSubscriptionManager(IEventSubscriber subscriber, Action<TenantId, ImmutableArray<Change>> handler)
{
    private readonly Lock _lock = new();
    private readonly Dictionary<TenantId, IEventSubscription> _subscriptions = [];

    /// <summary>Subscribes to the tenant's changes. The task completes when the subscription is established and never faults.</summary>
    public Task SubscribeAsync(TenantId tenant)
    {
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
}
