using Cavra.Actors.ApiHost.Endpoints.Changes;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Streams;

namespace Cavra.Actors.ApiHost.Endpoints.Executions.Events;

/// <summary>
/// Manages this server's event feeds, one for each session that has readers. Sessions publish their events to this server's inbox stream.
/// Every five seconds, all feeds renew their registration and idle feeds are reconciled with the database, so a silo failure can delay an
/// event but never drop it.
/// </summary>
internal sealed partial class SessionFeedService : BackgroundService
{
    private static readonly TimeSpan ReconcileInterval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan SubscribeTimeout = TimeSpan.FromSeconds(2);
    private readonly Lock _lock = new();
    private readonly Dictionary<SessionId, SessionFeed> _feeds = [];
    private readonly MissedMessageTracker _misses = new();
    private readonly SessionInbox _inbox;
    private readonly IClusterClient _cluster;
    private readonly ISessionReader _reader;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private long _lastFeedNumber;

    public SessionFeedService(
        IEventSubscriber subscriber, IClusterClient cluster, ISessionReader reader, TimeProvider time, ILogger<SessionFeedService> logger)
    {
        (_cluster, _reader, _time, _logger) = (cluster, reader, time, logger);
        _inbox = new(subscriber, DeliverUpdate, time);
    }

    /// <summary>Subscribes to a session's feed, which signals all later events. Dispose the returned lease to unsubscribe.</summary>
    public async Task<SessionFeedLease> AcquireFeedAsync(SessionHead head)
    {
        SessionFeed feed;
        bool isFirstReader;
        lock (_lock)
        {
            isFirstReader = !_feeds.TryGetValue(head.SessionId, out var existingFeed);
            feed = existingFeed ?? new SessionFeed(head);
            if (isFirstReader) _feeds[head.SessionId] = feed;
            feed.ReaderCount++;
        }

        try
        {
            if (isFirstReader) await InitializeFeedAsync(feed);
            await feed.Initialized.Task;
            return new SessionFeedLease(this, feed);
        }
        catch
        {
            await ReleaseFeedAsync(feed);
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
        using var timer = new PeriodicTimer(ReconcileInterval, _time);
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            SessionFeed[] feeds;
            lock (_lock) feeds = [.. _feeds.Values];
            // Not awaited: one silo that does not respond must not delay the other feeds.
            foreach (var feed in feeds) _ = RegisterFeedAsync(feed);
            var hasMissed = await ReconcileWithDatabaseAsync(
                [.. feeds.Where(feed => feed.Initialized.Task.IsCompleted && feed.WasIdleSinceLastCheck())], stoppingToken);
            if (hasMissed && _misses.RecordMiss(_time.GetUtcNow())) _inbox.MarkForReplacement();
        }
    }

    /// <summary>Advances each feed to the latest event ID in the database. Returns true if any feed was behind.</summary>
    private async Task<bool> ReconcileWithDatabaseAsync(SessionFeed[] feeds, CancellationToken cancellationToken)
    {
        var hasMissed = false;
        foreach (var feed in feeds)
        {
            try
            {
                var head = await _reader.GetSessionHeadAsync(feed.Head.TenantId, feed.Head.SessionId, cancellationToken);
                if (head is null) continue;
                hasMissed |= head.LastEventSeq > feed.LastEventId;
                feed.AdvanceToEvent(head.LastEventSeq);
            }
            catch (Exception e) when (e is not OperationCanceledException)
            {
                LogReconcileFailed(feed.Head.SessionId.Value, e.Message);
                break;
            }
        }

        return hasMissed;
    }

    private void DeliverUpdate(RunUpdate update)
    {
        SessionFeed? feed;
        lock (_lock) _feeds.TryGetValue(update.Session, out feed);
        feed?.ApplyUpdate(update.News);
    }

    // Subscribe before reading the session's latest event ID, so that no event is missed in between.
    private async Task InitializeFeedAsync(SessionFeed feed)
    {
        try
        {
            // Ignore a timeout here. An unavailable silo only delays the first events by a few seconds, because they can be read from the
            // database.
            await RegisterFeedAsync(feed).WaitAsync(SubscribeTimeout, _time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            var head = await _reader.GetSessionHeadAsync(feed.Head.TenantId, feed.Head.SessionId, CancellationToken.None);
            feed.AdvanceToEvent(head?.LastEventSeq ?? feed.Head.LastEventSeq);
            feed.Initialized.TrySetResult(true);
        }
        catch (Exception e)
        {
            feed.Initialized.TrySetException(e);
            throw;
        }
    }

    private async Task RegisterFeedAsync(SessionFeed feed)
    {
        if (!feed.TryStartRegistration()) return;
        try
        {
            await RegisterThroughInboxAsync(feed);
        }
        catch (Exception e)
        {
            LogSubscribeFailed(feed.Head.SessionId.Value, e.Message);
        }
        finally
        {
            feed.EndRegistration();
        }
    }

    private async Task RegisterThroughInboxAsync(SessionFeed feed)
    {
        var inbox = await _inbox.GetOrOpenInboxAsync();
        var previous = feed.Follower;
        var follower = feed.Follower = previous?.Inbox == inbox ? previous : new(inbox, Interlocked.Increment(ref _lastFeedNumber));
        await GetSessionPublisher(feed).FollowAsync(follower);
        if (previous is not null && previous != follower) await GetSessionPublisher(feed).UnfollowAsync(previous);
    }

    private async ValueTask ReleaseFeedAsync(SessionFeed feed)
    {
        lock (_lock)
        {
            if (--feed.ReaderCount > 0) return;
            if (!_feeds.TryGetValue(feed.Head.SessionId, out var entry) || entry != feed)
                return;
            _feeds.Remove(feed.Head.SessionId);
        }

        try
        {
            if (feed.Follower is { } follower) await GetSessionPublisher(feed).UnfollowAsync(follower);
        }
        catch (Exception e)
        {
            LogUnsubscribeFailed(feed.Head.SessionId.Value, e.Message);
        }
        finally
        {
            feed.ClearBuffer();
        }
    }

    private IRunPublisher GetSessionPublisher(SessionFeed feed) => _cluster.GetGrain<IRunPublisher>(feed.Head.SessionId.Value);

    /// <summary>Keeps a feed subscribed for one reader until the lease is disposed.</summary>
    internal sealed class SessionFeedLease(SessionFeedService owner, SessionFeed feed) : IAsyncDisposable
    {
        private int _disposed;

        public SessionFeed Feed { get; } = feed;

        /// <inheritdoc/>
        public ValueTask DisposeAsync() => Interlocked.Exchange(ref _disposed, 1) == 0 ? owner.ReleaseFeedAsync(Feed) : ValueTask.CompletedTask;
    }
}
