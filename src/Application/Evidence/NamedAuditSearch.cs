using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Subjects;

namespace Cavra.Actors.Application.Evidence;

/// <summary>Adds to each entry the name that its actor had at the time.</summary>
public sealed class NamedAuditSearch(IAuditSearch inner, IPersonNames names) : IAuditSearch
{
    public async Task<Page<AuditEntry>> SearchAsync(
        TenantId tenant, AuditFilter filter, int limit, string? cursor, CancellationToken cancellationToken)
    {
        var page = await inner.SearchAsync(tenant, filter, limit, cursor, cancellationToken);
        return page with { Items = [.. page.Items.Select(entry => entry with { ActorName = names.FindName(tenant, entry.Actor, entry.At) })] };
    }
}
