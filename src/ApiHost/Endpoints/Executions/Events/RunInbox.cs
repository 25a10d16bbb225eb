using Cavra.Actors.Streams;

namespace Cavra.Actors.ApiHost.Endpoints.Executions.Events;

/// <summary>
/// The stream on which this server receives the events of all sessions that it follows. It is opened when the first reader connects. Each
/// inbox has a unique name, so it never inherits the subscriptions of a dead process.
/// </summary>
internal sealed class RunInbox(IEventSubscriber subscriber, Action<RunUpdate> handler, TimeProvider time)
{
    private readonly Lock _gate = new();
    private OpenInbox? _current;

    // The previous inbox stays subscribed, because sessions publish to it until their feeds renew their registration.
    private OpenInbox? _previous;
    private bool _isSuspect;

    /// <summary>Opens an inbox if needed and returns its name once the subscription is established.</summary>
    public async Task<string> OpenAsync()
    {
        OpenInbox inbox;
        OpenInbox? retired = null;
        lock (_gate)
        {
            var now = time.GetUtcNow();
            if (_current is null || _isSuspect || now - _current.OpenedAt >= EventStreams.MaxInboxAge)
            {
                var name = Guid.NewGuid().ToString("N");
                (retired, _previous, _current) = (_previous, _current, new(name, subscriber.SubscribeToInbox(name, handler), now));
                _isSuspect = false;
            }

            inbox = _current;
        }

        _ = CloseAsync(retired);
        await inbox.Subscription.Established;
        return inbox.Name;
    }

    /// <summary>Makes the next <see cref="OpenAsync"/> use a new inbox, unless the current one is still subscribing.</summary>
    public void Replace()
    {
        lock (_gate) _isSuspect = _current?.Subscription.Established.IsCompleted == true;
    }

    /// <summary>Unsubscribes the current and previous inboxes.</summary>
    public Task CloseAsync()
    {
        OpenInbox?[] open;
        lock (_gate) open = [_current, _previous];
        return Task.WhenAll(open.Select(CloseAsync));
    }

    private static Task CloseAsync(OpenInbox? inbox) => inbox?.Subscription.DisposeAsync().AsTask() ?? Task.CompletedTask;

    private sealed record OpenInbox(string Name, IEventSubscription Subscription, DateTimeOffset OpenedAt);
}
