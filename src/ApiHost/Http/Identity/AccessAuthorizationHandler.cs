using Cavra.Actors.Access;
using Cavra.Actors.Application.Accounts;
using Cavra.Actors.BreakGlass;
using Cavra.Actors.Identity;
using Cavra.Actors.OnCall;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Microsoft.AspNetCore.Authorization;

namespace Cavra.Actors.ApiHost.Http.Identity;

/// <summary>
/// Evaluates the requirements of <see cref="AccessPolicies"/> in a fixed order: AI agents must not be stopped, the caller must be a person
/// where required, and the caller must have a required role. The first failure determines the response and the audit entry.
/// </summary>
internal sealed class AccessAuthorizationHandler(AccountTokenValidator accounts, IGrainFactory grains, PolicyDataProvider policy)
    : IAuthorizationHandler
{
    private const int MaxListedGroups = 50;

    public async Task HandleAsync(AuthorizationHandlerContext context)
    {
        if (context.User.FindCaller() is not { Actor: var actor } caller)
            return;
        var denial = CheckEmergencyScope(context, actor)
            ?? CheckAuditAccountScope(context, actor)
            ?? CheckCallerKind(context.Requirements, caller)
            ?? await CheckRolesAsync(context.Requirements, actor);
        if (denial is not null)
        {
            context.Fail(denial);
            return;
        }

        foreach (var requirement in context.Requirements)
        {
            if (requirement is RoleRequirement or HumanCallerRequirement or ToolCallRequirement) context.Succeed(requirement);
        }
    }

    private AccessDeniedReason? CheckEmergencyScope(AuthorizationHandlerContext context, Actor actor)
    {
        if (actor.EmergencyLogin is null || EmergencyLoginScope.Allows(context.Resource as HttpContext)) return null;
        // Streams check their caller without a request.
        if (context.Resource is null && context.Requirements.SequenceEqual(AccessPolicies.Read.Requirements)) return null;
        return new(this, ApiError.EmergencyLoginLimited, "An emergency login can only read, and start, control and approve runs.");
    }

    private AccessDeniedReason? CheckAuditAccountScope(AuthorizationHandlerContext context, Actor actor)
    {
        var isWrite = context.Resource is HttpContext request && !HttpMethods.IsGet(request.Request.Method);
        return isWrite && AuditAccountRules.IsAuditAccount(actor) ? new(this, ApiError.AccountScope, "An auditor's token is read-only.") : null;
    }

    private AccessDeniedReason? CheckCallerKind(IEnumerable<IAuthorizationRequirement> requirements, AuthenticatedCaller caller)
    {
        var actor = caller.Actor;
        // Check here whether AI agents are stopped. A tool call can use a person's own token, which still passes authentication while AI
        // agents are stopped.
        var isToolCall = requirements.Any(requirement => requirement is ToolCallRequirement);
        if (isToolCall && accounts.GetAiAgentStopError(actor) is { } stopFault)
            return new(this, stopFault.Code, stopFault.Problem);

        if (!(isToolCall || actor.IsProgram) || !requirements.Any(requirement => requirement is HumanCallerRequirement)) return null;
        return new(this, ApiError.PersonRequired, isToolCall
            ? "This action requires a person. An AI agent cannot perform it on a person's behalf."
            : "This action requires a person. Service accounts and AI agents cannot perform it, regardless of their roles." + ExplainClient(caller));
    }

    private static string ExplainClient(AuthenticatedCaller caller) => caller is { ClientId: { } client, SignInId: null }
        ? $" The OAuth client {client} counts as an AI agent. If people use it themselves, an admin can list it in CAVRA_PERSON_CLIENTS."
        : "";

    private async ValueTask<AccessDeniedReason?> CheckRolesAsync(IEnumerable<IAuthorizationRequirement> requirements, Actor actor)
    {
        // An endpoint's policy comes after its group's policy and is narrower. Check the endpoint's policy first, so that the error lists
        // the roles that grant access.
        foreach (var requirement in requirements.OfType<RoleRequirement>().Reverse())
        {
            if (requirement.Roles.Any(role => actor.HasRole(role)) || await IsAllowedByBreakGlassAsync(requirement, actor)) continue;
            if (requirement.AllowsTeamEditors && IsTeamEditor(actor)) continue;
            if (requirement.AllowsTeamEditors && !actor.IsProgram && !policy.GetForTenant(actor.Tenant).AccessRules.IsEmpty)
                return new(this, ApiError.Forbidden, "Editing a runbook or webhook requires the admin role, or an access entry with edit_runbooks.");
            return new(this, ApiError.Forbidden, $"This action requires one of these roles: {string.Join(", ", requirement.Roles)}.{ExplainMissingRole(actor)}");
        }

        return null;
    }

    // An AI agent proposes runbooks instead.
    private bool IsTeamEditor(Actor actor) => actor.Source != SessionSource.Agent
        && policy.GetForTenant(actor.Tenant).AccessRules.Any(rule => rule.HasMember(actor) && rule.Entry.Can.Contains(AccessPermission.EditRunbooks));

    // A user without a role cannot even call `/api/v1/me`, so this is the only place where they can see which groups their token has.
    private static string ExplainMissingRole(Actor actor)
    {
        if (actor.IsProgram || Roles.All.Any(role => actor.HasRole(role))) return "";
        var groups = actor.Roles.Where(role => !OnCallRole.IsOnCallRole(role)).ToList();
        if (groups.Count == 0) return $" The token of {actor.Subject} has no roles or groups. Ask an admin to assign one, or to check CAVRA_CLAIMS__ROLES.";
        var omitted = groups.Count > MaxListedGroups ? $" and {groups.Count - MaxListedGroups} more" : "";
        return $" None of the groups of {actor.Subject} has a role: {string.Join(", ", groups.Take(MaxListedGroups))}{omitted}. "
            + "Ask an admin to add one of them to a setting such as CAVRA_ROLES__OPERATOR.";
    }

    private async ValueTask<bool> IsAllowedByBreakGlassAsync(RoleRequirement requirement, Actor actor) =>
        requirement.BreakGlassRole is { } role
        && actor.HasRole(role)
        && await grains.GetGrain<IBreakGlass>(actor.Tenant.Value).FindActiveGrantIdAsync(null) is not null;
}
