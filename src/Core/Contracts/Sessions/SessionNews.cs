using Cavra.Actors.Journal;

namespace Cavra.Actors.Sessions;

/// <summary>How far a session has got since a follower was last told.</summary>
/// <param name="LastEventId">Its newest event.</param>
/// <param name="Events">The newest events in order, up to that one; none when they were too many to send along: they are in the table.</param>
[GenerateSerializer, Alias("cavra.session-news"), Immutable]
public sealed record SessionNews(long LastEventId, ImmutableArray<StoredEvent> Events);
