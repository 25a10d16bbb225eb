using Cavra.Actors.ApiHost.Endpoints.Accounts;
using Cavra.Actors.Application.Removals;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Hooks;
using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Schedules;
using Cavra.Actors.Sources;
using Cavra.Actors.Targets;

namespace Cavra.Actors.ApiHost.Endpoints.Removals;

/// <summary>Finds what depends on a target or credential, as far as the caller may view it.</summary>
internal sealed class DependentFinder(
    DependentRunService dependentRuns, InventoryDirectory inventory, ISourceDirectory sources, IScheduleReader schedules, IHookDirectory hooks,
    IGrainFactory grains, EnvironmentAuthorizer scope, AccessMapProvider access, RunAuthorizer runAccess, TriggerAuthorizer triggerAccess)
{
    public async Task<RemovalPreview> PreviewAsync(Actor actor, RemovedItem item, CancellationToken cancellationToken)
    {
        var runs = await dependentRuns.ListAsync(actor.Tenant, item, cancellationToken);
        var visibleRuns = await runAccess.FilterAsync(actor, runs, run => run.Id, cancellationToken);
        Candidate[] others = [.. await ListTriggersAsync(actor, item, cancellationToken), .. await ListDefinitionsAsync(actor, item)];
        return new(
            [
                .. visibleRuns.Select(run => new RemovalDependent("run", $"{run.Id}", run.IsWithdrawn)),
                .. others.Where(other => other.IsVisible).Select(other => new RemovalDependent(other.Kind, other.Name, IsWithdrawn: false)),
            ],
            runs.Length - visibleRuns.Length + others.Count(other => !other.IsVisible));
    }

    /// <summary>Lists the targets, repositories and runbooks that name the item.</summary>
    public async Task<Candidate[]> ListDefinitionsAsync(Actor actor, RemovedItem item)
    {
        var map = await access.GetMapAsync(actor.Tenant);
        var runbooks = (await grains.GetGrain<IRunbookCatalog>(actor.Tenant.Value).ListRunbooksAsync())
            .Where(runbook => IsNamedBy(runbook, item))
            .Select(runbook => new Candidate("runbook", runbook.RunbookId, map.CanRead(actor, runbook)));
        if (!item.IsCredential) return [.. runbooks];
        var targets = inventory.GetSnapshot(actor.Tenant).ListAll()
            .Where(target => item.AppliesTo(target.Environment) && TargetKinds.ListCredentialIds(target).Contains(item.Name, StringComparer.Ordinal))
            .OrderBy(target => target.Name, StringComparer.Ordinal)
            .Select(target => new Candidate(target.Kind, target.Name, scope.CanRead(actor, target.Environment) && map.CanRead(actor, target)));
        var repositories = sources.GetItems(actor.Tenant).Values
            .Where(source => source.Credential == item.Name || source.KeyCredential == item.Name)
            .Select(source => new Candidate("repository", source.Name, IsVisible: true));
        return [.. runbooks, .. repositories, .. targets];
    }

    private static bool IsNamedBy(RunbookSummary runbook, RemovedItem item)
    {
        if (!item.IsCredential) return runbook.TargetKeys?.Contains(item.Key) == true;
        return runbook.CredentialIds?.Contains(item.Name) == true && (runbook.Environments.IsEmpty || runbook.Environments.Any(item.AppliesTo));
    }

    private async Task<List<Candidate>> ListTriggersAsync(Actor actor, RemovedItem item, CancellationToken cancellationToken)
    {
        var scheduled = (await schedules.ListSchedulesAsync(actor.Tenant, cancellationToken))
            .Select(schedule => ("schedule", schedule.Name, Trigger.FromSchedule(actor.Tenant, schedule)));
        var hooked = hooks.GetItems(actor.Tenant).Values.Select(stored => ("webhook", stored.Hook.Name, Trigger.FromHook(stored.Hook)));
        List<Candidate> found = [];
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

    /// <param name="IsVisible">Whether the caller may view it.</param>
    internal sealed record Candidate(string Kind, string Name, bool IsVisible);
}
