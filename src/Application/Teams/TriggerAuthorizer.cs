using Cavra.Actors.Access;
using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Hooks;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy.Teams;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Teams;

/// <summary>Applies the access list to schedules and webhooks. Viewing or changing one takes the same access as its runs.</summary>
public sealed class TriggerAuthorizer(AccessMapProvider maps, PlanAuthorizer plans, IGrainFactory grains)
{
    public async Task<bool> CanViewAsync(Actor actor, Trigger trigger) =>
        actor.HasRole(Roles.Auditor) || await CheckAsync(await maps.GetMapAsync(actor.Tenant), actor, AccessPermission.View, trigger) is null;

    /// <summary>Returns a refusal unless the actor may create, edit or trigger it.</summary>
    public async Task<Refusal?> CheckControlAsync(Actor actor, Trigger trigger) =>
        await CheckAsync(await maps.GetMapAsync(actor.Tenant), actor, AccessPermission.RunRunbooks, trigger);

    /// <summary>Returns a refusal unless the actor may control the webhook, and is an admin or an operator who may edit all its runbooks.</summary>
    public async Task<Refusal?> CheckEditAsync(Actor actor, Hook hook)
    {
        var trigger = Trigger.FromHook(hook);
        var map = await maps.GetMapAsync(actor.Tenant);
        var isEditor = actor is { IsProgram: false, Owner: null } && actor.HasRole(Roles.Operator)
            && !trigger.Requests.IsEmpty && trigger.Requests.Length == hook.Rules.Length
            && trigger.Requests.All(request => map.Allows(actor, AccessPermission.EditRunbooks, AccessScope.ForRunbook(request.RunbookId!)));
        return isEditor || actor.HasRole(Roles.Admin)
            ? await CheckControlAsync(actor, trigger)
            : Refusal.Create(ApiError.Forbidden, "Only an admin, or an operator who may edit the runbook of each rule, can change a webhook.");
    }

    /// <summary>Returns the refusal that its runs would get under another access list.</summary>
    public async Task<Refusal?> CheckOwnerAsync(AccessMap map, Trigger trigger) =>
        await CheckAsync(map, await plans.ResolveOwnerAsync(trigger.Requester), AccessPermission.RunRunbooks, trigger);

    private async Task<Refusal?> CheckAsync(AccessMap map, Actor actor, AccessPermission permission, Trigger trigger)
    {
        if (map.Rules.IsEmpty) return null;
        var areTargetsKnown = !trigger.HasOpenChoices;
        foreach (var request in trigger.Requests)
        {
            var reply = await grains.PlanSessionAsync(request);
            var scope = reply.Plan is { } plan ? AccessScope.ForPlan(plan) : reply.DeniedScope;
            areTargetsKnown &= scope is not null && reply.Problems.All(LeavesTargetsInPlan);
            if (map.Check(actor, permission, scope ?? AccessScope.ForRunbook(request.RunbookId!)) is { } refusal) return refusal;
        }

        return areTargetsKnown ? null : await CheckOwnersGroupsAsync(map, actor, trigger);
    }

    // A plan with another problem, such as one unknown host, can lack a step's targets.
    private static bool LeavesTargetsInPlan(Refusal problem) =>
        ApiError.IsAnyOf(problem.Code, ApiError.AccessDenied, ApiError.PolicyDenied, ApiError.QuorumUnsatisfiable, ApiError.TicketRequired);

    // It could reach anything that its owner can.
    private async Task<Refusal?> CheckOwnersGroupsAsync(AccessMap map, Actor actor, Trigger trigger)
    {
        var owner = await plans.ResolveOwnerAsync(trigger.Requester);
        var lacking = map.ListEntries(map.GetMemberships(owner) & ~map.GetMemberships(actor))
            .FirstOrDefault(entry => entry.Can.Contains(AccessPermission.RunRunbooks));
        return lacking is null ? null : AccessDescriber.CreateRefusal([lacking.Group], "change " + trigger.Requester.Subject);
    }
}
