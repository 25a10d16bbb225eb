using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Hooks;
using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Schedules;
using Cavra.Actors.Sources;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Application.Removals;

/// <summary>Finds what depends on a target or credential, as far as the caller may view it.</summary>
public sealed class DependentFinder(
    DependentRunService dependentRuns, InventoryDirectory inventory, ISourceDirectory sources, IScheduleReader schedules, IHookDirectory hooks,
    IGrainFactory grains, ServiceAccountAuthorizer accountLimits, AccessMapProvider access, RunAuthorizer runAccess, TriggerAuthorizer triggerAccess)
{
    public async Task<RemovalPreview> PreviewAsync(Actor actor, RemovedItem item, CancellationToken cancellationToken)
    {
        var runs = await dependentRuns.ListAsync(actor.Tenant, item, cancellationToken);
        var visibleRuns = await runAccess.FilterAsync(actor, runs, run => run.Id, cancellationToken);
        return RemovalPreview.FromDependents(
        [
            .. runs.Select(run => new Dependent("run", $"{run.Id}", visibleRuns.Contains(run), run.IsWithdrawn)),
            .. await ListTriggersAsync(actor, item, cancellationToken),
            .. await ListDefinitionsAsync(actor, item),
        ]);
    }

    /// <summary>Lists the targets, repositories and runbooks that name the item.</summary>
    public async Task<Dependent[]> ListDefinitionsAsync(Actor actor, RemovedItem item)
    {
        var map = await access.GetMapAsync(actor.Tenant);
        var runbooks = (await grains.GetGrain<IRunbookCatalog>(actor.Tenant.Value).ListRunbooksAsync())
            .Where(runbook => IsNamedBy(runbook, item))
            .Select(runbook => new Dependent("runbook", runbook.RunbookId, map.CanRead(actor, runbook)));
        var targets = inventory.GetSnapshot(actor.Tenant).ListAll()
            .Where(item.IsUsedBy)
            .OrderBy(target => target.Name, StringComparer.Ordinal)
            .Select(target => new Dependent(
                target.Kind, target.Name, accountLimits.CanViewEnvironment(actor, target.Environment) && map.CanRead(actor, target)));
        var repositories = sources.GetItems(actor.Tenant).Values
            .Where(source => item.IsCredential && (source.Credential == item.Name || source.KeyCredential == item.Name))
            .Select(source => new Dependent("repository", source.Name, IsVisible: true));
        return [.. runbooks, .. repositories, .. targets];
    }

    private static bool IsNamedBy(RunbookSummary runbook, RemovedItem item)
    {
        if (!item.IsCredential) return runbook.TargetKeys?.Contains(item.Key) == true;
        return runbook.CredentialIds?.Contains(item.Name) == true && (runbook.Environments.IsEmpty || runbook.Environments.Any(item.AppliesTo));
    }

    private async Task<List<Dependent>> ListTriggersAsync(Actor actor, RemovedItem item, CancellationToken cancellationToken)
    {
        var scheduled = (await schedules.ListSchedulesAsync(actor.Tenant, cancellationToken))
            .Select(schedule => ("schedule", schedule.Name, Trigger.FromSchedule(actor.Tenant, schedule)));
        var hooked = hooks.GetItems(actor.Tenant).Values.Select(stored => ("webhook", stored.Hook.Name, Trigger.FromHook(stored.Hook)));
        List<Dependent> found = [];
        foreach (var (kind, name, trigger) in scheduled.Concat(hooked))
        {
            if (await IsUsedByAsync(trigger, item, cancellationToken)) found.Add(new(kind, name, await triggerAccess.CanViewAsync(actor, trigger)));
        }

        return found;
    }

    private async Task<bool> IsUsedByAsync(Trigger trigger, RemovedItem item, CancellationToken cancellationToken)
    {
        foreach (var request in trigger.Requests)
        {
            var reply = await grains.GetGrain<IRunbookCatalog>(request.Actor.Tenant.Value).PlanSessionAsync(request, cancellationToken);
            if (reply.Plan is { } plan && item.IsUsedBy(plan)) return true;
            if (reply.DeniedScope?.Targets.Contains(item.Key) == true) return true;
        }

        return false;
    }
}
