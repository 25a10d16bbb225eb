using Cavra.Actors.Dispatch;
using Cavra.Actors.Identity;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Domain.Journal;

/// <summary>Locks on targets and counted actions, as rows.</summary>
public interface ITargetStore : ITargetActions
{
    /// <summary>
    /// Takes all of the targets for a session, or none: then answers who holds which. Targets that the session has already stay its own.
    /// </summary>
    Task<ImmutableArray<TargetLockView>> Take(TenantId tenant, SessionId session, ImmutableArray<string> targets, DateTimeOffset now);

    /// <summary>Who holds which of some targets.</summary>
    Task<ImmutableArray<TargetLockView>> Holders(TenantId tenant, ImmutableArray<string> targets);

    /// <summary>Gives back whatever a session holds.</summary>
    Task Free(TenantId tenant, SessionId session);

    /// <summary>Gives back what a session holds and took before a time, but for some targets.</summary>
    Task FreeOthers(TenantId tenant, SessionId session, ImmutableArray<string> kept, DateTimeOffset before);

    /// <summary>Counts an attempt on its targets; the same again counts once.</summary>
    Task Record(TenantId tenant, ImmutableArray<string> targets, SessionId session, int step, int attempt, DateTimeOffset at);
}
