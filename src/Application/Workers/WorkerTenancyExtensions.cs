using Cavra.Actors.Identity;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Application.Workers;

/// <summary>Determines which tenants a worker serves.</summary>
public static class WorkerTenancyExtensions
{
    /// <summary>Returns whether the worker serves the tenant. A worker that lists no tenants serves all of them.</summary>
    public static bool IsAvailableToTenant(this WorkerView worker, TenantId tenant) =>
        worker.Tenants.IsDefaultOrEmpty || worker.Tenants.Contains(tenant);

    /// <summary>Returns whether the worker can serve more than one tenant.</summary>
    public static bool IsShared(this WorkerView worker) => worker.Tenants.IsDefaultOrEmpty || worker.Tenants.Length > 1;
}
