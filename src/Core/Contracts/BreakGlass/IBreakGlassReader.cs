using Cavra.Actors.Identity;
using Cavra.Actors.Queries;

namespace Cavra.Actors.BreakGlass;

/// <summary>Reads a tenant's break-glass grants.</summary>
public interface IBreakGlassReader
{
    /// <summary>Returns a page of grants, newest first.</summary>
    Task<Page<BreakGlassItem>> ListGrantsAsync(TenantId tenant, int limit, string? cursor, CancellationToken cancellationToken);

    /// <summary>Returns the grant with this ID, or null if the tenant has none.</summary>
    Task<BreakGlassItem?> FindByIdAsync(TenantId tenant, string id, CancellationToken cancellationToken);

    /// <summary>Returns the tenant's grants that have one of these IDs, keyed by ID.</summary>
    Task<IReadOnlyDictionary<string, BreakGlassItem>> FindByIdsAsync(TenantId tenant, IReadOnlyList<string> ids, CancellationToken cancellationToken);
}
