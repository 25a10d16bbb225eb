using Cavra.Actors.Journal;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Grains.Sessions;

/// <summary>
/// Who is told what a session commits. One message to a follower is under way at a time, and what happens meanwhile waits for the next one, up to a
/// bound: a slow follower costs its session neither time nor memory.
/// </summary>
/// <param name="left">Told why a follower was given up; it asks again when it still reads.</param>
internal sealed class SessionFollowers(Action<Exception> left)
{
    private const int MostEvents = 256;
    private const int MostCharacters = 256 * 1024;

    private readonly Dictionary<ISessionFollower, Waiting> _all = [];

    /// <summary>Takes a follower; one that is known stays as it is.</summary>
    public void Add(ISessionFollower follower) => _all.TryAdd(follower, new());

    /// <summary>Lets a follower go.</summary>
    public void Remove(ISessionFollower follower) => _all.Remove(follower);

    /// <summary>Passes on the events of one commit.</summary>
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
            // A follower that subscribed again meanwhile has a queue of its own, which stays.
            if (_all.TryGetValue(follower, out var now) && ReferenceEquals(now, waiting)) _all.Remove(follower);
            left(e);
        }
    }

    /// <summary>What a follower has not been told yet.</summary>
    private sealed class Waiting
    {
        private readonly List<StoredEvent> _events = [];
        private long _last;
        private long _characters;

        /// <summary>Whether a message to it is under way.</summary>
        public bool IsTold { get; set; }

        public void Add(ImmutableArray<StoredEvent> events)
        {
            _last = events[^1].EventId;
            _characters += events.Sum(e => (long)e.Payload.Length);
            _events.AddRange(events);
            // Only what is newest is of use: with a gap before it the follower reads the table anyway.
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
