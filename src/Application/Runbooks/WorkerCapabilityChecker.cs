using Cavra.Actors.Application.Workers;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy.Workers;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Application.Runbooks;

/// <summary>
/// Finds required capabilities that none of the tenant's workers provide, so that users are warned before a session starts or an approval
/// is requested.
/// </summary>
public static class WorkerCapabilityChecker
{
    /// <summary>
    /// Returns human-readable warnings about missing capabilities. The result is empty if one worker has all required capabilities or if no
    /// worker is connected.
    /// </summary>
    /// <param name="environment">The target environment, or null to consider workers in all environments.</param>
    public static async Task<ImmutableArray<string>> GetMissingCapabilityWarningsAsync(
        IGrainFactory grains,
        TenantId tenant,
        IEnumerable<string> requirements,
        TargetEnvironment? environment = null
    )
    {
        var workers = await grains.GetGrain<IWorkerDirectory>("all").ListWorkersAsync();
        var candidates = workers.Where(
            w => !w.InProcess && w.State is not (WorkerState.Offline or WorkerState.Errored) && w.IsAvailableToTenant(tenant)
            && (environment is null || w.Environments.Contains(environment.Value)));
        return WorkerCapabilityResolver.DescribeMissingCapabilities(requirements, [.. candidates.Select(w => w.Capabilities)]);
    }
}
