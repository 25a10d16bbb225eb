using Orleans.Streams;

namespace Cavra.Actors.Silo.Streams;

/// <summary>
/// A stream cache that holds a message only until it is delivered. A subscriber that falls behind loses its oldest messages and never
/// delays other subscribers. Only the Orleans pulling agent calls this class, one turn at a time.
/// </summary>
internal sealed class StreamDeliveryCache : IQueueCache
{
    private const int MaxMessagesPerRead = 256;

    private readonly Dictionary<StreamId, List<SubscriberCursor>> _cursors = [];

    // Orleans creates a new stream's first cursor after it has read the stream's first messages.
    private IList<IBatchContainer> _lastRead = [];

    public int GetMaxAddCount() => MaxMessagesPerRead;

    public bool IsUnderPressure() => false;

    public void AddToCache(IList<IBatchContainer> messages)
    {
        _lastRead = messages;
        foreach (var message in messages)
        {
            if (!_cursors.TryGetValue(message.StreamId, out var cursors))
                continue;
            foreach (var cursor in cursors) cursor.Pending.Add((StreamMessage)message);
        }
    }

    public bool TryPurgeFromCache(out IList<IBatchContainer> purgedItems)
    {
        purgedItems = _lastRead = Array.Empty<IBatchContainer>();
        return false;
    }

    public IQueueCacheCursor GetCacheCursor(StreamId streamId, StreamSequenceToken? token)
    {
        if (!_cursors.TryGetValue(streamId, out var cursors)) _cursors[streamId] = cursors = [];
        var cursor = new SubscriberCursor(this, streamId);
        if (token is not null)
        {
            var retained = cursors.SelectMany(other => other.Pending.Messages).Concat(_lastRead.Cast<StreamMessage>())
                .Where(message => message.StreamId == streamId && message.Sequence >= token.SequenceNumber);
            foreach (var message in retained.DistinctBy(m => m.Sequence).OrderBy(m => m.Sequence)) cursor.Pending.Add(message);
        }

        cursors.Add(cursor);
        return cursor;
    }

    private sealed class SubscriberCursor(StreamDeliveryCache cache, StreamId stream) : IQueueCacheCursor
    {
        private StreamMessage? _current;

        public BoundedMessageBuffer Pending { get; } = new();

        public bool MoveNext() => Pending.TryTake(out _current);

        public IBatchContainer? GetCurrent(out Exception? exception)
        {
            exception = null;
            return _current;
        }

        public void Refresh(StreamSequenceToken token) { }

        public void RecordDeliveryFailure() { }

        public void Dispose()
        {
            if (cache._cursors.TryGetValue(stream, out var cursors) && cursors.Remove(this) && cursors.Count == 0) cache._cursors.Remove(stream);
        }
    }
}
