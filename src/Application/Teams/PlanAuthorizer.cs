using Cavra.Actors.Access;
using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;
using Cavra.Actors.Subjects;

namespace Cavra.Actors.Application.Teams;

/// <summary>Applies the access list to plans. Every start and preview passes through here.</summary>
public sealed class PlanAuthorizer(AccessMapProvider maps, IUserRoleReader users)
{
    /// <summary>Replaces the reply with a refusal unless one entry allows the requester the whole run.</summary>
    public async ValueTask<PlanReply> AuthorizeAsync(PlanRequest request, Runbook runbook, PlanReply reply)
    {
        var map = await maps.GetMapAsync(request.Actor.Tenant);
        if (map.Rules.IsEmpty) return reply;
        var planned = reply.Plan is { } plan ? AccessScope.ForPlan(plan) : null;
        if (planned is null && request is not { Command: null, Undo: null }) return reply;
        // Without a plan, the problems can still quote a restricted runbook.
        var scope = planned ?? AccessScope.ForRunbook(runbook.RunbookId, runbook.Uses.Select(use => use.RunbookId));
        var requester = await ResolveOwnerAsync(request.Actor);
        if (map.Check(requester, scope.RunPermission, scope) is not { } refusal) return reply;
        if (requester.Subject != request.Actor.Subject)
            refusal = refusal with { Detail = $"{refusal.Detail} {request.Actor.Subject} has the access of its owner, {requester.Subject}." };
        return new() { Problems = [refusal], DeniedScope = planned };
    }

    public async ValueTask<ImmutableArray<Subject>> FilterApproversAsync(TenantId tenant, ImmutableArray<Subject> people, SessionPlan? plan)
    {
        var map = await maps.GetMapAsync(tenant);
        return plan is null || map.Rules.IsEmpty ? people : map.FilterPeople(people, AccessPermission.Approve, AccessScope.ForPlan(plan));
    }

    /// <summary>Returns the owner of a schedule, webhook or handoff check, whose access it has. Returns any other actor unchanged.</summary>
    public async ValueTask<Actor> ResolveOwnerAsync(Actor actor)
    {
        // A handoff check is the only requester without roles.
        if (actor is not ({ Source: SessionSource.Schedule or SessionSource.Hook } or { Roles.IsEmpty: true })) return actor;
        return new() { Subject = actor.Person, Tenant = actor.Tenant, Roles = await users.GetRolesAsync(actor.Tenant, actor.Person) };
    }
}
