using Cavra.Actors.Identity;

namespace Cavra.Actors.Queries;

/// <summary>Generates session IDs that are unique across the cluster and increasing on each server.</summary>
public interface ISessionIdGenerator
{
    /// <summary>Returns the next session ID. Most calls complete synchronously when sessions start frequently.</summary>
    ValueTask<SessionId> GetNextIdAsync(CancellationToken cancellationToken);
}
