using Cavra.Actors.ApiHost.Endpoints.Changes;
using Cavra.Actors.Identity;
using Cavra.Actors.Operations;
using Cavra.Actors.Queries;
using Cavra.Actors.Streams;

namespace Cavra.Actors.ApiHost.Endpoints.Executions.Events;

/// <summary>
/// Manages this server's event feeds, one for each session that has readers. Sessions publish their events to this server's inbox stream.
/// Every five seconds, all feeds renew their registration and idle feeds are reconciled with the database, so a silo failure can delay an
/// event but never drop it.
/// </summary>
internal sealed partial class SessionFeeds : BackgroundService
{
    private static readonly TimeSpan CheckEvery = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(2);
    private readonly Lock _gate = new();
    private readonly Dictionary<SessionId, SessionFeed> _feeds = [];
    private readonly MissedMessages _misses = new();
    private readonly RunInbox _inbox;
    private readonly RunObservers _observers;
    private readonly IClusterClient _cluster;
    private readonly IClusterFormat _format;
    private readonly ISessionReader _reader;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private long _lastFeedNumber;

    public SessionFeeds(
        IEventSubscriber subscriber, IClusterClient cluster, IClusterFormat format, ISessionReader reader, TimeProvider time,
        ILogger<SessionFeeds> logger)
    {
        (_cluster, _format, _reader, _time, _logger) = (cluster, format, reader, time, logger);
        _inbox = new(subscriber, Deliver, time);
        _observers = new(cluster);
    }

    /// <summary>Subscribes to a session's feed, which signals all later events. Dispose the returned lease to unsubscribe.</summary>
    public async Task<Lease> Join(SessionHead head)
    {
        SessionFeed feed;
        bool isFirst;
        lock (_gate)
        {
            isFirst = !_feeds.TryGetValue(head.SessionId, out var known);
            feed = known ?? new SessionFeed(head);
            if (isFirst) _feeds[head.SessionId] = feed;
            feed.Readers++;
        }

        try
        {
            if (isFirst) await Begin(feed);
            await feed.Started.Task;
            return new Lease(this, feed);
        }
        catch
        {
            await Leave(feed);
            throw;
        }
    }

    /// <inheritdoc/>
    public override async Task StopAsync(CancellationToken cancellationToken)
    {
        await base.StopAsync(cancellationToken);
        await _inbox.CloseAsync();
    }

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var tick = new PeriodicTimer(CheckEvery, _time);
        while (await tick.WaitForNextTickAsync(stoppingToken))
        {
            SessionFeed[] feeds;
            lock (_gate) feeds = [.. _feeds.Values];
            _observers.ReleaseClosed();
            // Not awaited: one silo that does not respond must not delay the other feeds.
            foreach (var feed in feeds) _ = Follow(feed);
            var hasMissed = await CompareAsync([.. feeds.Where(feed => feed.Started.Task.IsCompleted && feed.WasQuiet())], stoppingToken);
            if (hasMissed && _misses.RecordMiss(_time.GetUtcNow())) _inbox.Replace();
        }
    }

    /// <summary>Advances each feed to the latest event ID in the database. Returns true if any feed was behind.</summary>
    private async Task<bool> CompareAsync(SessionFeed[] feeds, CancellationToken cancellationToken)
    {
        var hasMissed = false;
        foreach (var feed in feeds)
        {
            try
            {
                if (await _reader.Head(feed.Head.TenantId, feed.Head.SessionId, cancellationToken) is not { } head) continue;
                hasMissed |= head.LastEventSeq > feed.Last;
                feed.Advance(head.LastEventSeq);
            }
            catch (Exception e) when (e is not OperationCanceledException)
            {
                CheckFailed(feed.Head.SessionId.Value, e.Message);
                break;
            }
        }

        return hasMissed;
    }

    private void Deliver(RunUpdate update)
    {
        SessionFeed? feed;
        lock (_gate) _feeds.TryGetValue(update.Session, out feed);
        feed?.Receive(update.News);
    }

    // Subscribe before reading the session's latest event ID, so that no event is missed in between.
    private async Task Begin(SessionFeed feed)
    {
        try
        {
            // Ignore a timeout here. An unavailable silo only delays the first events by a few seconds, because they can be read from the
            // database.
            await Follow(feed).WaitAsync(LongestWait, _time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            var head = await _reader.Head(feed.Head.TenantId, feed.Head.SessionId, CancellationToken.None);
            feed.Advance(head?.LastEventSeq ?? feed.Head.LastEventSeq);
            feed.Started.TrySetResult(true);
        }
        catch (Exception e)
        {
            feed.Started.TrySetException(e);
            throw;
        }
    }

    private async Task Follow(SessionFeed feed)
    {
        if (!feed.BeginsToFollow()) return;
        try
        {
            await (_format.UsesStreams() ? FollowThroughInboxAsync(feed) : _observers.FollowAsync(feed));
        }
        catch (Exception e)
        {
            FollowFailed(feed.Head.SessionId.Value, e.Message);
        }
        finally
        {
            feed.HasFollowed();
        }
    }

    private async Task FollowThroughInboxAsync(SessionFeed feed)
    {
        var inbox = await _inbox.OpenAsync();
        var previous = feed.Follower;
        var follower = feed.Follower = previous?.Inbox == inbox ? previous : new(inbox, Interlocked.Increment(ref _lastFeedNumber));
        await GetRun(feed).FollowAsync(follower);
        if (previous is not null && previous != follower) await GetRun(feed).UnfollowAsync(previous);
    }

    private async ValueTask Leave(SessionFeed feed)
    {
        lock (_gate)
        {
            if (--feed.Readers > 0) return;
            if (!_feeds.TryGetValue(feed.Head.SessionId, out var entry) || entry != feed) return;
            _feeds.Remove(feed.Head.SessionId);
        }

        try
        {
            await _observers.UnfollowAsync(feed);
            if (feed.Follower is { } follower) await GetRun(feed).UnfollowAsync(follower);
        }
        catch (Exception e)
        {
            LeaveFailed(feed.Head.SessionId.Value, e.Message);
        }
        finally
        {
            feed.Forget();
        }
    }

    private IRunPublisher GetRun(SessionFeed feed) => _cluster.GetGrain<IRunPublisher>(feed.Head.SessionId.Value);

    /// <summary>Keeps a feed subscribed for one reader until the lease is disposed.</summary>
    internal sealed class Lease(SessionFeeds owner, SessionFeed feed) : IAsyncDisposable
    {
        private int _left;

        public SessionFeed Feed { get; } = feed;

        /// <inheritdoc/>
        public ValueTask DisposeAsync() => Interlocked.Exchange(ref _left, 1) == 0 ? owner.Leave(Feed) : ValueTask.CompletedTask;
    }
}
