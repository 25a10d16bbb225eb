using Cavra.Actors.Identity;

namespace Cavra.Actors.Queries;

/// <summary>Hands out session numbers: unique, and rising at each host.</summary>
public interface ISessionIds
{
    /// <summary>The next number. Where runs start often, most complete at once.</summary>
    ValueTask<SessionId> Next(CancellationToken cancellationToken);
}
