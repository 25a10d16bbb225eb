using Cavra.Actors.Identity;
using Cavra.Actors.Investigations;

namespace Cavra.Actors.Access;

/// <summary>Reads the scopes of runs, and the targets that were deleted from the inventory.</summary>
public interface IAccessStore
{
    /// <summary>Returns the scope of each run that exists in the tenant.</summary>
    Task<IReadOnlyDictionary<SessionId, AccessScope>> GetScopesAsync(
        TenantId tenant, IEnumerable<SessionId> runs, CancellationToken cancellationToken);

    /// <summary>Returns the scopes of the runs that each investigation's opener has started in it.</summary>
    Task<ILookup<SessionId, AccessScope>> GetOpenerScopesAsync(
        TenantId tenant, IReadOnlyList<Investigation> investigations, CancellationToken cancellationToken);

    /// <summary>Returns the tenant's scopes that were stored since a position, which starts at 0. A scope can be returned more than once.</summary>
    Task<(IReadOnlyList<StoredScope> Scopes, long Position)> ListScopesAsync(TenantId tenant, long position, CancellationToken cancellationToken);

    /// <summary>Returns those of the runs that the subject requested, or that an account, schedule or webhook of theirs did.</summary>
    Task<IReadOnlyList<SessionId>> ListOwnRunsAsync(
        TenantId tenant, IEnumerable<SessionId> runs, string subject, CancellationToken cancellationToken);

    /// <summary>Stores the scopes of the runs that earlier releases created, newest first.</summary>
    Task AddMissingScopesAsync(TenantId tenant, CancellationToken cancellationToken);

    /// <summary>Returns the last state of each deleted target, so that its runs stay restricted.</summary>
    Task<IReadOnlyList<AccessTarget>> ListRemovedTargetsAsync(TenantId tenant, CancellationToken cancellationToken);
}

/// <summary>A scope with the ID that its runs refer to.</summary>
public sealed record StoredScope(long Id, AccessScope Scope);
