using Cavra.Actors.Sessions;

namespace Cavra.Actors.ApiHost.Endpoints.Executions.Events;

/// <summary>Follows sessions through grain observers. Used only while some servers in the cluster lack stream support.</summary>
internal sealed class RunObservers(IClusterClient cluster)
{
    private readonly Lock _gate = new();

    // Orleans holds observers by weak reference. These lists keep a closed feed alive for up to two cleanup intervals, so that it can still
    // handle in-flight messages.
    private List<SessionFeed> _closed = [];
    private List<SessionFeed> _closedEarlier = [];

    /// <summary>Registers the feed as an observer of its session grain.</summary>
    public Task FollowAsync(SessionFeed feed) => GetRun(feed).Follow(feed.Reference ??= cluster.CreateObjectReference<ISessionFollower>(feed));

    /// <summary>Unregisters the feed, if it was ever registered.</summary>
    public Task UnfollowAsync(SessionFeed feed)
    {
        if (feed.Reference is not { } reference) return Task.CompletedTask;
        lock (_gate) _closed.Add(feed);
        return GetRun(feed).Unfollow(reference);
    }

    /// <summary>Releases the observers that were unregistered before the previous call.</summary>
    public void ReleaseClosed()
    {
        List<SessionFeed> expired;
        lock (_gate) (expired, _closedEarlier, _closed) = (_closedEarlier, _closed, []);
        foreach (var feed in expired)
        {
            try
            {
                cluster.DeleteObjectReference<ISessionFollower>(feed.Reference!);
            }
            catch (ArgumentException)
            {
                // Orleans has already released the observer reference.
            }
        }
    }

    private IExecutionSession GetRun(SessionFeed feed) => cluster.GetGrain<IExecutionSession>(feed.Head.SessionId.Value);
}
