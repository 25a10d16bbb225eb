using Cavra.Actors.Application.Workers;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Grains.Runbooks;

/// <summary>Keeps the default previews and undos, which need a standard worker, from stranding a run that has only custom workers.</summary>
internal sealed partial class SessionPlanner
{
    private const string CustomWorkerWarning = "Only custom workers can take this run, so its changes have no default preview or undo.";

    private static bool HasHostDefaults(PlannedStep step) =>
        step is { Inspection.OnlyWarns: true } or { OfferedUndo: not null, HostChange: not null };

    private async Task<PlanReply> PlanForWorkersAsync(PlanRequest request, CatalogEntry entry, PolicyData policyData)
    {
        var reply = await GetOrCompilePlanAsync(request, entry, policyData);
        if (reply.Plan is not { } plan || !plan.Steps.Any(HasHostDefaults))
            return reply;
        var workers = await grains.GetGrain<IWorkerDirectory>("all").ListWorkersAsync();
        if (!WorkerAcceptancePredictor.HasOnlyCustomWorkers(plan, tenant, workers))
            return reply;
        var plain = await GetOrCompilePlanAsync(request with { OmitsDefaultProtection = true }, entry, policyData);
        return plain.Plan?.Requirements.Capabilities.Contains(StandardWorker.Capability) == false
            ? plain with { Warnings = plain.Warnings.Add(CustomWorkerWarning) }
            : reply;
    }
}
