using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Streams;

namespace Cavra.Actors.Grains.Sessions;

/// <summary>
/// Tracks the API servers that follow a session through their inbox streams. Publishing succeeds even if a server is dead, so a follower
/// expires unless its server renews it.
/// </summary>
internal sealed class InboxFollowerRegistry(SessionId session, SessionEventBroadcaster followers, IEventPublisher publisher, TimeProvider time)
{
    internal static readonly TimeSpan RenewalTimeout = TimeSpan.FromSeconds(30);

    private readonly Dictionary<RunFollower, (InboxWriter Writer, DateTimeOffset ExpiresAt)> _leases = [];

    public void AddOrRenew(RunFollower follower)
    {
        RemoveExpired();
        var writer = _leases.TryGetValue(follower, out var lease) ? lease.Writer : new(session, follower.Inbox, publisher);
        _leases[follower] = (writer, time.GetUtcNow() + RenewalTimeout);
        followers.AddFollower(writer);
    }

    public void Remove(RunFollower follower)
    {
        if (_leases.Remove(follower, out var lease)) followers.RemoveFollower(lease.Writer);
    }

    public void RemoveExpired()
    {
        var now = time.GetUtcNow();
        foreach (var (follower, lease) in _leases)
        {
            if (lease.ExpiresAt <= now) Remove(follower);
        }
    }

    private sealed class InboxWriter(SessionId session, string inbox, IEventPublisher publisher) : ISessionFollower
    {
        public Task OnEventsCommittedAsync(SessionNews update) => publisher.PublishSessionUpdateAsync(inbox, new(session, update));
    }
}
