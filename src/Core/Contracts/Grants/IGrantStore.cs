using Cavra.Actors.Identity;
using Cavra.Actors.Queries;

namespace Cavra.Actors.Grants;

/// <summary>Reads and revokes grants. A grant is created in the transaction that saves its approval.</summary>
public interface IGrantStore
{
    /// <summary>Returns a page of grants, newest first.</summary>
    Task<Page<Grant>> ListAsync(TenantId tenant, GrantFilter filter, int limit, string? cursor, CancellationToken cancellationToken);

    /// <summary>Saves a revoked grant, unless it has been revoked already.</summary>
    Task SaveRevocationAsync(TenantId tenant, Grant revoked, AuditEntry audit);
}

/// <summary>Filters a list of grants. A null property matches every grant.</summary>
public sealed record GrantFilter
{
    public string? GrantId { get; init; }

    public string? Holder { get; init; }

    /// <summary>A time at which the grant is neither expired nor revoked.</summary>
    public DateTimeOffset? OpenAt { get; init; }

    /// <summary>The IDs of the access scopes whose runs the caller may view.</summary>
    public IReadOnlyList<long>? VisibleScopes { get; init; }
}
