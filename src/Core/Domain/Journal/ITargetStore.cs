using Cavra.Actors.Dispatch;
using Cavra.Actors.Identity;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Domain.Journal;

/// <summary>Stores target locks and the history of actions on targets.</summary>
public interface ITargetStore : ITargetActions
{
    /// <summary>
    /// Locks all of the targets for a session, or locks none and returns the conflicting locks. The session keeps any locks that it already
    /// holds.
    /// </summary>
    Task<ImmutableArray<TargetLockView>> Take(TenantId tenant, SessionId session, ImmutableArray<string> targets, DateTimeOffset now);

    /// <summary>Returns the current locks on the given targets.</summary>
    Task<ImmutableArray<TargetLockView>> Holders(TenantId tenant, ImmutableArray<string> targets);

    /// <summary>Releases all locks that the session holds.</summary>
    Task Free(TenantId tenant, SessionId session);

    /// <summary>
    /// Releases the locks that the session acquired before <paramref name="before"/>, except those in <paramref name="kept"/>.
    /// </summary>
    Task FreeOthers(TenantId tenant, SessionId session, ImmutableArray<string> kept, DateTimeOffset before);

    /// <summary>Records a step attempt against each of its targets. Idempotent.</summary>
    Task Record(TenantId tenant, ImmutableArray<string> targets, SessionId session, int step, int attempt, DateTimeOffset at);
}
