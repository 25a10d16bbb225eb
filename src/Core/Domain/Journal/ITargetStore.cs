using Cavra.Actors.Dispatch;
using Cavra.Actors.Identity;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Domain.Journal;

/// <summary>Stores target locks and the history of actions on targets.</summary>
public interface ITargetStore : ITargetActionReader
{
    /// <summary>
    /// Locks all of the targets for a session, or locks none and returns the conflicting locks. The session keeps any locks that it already
    /// holds.
    /// </summary>
    Task<ImmutableArray<TargetLockView>> AcquireLocksAsync(TenantId tenant, SessionId session, ImmutableArray<string> targets, DateTimeOffset now);

    /// <summary>Returns the current locks on the given targets.</summary>
    Task<ImmutableArray<TargetLockView>> GetLockHoldersAsync(TenantId tenant, ImmutableArray<string> targets);

    /// <summary>Releases the session's locks, except those in <paramref name="retainedTargets"/>.</summary>
    /// <param name="knownSeq">
    /// The session's last event that the caller knows. Locks that a later commit relies on are kept, unless the session has ended.
    /// </param>
    Task ReleaseLocksAsync(TenantId tenant, SessionId session, long knownSeq, params ImmutableArray<string> retainedTargets);

    /// <summary>Records a step attempt against each of its targets. Idempotent.</summary>
    Task RecordAttemptAsync(TenantId tenant, ImmutableArray<string> targets, SessionId session, int step, int attempt, DateTimeOffset timestamp);
}
