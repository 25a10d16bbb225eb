using Cavra.Actors.Application.Workers;
using Cavra.Actors.Identity;
using Cavra.Actors.Operations;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Application.Previews;

/// <summary>Adds to a preview whether a connected worker would accept the plan.</summary>
public sealed class WorkerAcceptanceChecker(IGrainFactory grains, PolicyDataProvider policy)
{
    public async Task<PreviewSheet> ApplyAsync(PreviewSheet sheet, SessionPlan plan, TenantId tenant)
    {
        // Without worker orchestration, the run uses the server's built-in worker, which shares the server's policy.
        if (!sheet.Startable || !await grains.GetGrain<IFeatureFlags>("all").IsEnabledAsync(FeatureFlagNames.WorkerOrchestration, tenant))
            return sheet;
        var workers = await grains.GetGrain<IWorkerDirectory>("all").ListWorkersAsync();
        var acceptance = WorkerAcceptancePredictor.Predict(plan, tenant, workers, policy.GetForTenant(tenant));
        return sheet with
        {
            AwaitsWorker = !acceptance.HasEligibleWorker,
            Problems = acceptance.Problem is { } problem ? [PlanProblem.FromRefusal(problem)] : [],
            Warnings = acceptance.Warning is { } warning ? sheet.Warnings.Add(warning) : sheet.Warnings,
        };
    }
}
