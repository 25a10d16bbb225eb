using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Streams;

/// <summary>Publishes a session's events. The grain key is the session ID.</summary>
[Alias("cavra.IRunPublisher")]
public interface IRunPublisher : IGrainWithIntegerKey
{
    /// <summary>Publishes each commit to the follower's inbox for 30 seconds, or until this activation ends. Call it again to renew.</summary>
    [Alias("Follow"), AlwaysInterleave]
    Task FollowAsync(RunFollower follower);

    /// <summary>Stops publishing for this follower.</summary>
    [Alias("Unfollow"), AlwaysInterleave, OneWay]
    Task UnfollowAsync(RunFollower follower);
}

/// <summary>An API server with clients that follow a session.</summary>
/// <param name="Inbox">The server's inbox stream.</param>
/// <param name="Feed">Distinguishes successive feeds of one server, so that a delayed unfollow cannot remove a newer feed.</param>
[GenerateSerializer, Alias("cavra.run-follower"), Immutable]
public sealed record RunFollower(string Inbox, long Feed);

/// <summary>A message in an inbox stream.</summary>
[GenerateSerializer, Alias("cavra.run-update"), Immutable]
public sealed record RunUpdate(SessionId Session, SessionNews News);
