using Cavra.Actors.Identity;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Application.Workers;

/// <summary>Decides which tenants a worker belongs to.</summary>
public static class WorkerTenancy
{
    /// <summary>A worker that lists no tenants serves all of them.</summary>
    public static bool Serves(this WorkerView worker, TenantId tenant) => worker.Tenants.IsDefaultOrEmpty || worker.Tenants.Contains(tenant);
}
