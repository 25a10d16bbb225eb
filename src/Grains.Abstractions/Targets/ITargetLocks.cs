using Cavra.Actors.Dispatch;
using Cavra.Actors.Identity;

namespace Cavra.Actors.Targets;

/// <summary>
/// Manages the locks on one tenant's declared targets. The grain key is the tenant. A session acquires all of its targets atomically, which
/// prevents deadlocks. The database table is authoritative; waiting sessions rebuild the in-memory queue (docs/guides/rolling-updates.md).
/// </summary>
[Alias("cavra.ITargetLocks")]
public interface ITargetLocks : IGrainWithStringKey
{
    /// <summary>Acquires the targets, or queues the session and notifies it when they have been acquired. Idempotent.</summary>
    [Alias("Take")]
    Task<TargetReply> AcquireLocksAsync(TargetRequest request);

    /// <summary>Releases the session's target locks and removes it from the queue. Idempotent.</summary>
    [Alias("Release"), OneWay]
    Task ReleaseLocksAsync(SessionId session);

    /// <summary>Returns the other sessions that hold any of the targets or are ahead in the queue for them.</summary>
    [Alias("Explain")]
    Task<ImmutableArray<TargetLockView>> GetBlockingLocksAsync(SessionId session, ImmutableArray<string> targets);
}
