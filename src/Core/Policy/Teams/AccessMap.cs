using System.Collections.Concurrent;
using Cavra.Actors.Access;
using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Subjects;
using Cavra.Actors.Targets;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Policy.Teams;

/// <summary>Who may take an action: everyone, or the members of some entries.</summary>
/// <param name="Entries">One bit for each entry that covers the whole action.</param>
public readonly record struct AccessGrant(bool IsOpen, UInt128 Entries)
{
    public bool Admits(UInt128 memberships) => IsOpen || (Entries & memberships) != 0;
}

/// <summary>Applies an access list to one state of the inventory. Roles are checked separately.</summary>
/// <param name="targets">The current and deleted targets by key.</param>
public sealed class AccessMap(ImmutableArray<AccessRule> rules, IReadOnlyDictionary<string, AccessTarget> targets)
{
    private const string AuditorRole = "auditor";
    private const string AdminRole = "admin";

    private readonly ConcurrentDictionary<string, UInt128> _entriesByTarget = new(StringComparer.Ordinal);

    /// <summary>The map of a policy without entries.</summary>
    public static AccessMap Open { get; } = new([], ImmutableDictionary<string, AccessTarget>.Empty);

    public ImmutableArray<AccessRule> Rules => rules;

    public IReadOnlyDictionary<string, AccessTarget> Targets => targets;

    public UInt128 GetMemberships(Actor actor) => Select(rule => rule.HasMember(actor));

    /// <summary>Returns the entries that name the target.</summary>
    public UInt128 GetEntries(AccessTarget target) => Select(rule => rule.NamesTarget(target));

    public IEnumerable<AccessEntry> ListEntries(UInt128 entries) =>
        rules.Where((_, index) => (entries & (UInt128.One << index)) != 0).Select(rule => rule.Entry);

    public ImmutableArray<string> ListGroups(UInt128 entries) =>
        [.. ListEntries(entries).Select(entry => entry.Group).Distinct(StringComparer.Ordinal)];

    public AccessGrant GetGrant(AccessPermission permission, AccessScope scope)
    {
        var covering = GetCovering(scope);
        // Editing is the one permission that adds to a role, so it always takes an entry.
        if (covering.IsOpen && permission != AccessPermission.EditRunbooks) return covering;
        return new(false, covering.Entries & Select(rule => rule.Allows(permission, scope)));
    }

    public bool Allows(Actor actor, AccessPermission permission, AccessScope scope) =>
        (permission == AccessPermission.View && actor.HasRole(AuditorRole)) || GetGrant(permission, scope).Admits(GetMemberships(actor));

    /// <summary>Returns whether the actor may read a runbook or a target's settings. Admins maintain these for every team.</summary>
    public bool CanReadDefinition(Actor actor, AccessScope scope) =>
        actor.HasRole(AdminRole) || actor.HasRole(AuditorRole) || GetCovering(scope).Admits(GetMemberships(actor));

    public bool CanRead(Actor actor, IInventoryTarget target)
    {
        if (rules.IsEmpty || actor.HasRole(AdminRole) || actor.HasRole(AuditorRole)) return true;
        var entries = GetEntries(AccessTarget.FromInventory(target));
        return entries == 0 || (entries & GetMemberships(actor)) != 0;
    }

    public bool CanRead(Actor actor, RunbookSummary runbook) =>
        CanReadDefinition(actor, AccessScope.ForRunbook(runbook.RunbookId, runbook.UsedRunbookIds ?? []));

    /// <summary>Returns those of the people who may take the action.</summary>
    public ImmutableArray<Subject> FilterPeople(ImmutableArray<Subject> people, AccessPermission permission, AccessScope scope)
    {
        var grant = GetGrant(permission, scope);
        if (grant.IsOpen) return people;
        var groups = ListGroups(grant.Entries);
        return [.. people.Where(person => groups.Any(group => person.Roles.Contains(group)))];
    }

    /// <summary>Returns null if the actor may take the action, or a refusal that names the groups that may.</summary>
    public Refusal? Check(Actor actor, AccessPermission permission, AccessScope scope)
    {
        if (Allows(actor, permission, scope)) return null;
        var memberships = GetMemberships(actor);
        // Lead with a target that is closed to the actor, because that is the one to leave out.
        var restricted = scope.Targets.Where(key => GetEntries(key) != 0).OrderBy(key => (GetEntries(key) & memberships) != 0);
        var action = AccessDescriber.DescribeAction(permission, scope with { Targets = [.. restricted] });
        var groups = ListGroups(GetGrant(permission, scope).Entries);
        return AccessDescriber.CreateRefusal(permission == AccessPermission.EditRunbooks ? groups.Add(AdminRole) : groups, action);
    }

    // Returns the entries that name everything in the scope that is restricted.
    private AccessGrant GetCovering(AccessScope scope)
    {
        var grant = new AccessGrant(true, UInt128.MaxValue);
        if (rules.IsEmpty) return grant;
        var runbookEntries = scope.Runbooks.Select(id => Select(rule => rule.NamesRunbook(id)));
        foreach (var entries in runbookEntries.Concat(scope.Targets.Select(GetEntries)).Where(entries => entries != 0))
            grant = new(false, grant.Entries & entries);
        return grant;
    }

    // Unknown names come from callers, so they are not cached.
    private UInt128 GetEntries(string key) =>
        targets.TryGetValue(key, out var target) ? _entriesByTarget.GetOrAdd(key, _ => GetEntries(target)) : GetEntries(AccessTarget.FromKey(key));

    private UInt128 Select(Func<AccessRule, bool> matches)
    {
        var entries = UInt128.Zero;
        for (var index = 0; index < rules.Length; index++)
        {
            if (matches(rules[index])) entries |= UInt128.One << index;
        }

        return entries;
    }
}
