using Cavra.Actors.Access;
using Cavra.Actors.Accounts;
using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks.Hosts;

namespace Cavra.Actors.Policy.Teams;

/// <summary>An access entry with its parsed selector.</summary>
/// <param name="Terms">The conditions that a target must all meet. Empty if the entry names no targets.</param>
public sealed record AccessRule(AccessEntry Entry, ImmutableArray<LabelSelectorTerm> Terms)
{
    /// <summary>Closes everything. It replaces the entries of a policy that cannot be read.</summary>
    internal static AccessRule CloseAll { get; } = new(
        new() { Id = "unreadable-policy", Group = "auditor", Targets = HostSelector.All, Runbooks = ["*"], Can = [AccessPermission.View] },
        [new(LabelSelectorTerm.NameKey, false, ["*"])]);

    public static bool MatchesPattern(string pattern, string runbookId) =>
        pattern.EndsWith('*') ? runbookId.AsSpan().StartsWith(pattern.AsSpan()[..^1], StringComparison.Ordinal) : runbookId == pattern;

    public bool NamesTarget(AccessTarget target) => !Terms.IsEmpty && Terms.All(term => term.MatchesTarget(target.Name, target.Labels));

    public bool NamesRunbook(string id) => Entry.Runbooks.Any(pattern => MatchesPattern(pattern, id));

    public bool HasMember(Actor actor) =>
        actor.HasRole(Entry.Group) || (actor.Subject == Entry.Group && ServiceAccount.GetAccountName(actor) is not null);

    /// <summary>Returns whether the entry allows an action, given that it names everything in the scope that is restricted.</summary>
    internal bool Allows(AccessPermission permission, AccessScope scope) => permission switch
    {
        AccessPermission.View => Has(permission) || Has(AccessPermission.Approve) || Has(AccessPermission.RunCommands) || CanRunRunbook(scope),
        AccessPermission.RunRunbooks => CanRunRunbook(scope),
        AccessPermission.EditRunbooks => Has(permission) && scope.Runbooks is [var id, ..] && NamesRunbook(id),
        _ => Has(permission),
    };

    // An entry that lists runbooks allows no others on its targets, unless the group may run any command there anyway.
    private bool CanRunRunbook(AccessScope scope) => Has(AccessPermission.RunRunbooks) && scope.Runbooks is [var id, ..]
        && (Entry.Runbooks.IsEmpty || NamesRunbook(id) || Has(AccessPermission.RunCommands));

    private bool Has(AccessPermission permission) => Entry.Can.Contains(permission);
}
