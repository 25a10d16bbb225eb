using Cavra.Actors.Journal;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Streams;

namespace Cavra.Actors.ApiHost.Endpoints.Executions.Events;

/// <summary>
/// What this host knows of one session's newest events, for all its readers: the last sequence, and a run of envelopes up to it. The session tells
/// it what is new; after a gap the run starts anew, and a reader of older events reads the table.
/// </summary>
/// <param name="head">The session.</param>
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

    /// <summary>The session.</summary>
    public SessionHead Head { get; } = head;

    /// <summary>Readers that hold the feed; kept by <see cref="SessionFeeds"/> under its lock.</summary>
    public int Readers { get; set; }

    /// <summary>The feed's registration with its run; null until it follows through the inbox.</summary>
    public RunFollower? Follower { get; set; }

    /// <summary>The feed's observer reference; null unless it has followed as an observer.</summary>
    public ISessionFollower? Reference { get; set; }

    /// <summary>Completes when the feed knows where the session stands.</summary>
    public TaskCompletionSource<bool> Started { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>The newest sequence known.</summary>
    public long Last
    {
        get
        {
            lock (_gate) return _last;
        }
    }

    /// <summary>Bytes of all envelopes that went through since the feed began; differences measure how far a reader is behind.</summary>
    public long TotalBytes
    {
        get
        {
            lock (_gate) return _totalBytes;
        }
    }

    /// <summary>Adds a run's new events. Duplicates and late messages are ignored.</summary>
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

    /// <summary>False while a call that asks to follow is still under way.</summary>
    public bool BeginsToFollow() => Interlocked.Exchange(ref _following, 1) == 0;

    /// <summary>The call has ended.</summary>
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

    /// <summary>The table says that the session has got this far; events that nobody told of are there.</summary>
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

    /// <summary>Nobody reads it any more: it keeps no event.</summary>
    public void Forget()
    {
        lock (_gate)
        {
            _run.Clear();
            _runBytes = 0;
        }
    }

    /// <summary>Whether nothing was published since the last time that this was asked.</summary>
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
    /// The events after a sequence. Null with a task: there is none yet, wait. Null without: they are in the table only.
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
