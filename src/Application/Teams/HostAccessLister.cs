using Cavra.Actors.Access;
using Cavra.Actors.Accounts;
using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Application.People;
using Cavra.Actors.Hosts;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy.Teams;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Subjects;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Application.Teams;

/// <summary>Who may act on a host. The policy's rules apply in addition.</summary>
/// <param name="Groups">The groups of the access entries that name the host. Empty if the host is not restricted.</param>
/// <param name="Items">The known users and service accounts that may take any of the actions, sorted by name.</param>
public sealed record HostAccessList(ImmutableArray<string> Groups, ImmutableArray<HostAccessItem> Items);

/// <summary>What one user or service account may do on a host.</summary>
/// <param name="User">The user, or account:NAME.</param>
/// <param name="Can">The allowed actions among <c>run_commands</c>, <c>run_runbooks</c> and <c>approve</c>.</param>
public sealed record HostAccessItem(string User, ImmutableArray<AccessPermission> Can);

/// <summary>Lists the decisions of <see cref="AccessExplainer"/> for everyone on one host.</summary>
public sealed class HostAccessLister(AccessMapProvider maps, ISubjectDirectory subjects, IAccountDirectory accounts, ServiceAccountAuthorizer limits)
{
    // An ID that no runbook can have, so that only the host decides.
    private const string AnyRunbook = " ";

    public async Task<HostAccessList> ListAsync(TenantId tenant, InventoryHost host)
    {
        var people = subjects.GetSubjects(tenant)
            .Where(RunPeopleLister.IsPerson)
            .Select(subject => new Actor { Subject = subject.Name, Tenant = tenant, Roles = subject.Roles });
        var map = await maps.GetMapAsync(tenant);
        var items = people.Concat(accounts.GetItems(tenant).Values.Select(account => account.ToActor()))
            .Select(user => new HostAccessItem(user.Subject, [.. ListActions(map, user, host)]))
            .Where(item => !item.Can.IsEmpty)
            .OrderBy(item => item.User, StringComparer.Ordinal);
        return new HostAccessList(map.ListGroups(map.GetEntries(AccessTarget.FromInventory(host))), [.. items]);
    }

    private IEnumerable<AccessPermission> ListActions(AccessMap map, Actor user, InventoryHost host)
    {
        if (limits.CheckScope(user, null, host.Environment) is not null) yield break;
        var scope = AccessScope.ForTarget(TargetKindNames.Host, host.Name);
        if (IsAllowed(AccessPermission.RunCommands, scope, Roles.Operator) && limits.CheckScope(user, AdHocCommand.RunbookId, null) is null)
            yield return AccessPermission.RunCommands;
        if (ListRunbookIds(map).Any(id => IsAllowed(AccessPermission.RunRunbooks, scope with { Runbooks = [id] }, Roles.Operator)))
            yield return AccessPermission.RunRunbooks;
        if (IsAllowed(AccessPermission.Approve, scope, Roles.Approver)) yield return AccessPermission.Approve;

        bool IsAllowed(AccessPermission action, AccessScope on, string role) =>
            AccessExplainer.Decide(map, user, action, on, role).Allowed;
    }

    /// <summary>An entry can allow only its own runbooks. Each pattern matches itself, so it represents them.</summary>
    private static IEnumerable<string> ListRunbookIds(AccessMap map) => map.Rules.SelectMany(rule => rule.Entry.Runbooks).Prepend(AnyRunbook);
}
