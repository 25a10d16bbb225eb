using Cavra.Actors.Grants;
using Cavra.Actors.Hosts;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Policy.Plans.Admission;

/// <summary>Widens the read grant that a run asks for to the hosts and users of its ticket, under <c>read_grant_scope: ticket</c>.</summary>
public static class TicketGrantPlanner
{
    /// <summary>The most hosts that are added, so that an approver can read all their names.</summary>
    public const int MaxAddedHosts = 9;

    /// <param name="named">The hosts on which the requester has already worked for the ticket.</param>
    public static SessionPlan AddTargets(CompileRequest request, SessionPlan plan, IEnumerable<string> named)
    {
        var scope = plan.GrantScope!;
        var own = scope.Targets.Where(target => target.Kind == TargetKindNames.Host).ToList();
        // With access rules, the approvers of this run may have no say over the other hosts.
        var others = own.Count > 0 && request.Policy.AccessRules.IsEmpty ? named : [];
        var known = request.Inventory.Get<InventoryHost>();
        var hosts = own.Select(target => target.Name).Union(others, StringComparer.Ordinal).Select(known.GetValueOrDefault)
            .OfType<InventoryHost>().Where(host => host.Environment == plan.Environment);
        var accounts = own.Select(target => target.Account).ToHashSet(StringComparer.Ordinal);
        var targets = hosts.SelectMany(host => ListTargets(request, host, accounts)).Union(scope.Targets.Except(own));
        return ReadGrantPlanner.WithScope(plan, scope with { Ticket = scope.Ticket! with { Targets = [.. targets] } });
    }

    /// <summary>A step's host has the settings for switching users only if the step uses them, so each form has its own digest.</summary>
    private static IEnumerable<GrantTarget> ListTargets(CompileRequest request, InventoryHost host, HashSet<string> accounts)
    {
        string? problem = null;
        if (new StepHostResolver(request.Inventory.Get<InventoryHost>(), host.Environment).ToPlannedHost(host, ref problem) is not { } planned)
            return [];
        PlannedHost[] forms = [planned, planned with { BecomeMethod = host.BecomeMethod, BecomeCredential = host.BecomeCredential }];
        var users = accounts.Contains("root") ? [TicketReads.AnyAccount] : accounts.Union(host.User == "root" ? [] : [host.User]);
        return users.SelectMany(user => forms.Select(form => ReadGrantPlanner.CreateTarget(request, form, user)));
    }
}
