using Cavra.Actors.Streams;

namespace Cavra.Actors.ApiHost.Endpoints.Executions.Events;

/// <summary>
/// The stream on which this server receives the events of all sessions that it follows. It is opened when the first reader connects. Each
/// inbox has a unique name, so it never inherits the subscriptions of a dead process.
/// </summary>
internal sealed class SessionInbox(IEventSubscriber subscriber, Action<RunUpdate> handler, TimeProvider time)
{
    private readonly Lock _lock = new();
    private InboxSubscription? _current;

    // The previous inbox stays subscribed, because sessions publish to it until their feeds renew their registration.
    private InboxSubscription? _previous;
    private bool _shouldReplace;

    /// <summary>Opens an inbox if needed and returns its name once the subscription is established.</summary>
    public async Task<string> GetOrOpenInboxAsync()
    {
        InboxSubscription inbox;
        InboxSubscription? retired = null;
        lock (_lock)
        {
            var now = time.GetUtcNow();
            if (_current is null || _shouldReplace || now - _current.OpenedAt >= EventStreamRules.MaxInboxAge)
            {
                var name = Guid.NewGuid().ToString("N");
                (retired, _previous, _current) = (_previous, _current, new(name, subscriber.SubscribeToInbox(name, handler), now));
                _shouldReplace = false;
            }

            inbox = _current;
        }

        _ = UnsubscribeInboxAsync(retired);
        await inbox.Subscription.Established;
        return inbox.Name;
    }

    /// <summary>Makes the next <see cref="GetOrOpenInboxAsync"/> use a new inbox, unless the current one is still subscribing.</summary>
    public void MarkForReplacement()
    {
        lock (_lock) _shouldReplace = _current?.Subscription.Established.IsCompleted == true;
    }

    /// <summary>Unsubscribes the current and previous inboxes.</summary>
    public Task CloseAsync()
    {
        InboxSubscription?[] inboxes;
        lock (_lock) inboxes = [_current, _previous];
        return Task.WhenAll(inboxes.Select(UnsubscribeInboxAsync));
    }

    private static Task UnsubscribeInboxAsync(InboxSubscription? inbox) => inbox?.Subscription.DisposeAsync().AsTask() ?? Task.CompletedTask;

    private sealed record InboxSubscription(string Name, IEventSubscription Subscription, DateTimeOffset OpenedAt);
}
