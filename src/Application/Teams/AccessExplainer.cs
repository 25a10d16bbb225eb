using Cavra.Actors.Access;
using Cavra.Actors.Accounts;
using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy.Teams;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Subjects;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Teams;

/// <summary>A user's access to some targets, a runbook or both. The policy's rules and a database's groups apply in addition.</summary>
/// <param name="User">The user or service account.</param>
/// <param name="Groups">The roles and groups of the user's latest sign-in.</param>
/// <param name="Items">One decision for each action.</param>
public sealed record AccessExplanation(string User, ImmutableArray<string> Groups, ImmutableArray<AccessDecision> Items);

/// <summary>Whether a user may take one action.</summary>
/// <param name="Action">The action.</param>
/// <param name="Allowed">Whether both the user's roles and the access list allow it.</param>
/// <param name="Reason">The explanation for people.</param>
/// <param name="Entries">The IDs of all entries that allow the action, to any group.</param>
public sealed record AccessDecision(AccessPermission Action, bool Allowed, string Reason, ImmutableArray<string> Entries);

/// <summary>Explains the decisions of the access list.</summary>
public sealed class AccessExplainer(AccessMapProvider maps, IUserRoleReader users, IAccountDirectory accounts, IGrainFactory grains)
{
    /// <param name="userName">A user or service account, or null for the caller.</param>
    public async Task<EditResult<AccessExplanation>> ExplainAsync(Actor caller, string? userName, IReadOnlyList<string> targetNames, string? runbook)
    {
        if (await FindUserAsync(caller, userName) is not { } user)
            return EditResult<AccessExplanation>.FromRefusal(ApiError.NotFound, $"{userName} has never signed in.");
        var targets = maps.ListTargets(caller.Tenant).Where(target => targetNames.Contains(target.Name)).ToList();
        if (targetNames.Except(targets.Select(target => target.Name), StringComparer.Ordinal).FirstOrDefault() is { } unknown)
            return EditResult<AccessExplanation>.FromRefusal(ApiError.NotFound, $"No host, cluster or database is named {unknown}.");

        var scope = new AccessScope(await ListRunbooksAsync(caller.Tenant, runbook), [.. targets.Select(target => target.Key)]);
        var map = await maps.GetMapAsync(caller.Tenant);
        List<AccessDecision> decisions =
        [
            Decide(map, user, AccessPermission.View, scope, role: null),
            Decide(map, user, scope.RunPermission, scope, Roles.Operator),
            Decide(map, user, AccessPermission.Approve, scope, Roles.Approver),
        ];
        if (runbook is not null) decisions.Add(Decide(map, user, AccessPermission.EditRunbooks, scope with { Targets = [] }, role: null));
        return new(new AccessExplanation(user.Subject, user.Roles, [.. decisions]));
    }

    internal static AccessDecision Decide(AccessMap map, Actor user, AccessPermission action, AccessScope scope, string? role)
    {
        var grant = map.GetGrant(action, scope);
        ImmutableArray<string> entries = grant.IsOpen ? [] : [.. map.ListEntries(grant.Entries).Select(entry => entry.Id)];
        if (action == AccessPermission.EditRunbooks && user.HasRole(Roles.Admin)) return new(action, true, "Admins edit every runbook.", entries);
        if (map.Check(user, action, scope) is { } refusal) return new(action, false, refusal.Detail, entries);
        if (role is not null && !user.HasRole(role)) return new(action, false, $"This needs the {role} role.", entries);
        if (grant.IsOpen) return new(action, true, "No entry restricts this.", entries);
        var own = map.ListEntries(grant.Entries & map.GetMemberships(user)).FirstOrDefault();
        return new(action, true, own is null ? "Auditors view everything." : $"The entry {own.Id} allows it for {own.Group}.", entries);
    }

    private async Task<Actor?> FindUserAsync(Actor caller, string? name)
    {
        if (name is null || name == caller.Subject) return caller;
        if (name.StartsWith(ServiceAccount.SubjectPrefix, StringComparison.Ordinal))
            return accounts.GetItems(caller.Tenant).GetValueOrDefault(name[ServiceAccount.SubjectPrefix.Length..])?.ToActor();
        var roles = await users.GetRolesAsync(caller.Tenant, name);
        return roles.IsEmpty ? null : new() { Subject = name, Tenant = caller.Tenant, Roles = roles };
    }

    private async Task<ImmutableArray<string>> ListRunbooksAsync(TenantId tenant, string? id)
    {
        if (id is null) return [];
        if (await grains.GetGrain<IRunbookCatalog>(tenant.Value).GetRunbookAsync(id, null) is not { } document) return [id];
        return [id, .. CanonicalRunbookSerializer.GetUsedRunbooks(document.CanonicalJson).Select(use => use.RunbookId)];
    }
}
