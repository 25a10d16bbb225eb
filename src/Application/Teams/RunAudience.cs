using Cavra.Actors.Access;
using Cavra.Actors.Identity;
using Cavra.Actors.Schedules;

namespace Cavra.Actors.Application.Teams;

/// <summary>Decides whether the members of some groups may see a notification's subject. Anyone may see an unrestricted one.</summary>
public sealed class RunAudience(AccessMapProvider maps, RunAuthorizer runs, TriggerAuthorizer triggers, IScheduleReader schedules)
{
    public async ValueTask<bool> CanViewAsync(TenantId tenant, SessionId run, ImmutableArray<string> groups, CancellationToken cancellationToken) =>
        (await runs.LoadAsync(tenant, [run], cancellationToken)).CanView(CreateMember(tenant, groups), run);

    /// <summary>A private run is announced like any other, so that approvers hear of it, but without its output.</summary>
    public async ValueTask<bool> IsPrivateAsync(TenantId tenant, SessionId run, CancellationToken cancellationToken) =>
        (await runs.LoadAsync(tenant, [run], cancellationToken)).IsPrivate(run);

    public async Task<bool> CanViewRunbookAsync(TenantId tenant, string runbookId, ImmutableArray<string> groups) =>
        (await maps.GetMapAsync(tenant)).CanReadDefinition(CreateMember(tenant, groups), AccessScope.ForRunbook(runbookId));

    /// <summary>A deleted schedule counts as restricted, because its targets are no longer known.</summary>
    public async Task<bool> CanViewScheduleAsync(TenantId tenant, string name, ImmutableArray<string> groups, CancellationToken cancellationToken)
    {
        if (!maps.HasEntries(tenant)) return true;
        return await schedules.FindByNameAsync(tenant, name, cancellationToken) is { } schedule
            && await triggers.CanViewAsync(CreateMember(tenant, groups), Trigger.FromSchedule(tenant, schedule));
    }

    private static Actor CreateMember(TenantId tenant, ImmutableArray<string> groups) => Actor.ForSystem(tenant) with { Roles = groups };
}
