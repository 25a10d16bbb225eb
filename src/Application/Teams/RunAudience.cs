using Cavra.Actors.Access;
using Cavra.Actors.Hooks;
using Cavra.Actors.Identity;
using Cavra.Actors.Proposals;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Schedules;

namespace Cavra.Actors.Application.Teams;

/// <summary>Decides whether the members of some groups may see a notification's subject. Anyone may see an unrestricted one.</summary>
public sealed class RunAudience(
    AccessMapProvider maps, RunAuthorizer runs, TriggerAuthorizer triggers, IScheduleReader schedules, IHookStore hooks,
    IProposalStore<RunbookProposal> proposals, ProposedRunbookAuthorizer proposalAccess)
{
    /// <summary>A deleted schedule or webhook is restricted, because its targets are no longer known.</summary>
    public async Task<bool> CanViewAsync(TenantId tenant, JsonElement payload, ImmutableArray<string> groups, CancellationToken cancellationToken)
    {
        if (!maps.HasEntries(tenant)) return true;
        var member = Actor.ForSystem(tenant) with { Roles = groups };
        if (payload.TryGetProperty("session_id", out var id))
            return await CanViewAsync(tenant, new SessionId(id.GetInt64()), groups, cancellationToken);
        if (ReadText(payload, "schedule") is { } scheduleName)
            return await schedules.FindByNameAsync(tenant, scheduleName, cancellationToken) is { } schedule
                && await triggers.CanViewAsync(member, Trigger.FromSchedule(tenant, schedule));
        if (ReadText(payload, "hook") is { } hookName)
            return (await hooks.LoadRegistryAsync(tenant, cancellationToken)).Items.TryGetValue(hookName, out var stored)
                && await triggers.CanViewAsync(member, Trigger.FromHook(stored.Hook));
        if (ReadText(payload, "runbook_id") is not { Length: > 0 } runbookId) return true;

        var map = await maps.GetMapAsync(tenant);
        if (ReadText(payload, "proposal_id") is { } proposalId && await proposals.FindAsync(tenant, proposalId, cancellationToken) is { } proposal)
            return proposalAccess.CanRead(map, member, proposal);
        return map.CanReadDefinition(member, AccessScope.ForRunbook(runbookId));
    }

    public async ValueTask<bool> CanViewAsync(TenantId tenant, SessionId run, ImmutableArray<string> groups, CancellationToken cancellationToken) =>
        (await runs.LoadAsync(tenant, [run], cancellationToken)).CanView(Actor.ForSystem(tenant) with { Roles = groups }, run);

    /// <summary>A private run is announced like any other, so that approvers hear of it, but without its commands and output.</summary>
    public async ValueTask<bool> IsPrivateAsync(TenantId tenant, SessionId run, CancellationToken cancellationToken) =>
        (await runs.LoadAsync(tenant, [run], cancellationToken)).IsPrivate(run);

    public async ValueTask<bool> IsPrivateAsync(TenantId tenant, JsonElement payload, CancellationToken cancellationToken) =>
        payload.TryGetProperty("session_id", out var id) && id.ValueKind == JsonValueKind.Number
        && await IsPrivateAsync(tenant, new SessionId(id.GetInt64()), cancellationToken);

    private static string? ReadText(JsonElement payload, string name) =>
        payload.TryGetProperty(name, out var value) && value.ValueKind == JsonValueKind.String ? value.GetString() : null;
}
