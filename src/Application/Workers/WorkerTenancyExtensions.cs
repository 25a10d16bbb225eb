using Cavra.Actors.Identity;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Application.Workers;

/// <summary>Determines which tenants a worker serves.</summary>
public static class WorkerTenancyExtensions
{
    /// <summary>Returns whether the worker serves the tenant. A worker that lists no tenants serves all of them.</summary>
    public static bool IsAvailableToTenant(this WorkerView worker, TenantId tenant) =>
        worker.Tenants.IsDefaultOrEmpty || worker.Tenants.Contains(tenant);
}
