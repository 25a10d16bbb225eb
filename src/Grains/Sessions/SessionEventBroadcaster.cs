using Cavra.Actors.Journal;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Grains.Sessions;

/// <summary>
/// Sends a session's committed events to its followers. Each follower has at most one message in flight and a bounded buffer for later
/// events, so a slow follower cannot delay the session or exhaust memory.
/// </summary>
/// <param name="onFollowerDropped">Called with the error when a follower is dropped. A follower that is still reading resubscribes.</param>
internal sealed class SessionEventBroadcaster(Action<Exception> onFollowerDropped)
{
    private const int MaxBufferedEvents = 256;
    private const int MaxBufferedCharacters = 256 * 1024;

    private readonly Dictionary<ISessionFollower, FollowerEventBuffer> _buffers = [];

    /// <summary>Adds a follower. Does nothing if the follower is already subscribed.</summary>
    public void AddFollower(ISessionFollower follower) => _buffers.TryAdd(follower, new());

    public void RemoveFollower(ISessionFollower follower) => _buffers.Remove(follower);

    /// <summary>Sends the events of one commit to all followers.</summary>
    public void PublishEvents(ImmutableArray<StoredEvent> events)
    {
        if (_buffers.Count == 0) return;
        foreach (var (follower, buffer) in _buffers.ToArray())
        {
            buffer.Add(events);
            if (!buffer.IsSending) _ = SendBufferedEventsAsync(follower, buffer);
        }
    }

    private async Task SendBufferedEventsAsync(ISessionFollower follower, FollowerEventBuffer buffer)
    {
        buffer.IsSending = true;
        try
        {
            while (buffer.DequeueUpdate() is { } update) await follower.OnEventsCommittedAsync(update);
            buffer.IsSending = false;
        }
        catch (Exception e)
        {
            // If the follower resubscribed in the meantime, it has a new buffer that must not be removed.
            if (_buffers.TryGetValue(follower, out var current) && ReferenceEquals(current, buffer)) _buffers.Remove(follower);
            onFollowerDropped(e);
        }
    }

    /// <summary>Buffers the events that have not been sent to one follower yet.</summary>
    private sealed class FollowerEventBuffer
    {
        private readonly List<StoredEvent> _events = [];
        private long _lastEventId;
        private long _characters;

        /// <summary>Whether a message to the follower is in flight.</summary>
        public bool IsSending { get; set; }

        public void Add(ImmutableArray<StoredEvent> events)
        {
            _lastEventId = events[^1].EventId;
            _characters += events.Sum(e => (long)e.Payload.Length);
            _events.AddRange(events);
            // On overflow, drop the events and keep only the last event ID. The follower detects the gap and reads the events from the
            // database.
            if (_events.Count > MaxBufferedEvents || _characters > MaxBufferedCharacters) _events.Clear();
        }

        public SessionNews? DequeueUpdate()
        {
            if (_lastEventId == 0) return null;
            var update = new SessionNews(_lastEventId, [.. _events]);
            _events.Clear();
            (_lastEventId, _characters) = (0, 0);
            return update;
        }
    }
}
