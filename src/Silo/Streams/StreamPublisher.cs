using System.Collections.Concurrent;
using Cavra.Actors.Changes;
using Cavra.Actors.Identity;
using Cavra.Actors.Streams;
using Orleans.Streams;

namespace Cavra.Actors.Silo.Streams;

/// <summary>
/// Publishes to this silo's queue. The pulling agent pauses all streams while it looks up a new stream's subscribers, and that lookup hangs if its
/// grain was on a silo that has just died. A stream's first message therefore waits here until the grain responds.
/// </summary>
internal sealed class StreamPublisher(IClusterClient cluster, TimeProvider time) : IEventPublisher
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ReopenInterval = EventStreamExtensions.InactivityTimeout / 2;

    private readonly ConcurrentDictionary<StreamId, CachedStream> _streams = new();

    public Task PublishChangesAsync(TenantId tenant, ImmutableArray<Change> changes) =>
        PublishAsync(StreamNames.GetChangesId(tenant), new ChangeBatch(changes));

    public Task PublishSessionUpdateAsync(string inbox, RunUpdate update) => PublishAsync(StreamNames.GetInboxId(inbox), update);

    private async Task PublishAsync<T>(StreamId id, T message)
    {
        var now = time.GetUtcNow();
        if (!_streams.TryGetValue(id, out var open) || open.IsExpired(now))
        {
            foreach (var expired in _streams.Where(entry => entry.Value.IsExpired(now))) _streams.TryRemove(expired);
            // Leave the calling grain's context: Orleans ties a stream object to the activation that requested it.
            open = _streams.GetOrAdd(id, _ => new(Task.Run(() => OpenAsync<T>(id)), now));
        }

        var stream = (IAsyncStream<T>)await open.Stream;
        await stream.OnNextAsync(message);
    }

    private async Task<IAsyncStream> OpenAsync<T>(StreamId id)
    {
        var stream = cluster.GetStreamProvider(StreamNames.Provider).GetStream<T>(id);
        await stream.GetAllSubscriptionHandles();
        return stream;
    }

    private sealed record CachedStream(Task<IAsyncStream> Stream, DateTimeOffset OpenedAt)
    {
        public bool IsExpired(DateTimeOffset now) => now - OpenedAt >= (Stream.IsFaulted || Stream.IsCanceled ? RetryInterval : ReopenInterval);
    }
}
