using Cavra.Actors.Journal;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Grains.Sessions;

/// <summary>
/// Sends a session's committed events to its followers. Each follower has at most one message in flight and a bounded buffer for later
/// events, so a slow follower cannot delay the session or exhaust memory.
/// </summary>
/// <param name="left">Called with the error when a follower is dropped. A follower that is still reading resubscribes.</param>
internal sealed class SessionFollowers(Action<Exception> left)
{
    private const int MostEvents = 256;
    private const int MostCharacters = 256 * 1024;

    private readonly Dictionary<ISessionFollower, Waiting> _all = [];

    /// <summary>Adds a follower. Does nothing if the follower is already subscribed.</summary>
    public void Add(ISessionFollower follower) => _all.TryAdd(follower, new());

    public void Remove(ISessionFollower follower) => _all.Remove(follower);

    /// <summary>Sends the events of one commit to all followers.</summary>
    public void Tell(ImmutableArray<StoredEvent> events)
    {
        if (_all.Count == 0) return;
        foreach (var (follower, waiting) in _all.ToArray())
        {
            waiting.Add(events);
            if (!waiting.IsTold) _ = Send(follower, waiting);
        }
    }

    private async Task Send(ISessionFollower follower, Waiting waiting)
    {
        waiting.IsTold = true;
        try
        {
            while (waiting.Take() is { } news) await follower.Committed(news);
            waiting.IsTold = false;
        }
        catch (Exception e)
        {
            // If the follower resubscribed in the meantime, it has a new buffer that must not be removed.
            if (_all.TryGetValue(follower, out var now) && ReferenceEquals(now, waiting)) _all.Remove(follower);
            left(e);
        }
    }

    /// <summary>Buffers the events that have not been sent to one follower yet.</summary>
    private sealed class Waiting
    {
        private readonly List<StoredEvent> _events = [];
        private long _last;
        private long _characters;

        /// <summary>Whether a message to the follower is in flight.</summary>
        public bool IsTold { get; set; }

        public void Add(ImmutableArray<StoredEvent> events)
        {
            _last = events[^1].EventId;
            _characters += events.Sum(e => (long)e.Payload.Length);
            _events.AddRange(events);
            // On overflow, drop the events and keep only the last event ID. The follower detects the gap and reads the events from the
            // database.
            if (_events.Count > MostEvents || _characters > MostCharacters) _events.Clear();
        }

        public SessionNews? Take()
        {
            if (_last == 0) return null;
            var news = new SessionNews(_last, [.. _events]);
            _events.Clear();
            (_last, _characters) = (0, 0);
            return news;
        }
    }
}
