using Cavra.Actors.Sessions;

namespace Cavra.Actors.ApiHost.Endpoints.Executions.Events;

/// <summary>Follows sessions through grain observers. Used only while some servers in the cluster lack stream support.</summary>
internal sealed class SessionObserverRegistry(IClusterClient cluster)
{
    private readonly Lock _lock = new();

    // Orleans holds observers by weak reference. These lists keep a closed feed alive for up to two cleanup intervals, so that it can still
    // handle in-flight messages.
    private List<SessionFeed> _closed = [];
    private List<SessionFeed> _closedEarlier = [];

    /// <summary>Registers the feed as an observer of its session grain.</summary>
    public Task RegisterFeedAsync(SessionFeed feed) =>
        GetSessionGrain(feed).SubscribeAsync(feed.ObserverReference ??= cluster.CreateObjectReference<ISessionFollower>(feed));

    /// <summary>Unregisters the feed, if it was ever registered.</summary>
    public Task UnregisterFeedAsync(SessionFeed feed)
    {
        if (feed.ObserverReference is not { } reference)
            return Task.CompletedTask;
        lock (_lock) _closed.Add(feed);
        return GetSessionGrain(feed).UnsubscribeAsync(reference);
    }

    /// <summary>Releases the observers that were unregistered before the previous call.</summary>
    public void ReleaseClosedObservers()
    {
        List<SessionFeed> expired;
        lock (_lock) (expired, _closedEarlier, _closed) = (_closedEarlier, _closed, []);
        foreach (var feed in expired)
        {
            try
            {
                cluster.DeleteObjectReference<ISessionFollower>(feed.ObserverReference!);
            }
            catch (ArgumentException)
            {
                // Orleans has already released the observer reference.
            }
        }
    }

    private IExecutionSession GetSessionGrain(SessionFeed feed) => cluster.GetGrain<IExecutionSession>(feed.Head.SessionId.Value);
}
