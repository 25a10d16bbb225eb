using Cavra.Actors.Identity;
using Cavra.Actors.Queries;

namespace Cavra.Actors.BreakGlass;

/// <summary>Reads of a tenant's break-glasses.</summary>
public interface IBreakGlassReader
{
    /// <summary>All of them, newest first.</summary>
    Task<Page<BreakGlassItem>> List(TenantId tenant, int limit, string? cursor, CancellationToken cancellationToken);

    /// <summary>One; null when the tenant has none of this id.</summary>
    Task<BreakGlassItem?> Find(TenantId tenant, string id, CancellationToken cancellationToken);
}
