using Cavra.Actors.Journal;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Streams;

namespace Cavra.Actors.ApiHost.Endpoints.Executions.Events;

/// <summary>
/// Buffers one session's most recent events for all readers on this server. The buffer holds consecutive events up to the latest known ID
/// and is cleared after a gap. Readers load older events from the database.
/// </summary>
internal sealed class SessionFeed(SessionHead head)
{
    private const int MaxEvents = 1024;
    private const int MaxBytes = 1 << 20;
    private const int MaxBatchSize = 128;

    private readonly Lock _lock = new();
    private readonly Queue<SerializedSessionEvent> _buffer = new();
    private TaskCompletionSource _changed = CreateChangeSignal();
    private int _bufferedBytes;
    private long _lastEventId;
    private long _totalBytes;
    private bool _isIdle;
    private int _isRegistering;

    public SessionHead Head { get; } = head;

    /// <summary>The number of readers that hold the feed. <see cref="SessionFeedService"/> updates it under its own lock.</summary>
    public int ReaderCount { get; set; }

    /// <summary>The feed's registration with its session, or null until the feed registers through the inbox stream.</summary>
    public RunFollower? Follower { get; set; }

    /// <summary>Completes when the feed has loaded the session's latest event ID.</summary>
    public TaskCompletionSource<bool> Initialized { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public long LastEventId
    {
        get
        {
            lock (_lock) return _lastEventId;
        }
    }

    /// <summary>
    /// The total size of all events that the feed has received. The difference between two readings measures how far a reader is behind.
    /// </summary>
    public long TotalBytes
    {
        get
        {
            lock (_lock) return _totalBytes;
        }
    }

    /// <summary>Adds a session's new events. Duplicate and late messages are ignored.</summary>
    public void ApplyUpdate(SessionNews update)
    {
        if (!update.Events.IsEmpty) PublishEvents(update.Events);
        AdvanceToEvent(update.LastEventId);
    }

    /// <summary>
    /// Marks the start of a call that registers the feed with its session. Returns false if such a call is already in progress.
    /// </summary>
    public bool TryStartRegistration() => Interlocked.Exchange(ref _isRegistering, 1) == 0;

    /// <summary>Marks the end of the call that <see cref="TryStartRegistration"/> started.</summary>
    public void EndRegistration() => Volatile.Write(ref _isRegistering, 0);

    private void PublishEvents(ImmutableArray<StoredEvent> events)
    {
        var serialized = new SerializedSessionEvent[events.Length];
        for (var i = 0; i < serialized.Length; i++) serialized[i] = SerializedSessionEvent.FromStoredEvent(events[i], Head);
        TaskCompletionSource changed;
        lock (_lock)
        {
            _isIdle = false;
            var previousLastId = _lastEventId;
            foreach (var item in serialized) AppendEvent(item);
            if (_lastEventId == previousLastId) return;
            changed = _changed;
            _changed = CreateChangeSignal();
        }

        changed.TrySetResult();
    }

    /// <summary>
    /// Advances the feed to an event ID whose events it has not received. The buffer is cleared, so readers load those events from the
    /// database.
    /// </summary>
    public void AdvanceToEvent(long lastEventId)
    {
        TaskCompletionSource changed;
        lock (_lock)
        {
            if (lastEventId <= _lastEventId) return;
            _buffer.Clear();
            _bufferedBytes = 0;
            _lastEventId = lastEventId;
            changed = _changed;
            _changed = CreateChangeSignal();
        }

        changed.TrySetResult();
    }

    /// <summary>Releases the buffered events after the last reader leaves.</summary>
    public void ClearBuffer()
    {
        lock (_lock)
        {
            _buffer.Clear();
            _bufferedBytes = 0;
        }
    }

    /// <summary>Returns true if no events were published since the previous call.</summary>
    public bool WasIdleSinceLastCheck()
    {
        lock (_lock)
        {
            var wasIdle = _isIdle;
            _isIdle = true;
            return wasIdle;
        }
    }

    /// <summary>
    /// Returns the buffered events after the given ID. If no newer event exists, returns only a task that completes when the feed changes.
    /// If both values are null, read the events from the database.
    /// </summary>
    public (SerializedSessionEvent[]? Events, Task? Changed) GetEventsAfter(long eventId)
    {
        lock (_lock)
        {
            if (eventId >= _lastEventId) return (null, _changed.Task);
            if (_buffer.Count == 0 || _buffer.Peek().Id > eventId + 1) return (null, null);
            var skip = (int)(eventId + 1 - _buffer.Peek().Id);
            var batch = new SerializedSessionEvent[Math.Min(MaxBatchSize, _buffer.Count - skip)];
            var index = 0;
            foreach (var item in _buffer)
            {
                if (index - skip >= batch.Length) break;
                if (index >= skip) batch[index - skip] = item;
                index++;
            }

            return (batch, null);
        }
    }

    private void AppendEvent(SerializedSessionEvent item)
    {
        if (item.Id <= _lastEventId) return;
        if (item.Id != _lastEventId + 1)
        {
            _buffer.Clear();
            _bufferedBytes = 0;
        }

        _buffer.Enqueue(item);
        _bufferedBytes += item.Utf8.Length;
        _totalBytes += item.Utf8.Length;
        _lastEventId = item.Id;
        while (_buffer.Count > MaxEvents || (_bufferedBytes > MaxBytes && _buffer.Count > 1)) _bufferedBytes -= _buffer.Dequeue().Utf8.Length;
    }

    private static TaskCompletionSource CreateChangeSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
