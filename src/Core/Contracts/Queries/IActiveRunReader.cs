using Cavra.Actors.Identity;

namespace Cavra.Actors.Queries;

/// <summary>A run that has not ended, and who requested it.</summary>
public sealed record ActiveRun(TenantId Tenant, SessionId Id, string RequestedBy, string? RequestedByOwner);

/// <summary>Lists the active runs of all tenants, without sample data.</summary>
public interface IActiveRunReader
{
    Task<IReadOnlyList<ActiveRun>> ListAsync(CancellationToken cancellationToken);
}
