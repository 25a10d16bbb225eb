using Cavra.Actors.Journal;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Streams;

namespace Cavra.Actors.ApiHost.Endpoints.Executions.Events;

/// <summary>
/// Buffers one session's most recent events for all readers on this server. The buffer holds consecutive events up to the latest known ID
/// and is cleared after a gap. Readers load older events from the database.
/// </summary>
internal sealed class SessionFeed(SessionHead head) : ISessionFollower
{
    private const int MaxEvents = 1024;
    private const int MaxBytes = 1 << 20;
    private const int MaxSlice = 128;

    private readonly Lock _gate = new();
    private readonly Queue<EventBytes> _run = new();
    private TaskCompletionSource _changed = NewSignal();
    private int _runBytes;
    private long _last;
    private long _totalBytes;
    private bool _quiet;
    private int _following;

    public SessionHead Head { get; } = head;

    /// <summary>The number of readers that hold the feed. <see cref="SessionFeeds"/> updates it under its own lock.</summary>
    public int Readers { get; set; }

    /// <summary>The feed's registration with its session, or null until the feed registers through the inbox stream.</summary>
    public RunFollower? Follower { get; set; }

    /// <summary>The feed's grain observer reference, or null if the feed has never registered as an observer.</summary>
    public ISessionFollower? Reference { get; set; }

    /// <summary>Completes when the feed has loaded the session's latest event ID.</summary>
    public TaskCompletionSource<bool> Started { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public long Last
    {
        get
        {
            lock (_gate) return _last;
        }
    }

    /// <summary>
    /// The total size of all events that the feed has received. The difference between two readings measures how far a reader is behind.
    /// </summary>
    public long TotalBytes
    {
        get
        {
            lock (_gate) return _totalBytes;
        }
    }

    /// <summary>Adds a session's new events. Duplicate and late messages are ignored.</summary>
    public void Receive(SessionNews news)
    {
        if (!news.Events.IsEmpty) Publish(news.Events);
        Advance(news.LastEventId);
    }

    Task ISessionFollower.Committed(SessionNews news)
    {
        Receive(news);
        return Task.CompletedTask;
    }

    /// <summary>
    /// Marks the start of a call that registers the feed with its session. Returns false if such a call is already in progress.
    /// </summary>
    public bool BeginsToFollow() => Interlocked.Exchange(ref _following, 1) == 0;

    /// <summary>Marks the end of the call that <see cref="BeginsToFollow"/> started.</summary>
    public void HasFollowed() => Volatile.Write(ref _following, 0);

    private void Publish(ImmutableArray<StoredEvent> events)
    {
        var written = new EventBytes[events.Length];
        for (var i = 0; i < written.Length; i++) written[i] = EventBytes.Of(events[i], Head);
        TaskCompletionSource changed;
        lock (_gate)
        {
            _quiet = false;
            var before = _last;
            foreach (var item in written) Add(item);
            if (_last == before) return;
            changed = _changed;
            _changed = NewSignal();
        }

        changed.TrySetResult();
    }

    /// <summary>
    /// Advances the feed to an event ID whose events it has not received. The buffer is cleared, so readers load those events from the
    /// database.
    /// </summary>
    public void Advance(long last)
    {
        TaskCompletionSource changed;
        lock (_gate)
        {
            if (last <= _last) return;
            _run.Clear();
            _runBytes = 0;
            _last = last;
            changed = _changed;
            _changed = NewSignal();
        }

        changed.TrySetResult();
    }

    /// <summary>Releases the buffered events after the last reader leaves.</summary>
    public void Forget()
    {
        lock (_gate)
        {
            _run.Clear();
            _runBytes = 0;
        }
    }

    /// <summary>Returns true if no events were published since the previous call.</summary>
    public bool WasQuiet()
    {
        lock (_gate)
        {
            var was = _quiet;
            _quiet = true;
            return was;
        }
    }

    /// <summary>
    /// Returns the buffered events after the given ID. If no newer event exists, returns only a task that completes when the feed changes.
    /// If both values are null, read the events from the database.
    /// </summary>
    public (EventBytes[]? Events, Task? Changed) After(long sequence)
    {
        lock (_gate)
        {
            if (sequence >= _last) return (null, _changed.Task);
            if (_run.Count == 0 || _run.Peek().Id > sequence + 1) return (null, null);
            var skip = (int)(sequence + 1 - _run.Peek().Id);
            var taken = new EventBytes[Math.Min(MaxSlice, _run.Count - skip)];
            var index = 0;
            foreach (var item in _run)
            {
                if (index - skip >= taken.Length) break;
                if (index >= skip) taken[index - skip] = item;
                index++;
            }

            return (taken, null);
        }
    }

    private void Add(EventBytes item)
    {
        if (item.Id <= _last) return;
        if (item.Id != _last + 1)
        {
            _run.Clear();
            _runBytes = 0;
        }

        _run.Enqueue(item);
        _runBytes += item.Utf8.Length;
        _totalBytes += item.Utf8.Length;
        _last = item.Id;
        while (_run.Count > MaxEvents || (_runBytes > MaxBytes && _run.Count > 1)) _runBytes -= _run.Dequeue().Utf8.Length;
    }

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
