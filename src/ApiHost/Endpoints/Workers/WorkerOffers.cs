using Cavra.Actors.Application.Workers;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy.Workers;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;

namespace Cavra.Actors.ApiHost.Endpoints.Workers;

/// <summary>
/// Finds required capabilities that none of the tenant's workers provide, so that users are warned before a session starts or an approval
/// is requested.
/// </summary>
internal static class WorkerOffers
{
    /// <summary>
    /// Returns human-readable warnings about missing capabilities. The result is empty if one worker has all required capabilities or if no
    /// worker is connected.
    /// </summary>
    /// <param name="environment">The target environment, or null to consider workers in all environments.</param>
    public static async Task<ImmutableArray<string>> Lacking(
        IGrainFactory grains,
        TenantId tenant,
        IEnumerable<string> needs,
        TargetEnvironment? environment = null
    )
    {
        var workers = await grains.GetGrain<IWorkerDirectory>("all").List();
        var able = workers.Where(w => !w.InProcess && w.State is not (WorkerState.Offline or WorkerState.Errored) && w.Serves(tenant)
            && (environment is null || w.Environments.Contains(environment.Value)));
        return WorkerNeeds.Lacking(needs, [.. able.Select(w => w.Capabilities)]);
    }
}
