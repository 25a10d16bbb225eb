using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.ApiHost.Endpoints.Executions.Events;

/// <summary>
/// The feeds of this host, one per session that anybody reads; each follows its session. Every five seconds quiet feeds are compared with the table
/// and follow anew, so that a silo that died delays an event and never hides it.
/// </summary>
internal sealed partial class SessionFeeds(IClusterClient cluster, ISessionReader reader, TimeProvider time, ILogger<SessionFeeds> logger)
    : BackgroundService
{
    private static readonly TimeSpan CheckEvery = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(2);
    private readonly Lock _gate = new();
    private readonly Dictionary<SessionId, SessionFeed> _feeds = [];

    // Orleans does not keep alive what it calls, so these do.
    private List<SessionFeed> _left = [];
    private List<SessionFeed> _leftBefore = [];

    /// <summary>Joins a session's feed; what happens from now on is signalled. Dispose the lease to leave.</summary>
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
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var tick = new PeriodicTimer(CheckEvery, time);
        while (await tick.WaitForNextTickAsync(stoppingToken))
        {
            SessionFeed[] quiet;
            List<SessionFeed> over;
            lock (_gate)
            {
                quiet = [.. _feeds.Values.Where(f => f.WasQuiet())];
                (over, _leftBefore, _left) = (_leftBefore, _left, []);
            }

            foreach (var feed in over) LetGo(feed);
            foreach (var feed in quiet)
            {
                // Not waited for: one silo that does not answer must not keep the other feeds.
                _ = Follow(feed);
                try
                {
                    if (await reader.Head(feed.Head.TenantId, feed.Head.SessionId, stoppingToken) is { } head) feed.Advance(head.LastEventSeq);
                }
                catch (Exception e) when (e is not OperationCanceledException)
                {
                    CheckFailed(feed.Head.SessionId.Value, e.Message);
                    break;
                }
            }
        }
    }

    // Followed first, then asked where the session stands: between the two nothing can be missed.
    private async Task Begin(SessionFeed feed)
    {
        try
        {
            feed.Reference = cluster.CreateObjectReference<ISessionFollower>(feed);
            // A silo that is away delays the first events by seconds; the table has them.
            await Follow(feed).WaitAsync(LongestWait, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            var head = await reader.Head(feed.Head.TenantId, feed.Head.SessionId, CancellationToken.None);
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
        if (feed.Reference is not { } reference || !feed.BeginsToFollow()) return;
        try
        {
            await Session(feed).Follow(reference);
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

    private async ValueTask Leave(SessionFeed feed)
    {
        lock (_gate)
        {
            if (--feed.Readers > 0) return;
            if (!_feeds.TryGetValue(feed.Head.SessionId, out var entry) || entry != feed) return;
            _feeds.Remove(feed.Head.SessionId);
        }

        if (feed.Reference is not { } reference) return;
        try
        {
            await Session(feed).Unfollow(reference);
        }
        catch (Exception e)
        {
            LeaveFailed(feed.Head.SessionId.Value, e.Message);
        }
        finally
        {
            // News that the session sent before it heard of this may still be on its way: it gets its answer for some seconds.
            feed.Forget();
            lock (_gate) _left.Add(feed);
        }
    }

    private void LetGo(SessionFeed feed)
    {
        try
        {
            cluster.DeleteObjectReference<ISessionFollower>(feed.Reference!);
        }
        catch (ArgumentException)
        {
            // Orleans has let it go already.
        }
    }

    private IExecutionSession Session(SessionFeed feed) => cluster.GetGrain<IExecutionSession>(feed.Head.SessionId.Value);

    /// <summary>A reader's hold on a feed.</summary>
    internal sealed class Lease(SessionFeeds owner, SessionFeed feed) : IAsyncDisposable
    {
        private int _left;

        /// <summary>The feed.</summary>
        public SessionFeed Feed { get; } = feed;

        /// <inheritdoc/>
        public ValueTask DisposeAsync() => Interlocked.Exchange(ref _left, 1) == 0 ? owner.Leave(Feed) : ValueTask.CompletedTask;
    }
}
