using Cavra.Actors.Accounts;
using Cavra.Actors.Application.Notifications;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Domain.Notifications;
using Cavra.Actors.Grants;
using Cavra.Actors.Hooks;
using Cavra.Actors.Hosts;
using Cavra.Actors.Identity;
using Cavra.Actors.Registries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Schedules;
using Cavra.Actors.Sessions;
using Cavra.Actors.Sources;

namespace Cavra.Actors.Application.Removals;

/// <summary>Something that a removal affects.</summary>
/// <param name="IsVisible">Whether the caller may view it.</param>
/// <param name="IsWithdrawn">Whether it is a run that the removal cancels.</param>
public sealed record Dependent(string Kind, string Name, bool IsVisible, bool IsWithdrawn = false);

/// <summary>Finds what depends on a runbook, repository, service account or channel. Each method returns null if the item does not exist.</summary>
public sealed class ConfigurationDependentFinder(
    INotificationChannelDirectory channels, IAccountDirectory accounts, ISourceDirectory sources, IRegistryDirectory<InventoryHost> hosts,
    IScheduleReader schedules, IHookDirectory hooks, IGrantStore grants, DependentRunService runs, AccessMapProvider access,
    RunAuthorizer runAccess, TriggerAuthorizer triggerAccess, IGrainFactory grains, TimeProvider time)
{
    private const int MaxGrants = 200;

    /// <summary>Lists the schedules and webhooks that start the runbook, and the runbooks that include it.</summary>
    public async Task<IReadOnlyList<Dependent>?> FindForRunbookAsync(Actor actor, string name, CancellationToken cancellationToken)
    {
        var id = RunbookIds.Normalize(name) ?? "";
        if (await grains.FindRunbookSummaryAsync(actor.Tenant, id) is null) return null;
        return
        [
            .. await ListTriggersAsync(actor, request => Task.FromResult(request.RunbookId == id), cancellationToken),
            .. await ListRunbooksAsync(actor, runbook => runbook.UsedRunbookIds?.Contains(id) == true),
        ];
    }

    /// <summary>Lists the runbooks and hosts that are synced from the repository.</summary>
    public async Task<IReadOnlyList<Dependent>?> FindForRepositoryAsync(Actor actor, string name, CancellationToken cancellationToken)
    {
        await sources.RefreshAsync(cancellationToken);
        if (!sources.GetItems(actor.Tenant).ContainsKey(name)) return null;
        var map = await access.GetMapAsync(actor.Tenant);
        var synced = hosts.GetItems(actor.Tenant).Values.Where(host => host.Source == name).OrderBy(host => host.Name, StringComparer.Ordinal);
        return
        [
            .. await ListRunbooksAsync(actor, runbook => runbook.Origin?.Source == name),
            .. synced.Select(host => new Dependent("host", host.Name, map.CanRead(actor, host))),
        ];
    }

    /// <summary>Lists the account's active runs and open grants.</summary>
    public async Task<IReadOnlyList<Dependent>?> FindForAccountAsync(Actor actor, string name, CancellationToken cancellationToken)
    {
        await accounts.RefreshAsync(cancellationToken);
        if (!accounts.GetItems(actor.Tenant).ContainsKey(name)) return null;
        var subject = ServiceAccount.SubjectPrefix + name;
        var active = await runs.ListRequestedByAsync(actor.Tenant, subject, cancellationToken);
        var visible = await runAccess.FilterAsync(actor, active, run => run.Id, cancellationToken);
        var held = await grants.ListAsync(actor.Tenant, new() { Holder = subject, OpenAt = time.GetUtcNow() }, MaxGrants, null, cancellationToken);
        return
        [
            .. active.Select(run => new Dependent("run", $"{run.Id}", visible.Contains(run), run.IsWithdrawn)),
            .. held.Items.Select(grant => new Dependent("grant", grant.GrantId, IsVisible: !runAccess.IsLimited(actor))),
        ];
    }

    /// <summary>Lists what no other channel reports: events, and the failures or approval requests of schedules, webhooks and runbooks.</summary>
    public async Task<IReadOnlyList<Dependent>?> FindForChannelAsync(Actor actor, string name, CancellationToken cancellationToken)
    {
        await channels.RefreshAsync(cancellationToken);
        var all = channels.DescribeAll(actor.Tenant);
        if (all.FirstOrDefault(channel => channel.Name == name) is not { } removed) return null;
        var otherEvents = all.Where(channel => channel.Enabled && channel.Name != name).SelectMany(channel => channel.Subscription.Events);
        return
        [
            .. await ListTriggersAsync(actor, async request => IsOnlyRecipient(await PredictRecipientsAsync(request, all), name), cancellationToken),
            .. await ListRunbooksAsync(actor, runbook => ListRecipients(runbook, all).Any(recipients => IsOnlyRecipient(recipients, name))),
            .. removed.Subscription.Events.Except(otherEvents).Select(eventType => new Dependent("event", eventType, IsVisible: true)),
        ];
    }

    private static bool IsOnlyRecipient(ChannelRecipientFinder recipients, string channel) =>
        recipients.Find(NotificationEventTypes.SessionFailed).SequenceEqual([channel])
        || recipients.Find(NotificationEventTypes.ApprovalRequested).SequenceEqual([channel]);

    private static IEnumerable<ChannelRecipientFinder> ListRecipients(RunbookSummary runbook, IReadOnlyList<ConnectorDescription> all) =>
        Enum.GetValues<TargetEnvironment>()
            .Where(environment => runbook.Environments.IsEmpty || runbook.Environments.Contains(environment))
            .Select(environment => ChannelRecipientFinder.ForRunbook(all, new(environment, runbook.RunbookId), runbook));

    private async Task<ChannelRecipientFinder> PredictRecipientsAsync(PlanRequest request, IReadOnlyList<ConnectorDescription> all)
    {
        var plan = (await grains.PlanSessionAsync(request)).Plan;
        var subject = new NotificationSubject(plan?.Environment, request.RunbookId) { SourceRunbooks = SourceRunbook.ListIds(plan?.Steps ?? []) };
        return await ChannelRecipientFinder.CreateAsync(grains, request.Actor.Tenant, all, subject);
    }

    private async Task<IEnumerable<Dependent>> ListRunbooksAsync(Actor actor, Func<RunbookSummary, bool> isDependent)
    {
        var map = await access.GetMapAsync(actor.Tenant);
        var runbooks = await grains.GetGrain<IRunbookCatalog>(actor.Tenant.Value).ListRunbooksAsync();
        return runbooks.Where(isDependent).Select(runbook => new Dependent("runbook", runbook.RunbookId, map.CanRead(actor, runbook)));
    }

    private async Task<List<Dependent>> ListTriggersAsync(Actor actor, Func<PlanRequest, Task<bool>> isDependent, CancellationToken cancellationToken)
    {
        var scheduled = (await schedules.ListSchedulesAsync(actor.Tenant, cancellationToken))
            .Select(schedule => ("schedule", schedule.Name, Trigger.FromSchedule(actor.Tenant, schedule)));
        var hooked = hooks.GetItems(actor.Tenant).Values.Select(stored => ("webhook", stored.Hook.Name, Trigger.FromHook(stored.Hook)));
        List<Dependent> found = [];
        foreach (var (kind, name, trigger) in scheduled.Concat(hooked))
        {
            var matches = await Task.WhenAll(trigger.Requests.Select(isDependent));
            if (matches.Contains(true)) found.Add(new(kind, name, await triggerAccess.CanViewAsync(actor, trigger)));
        }

        return found;
    }
}
