using Cavra.Actors.Application.Workers;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy.Workers;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;

namespace Cavra.Actors.ApiHost.Endpoints.Workers;

/// <summary>Says before anything starts, and before a person is asked, what no worker of the tenant could do.</summary>
internal static class WorkerOffers
{
    /// <summary>Sentences for people; empty when a worker offers all of it, or when none is connected.</summary>
    /// <param name="environment">Where it is to run; null for anywhere.</param>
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
