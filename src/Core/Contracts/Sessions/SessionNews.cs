using Cavra.Actors.Journal;

namespace Cavra.Actors.Sessions;

/// <summary>A run's progress since the previous update to a subscriber.</summary>
/// <param name="LastEventId">The ID of the run's newest event.</param>
/// <param name="Events">
/// The new events in order, up to the newest. Empty if there were too many to include, in which case they must be read from the database.
/// </param>
[GenerateSerializer, Alias("cavra.session-news"), Immutable]
public sealed record SessionNews(long LastEventId, ImmutableArray<StoredEvent> Events);
