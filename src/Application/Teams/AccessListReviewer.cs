using Cavra.Actors.Access;
using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Hooks;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.Teams;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Schedules;
using Cavra.Actors.Subjects;

namespace Cavra.Actors.Application.Teams;

/// <summary>Finds likely mistakes in a proposed access list.</summary>
public sealed class AccessListReviewer(
    AccessMapProvider maps, TriggerAuthorizer triggers, ISubjectDirectory subjects, IScheduleReader schedules, IHookDirectory hooks,
    IGrainFactory grains)
{
    private const int MaxWarnings = 50;

    public async Task<ImmutableArray<string>> FindWarningsAsync(
        TenantId tenant, PolicyData current, PolicyData proposed, CancellationToken cancellationToken)
    {
        if (current.AccessRules.IsEmpty && proposed.AccessRules.IsEmpty) return [];
        await maps.RefreshInventoryAsync();
        var before = await maps.BuildMapAsync(tenant, current);
        var after = await maps.BuildMapAsync(tenant, proposed);
        var targets = maps.ListTargets(tenant).OrderBy(target => target.Key, StringComparer.Ordinal).ToList();
        var runbooks = (await grains.GetGrain<IRunbookCatalog>(tenant.Value).ListRunbooksAsync()).Select(runbook => runbook.RunbookId).ToList();
        List<AccessScope> items =
            [.. targets.Select(target => AccessScope.ForTarget(target.Kind, target.Name)), .. runbooks.Select(id => AccessScope.ForRunbook(id))];

        var warnings = FindUnmatched(after, targets, runbooks).Concat(FindUnapprovable(after, items, subjects.GetSubjects(tenant))).ToList();
        warnings.AddRange(FindEmptyGroups(after, subjects.GetSubjects(tenant)));
        var opened = items.Where(item => !before.GetGrant(AccessPermission.View, item).IsOpen && after.GetGrant(AccessPermission.View, item).IsOpen);
        if (Summarize(opened) is { } names) warnings.Add($"This opens {names} to everyone, including past runs.");

        var scheduled = (await schedules.ListSchedulesAsync(tenant, cancellationToken)).Select(schedule => Trigger.FromSchedule(tenant, schedule));
        foreach (var trigger in scheduled.Concat(hooks.GetItems(tenant).Values.Select(stored => Trigger.FromHook(stored.Hook))))
        {
            if (await triggers.CheckOwnerAsync(after, trigger) is { } refusal)
                warnings.Add($"{trigger.Requester.Subject} will stop, because its owner {trigger.Requester.Owner} has no access. {refusal.Detail}");
        }

        return [.. warnings.Take(MaxWarnings)];
    }

    private static IEnumerable<string> FindUnmatched(AccessMap map, List<AccessTarget> targets, List<string> runbooks)
    {
        foreach (var rule in map.Rules)
        {
            if (rule.Entry.Targets is { } selector && !targets.Exists(rule.NamesTarget))
                yield return $"The entry {rule.Entry.Id} matches no target with '{selector}'.";
            foreach (var pattern in rule.Entry.Runbooks.Where(pattern => !runbooks.Exists(id => AccessRule.MatchesPattern(pattern, id))))
                yield return $"The entry {rule.Entry.Id} matches no runbook with '{pattern}'.";
        }
    }

    private static IEnumerable<string> FindEmptyGroups(AccessMap map, ImmutableArray<Subject> people) => map.ListGroups(UInt128.MaxValue)
        .Where(group => !people.Any(person => person.Roles.Contains(group) || (person.Name == group && person.Owner is not null)))
        .Select(group => $"No member of the group '{group}' has signed in recently. Check its spelling.");

    private static IEnumerable<string> FindUnapprovable(AccessMap map, List<AccessScope> items, ImmutableArray<Subject> people)
    {
        var approvers = people.RemoveAll(person => !person.Roles.Contains(Roles.Approver));
        foreach (var alike in items.GroupBy(item => map.GetGrant(AccessPermission.Approve, item)).Where(group => !group.Key.IsOpen))
        {
            var groups = map.ListGroups(alike.Key.Entries);
            if (groups.IsEmpty)
                yield return $"Nobody can approve for {Summarize(alike)}, because no entry allows it.";
            else if (map.FilterPeople(approvers, AccessPermission.Approve, alike.First()).IsEmpty)
                yield return $"Nobody can approve for {Summarize(alike)}: no known member of {string.Join(" or ", groups)} has the approver role.";
        }
    }

    private static string? Summarize(IEnumerable<AccessScope> items) =>
        items.SelectMany(item => item.Targets.Concat(item.Runbooks)).ToList() is [_, ..] names ? AccessDescriber.Summarize(names) : null;
}
