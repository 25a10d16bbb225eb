using Cavra.Actors.Changes;
using Cavra.Actors.Identity;

namespace Cavra.Actors.Streams;

/// <summary>
/// Subscribes this process to Orleans streams. Messages can be lost, repeated or reordered, and handlers must not block. A process may have only one
/// subscription to each stream.
/// </summary>
public interface IEventSubscriber
{
    /// <summary>Subscribes to a tenant's change stream.</summary>
    IEventSubscription SubscribeToChanges(TenantId tenant, Action<ImmutableArray<Change>> handler);

    /// <summary>Subscribes to an inbox stream. Sessions publish to the inbox after a call to <see cref="IRunPublisher.FollowAsync"/>.</summary>
    IEventSubscription SubscribeToInbox(string inbox, Action<RunUpdate> handler);
}

/// <summary>A subscription that is established in the background, with retries. Dispose it to unsubscribe.</summary>
public interface IEventSubscription : IAsyncDisposable
{
    /// <summary>Completes when the subscription is first established, or disposed. It never fails.</summary>
    Task Established { get; }

    /// <summary>Replaces the subscription in the background. Orleans silently removes the subscriptions of a process that it cannot reach.</summary>
    void Resubscribe();
}
