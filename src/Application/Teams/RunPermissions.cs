using Cavra.Actors.Access;
using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy.Teams;
using Cavra.Actors.Subjects;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Teams;

/// <summary>Decides who may act on some stored runs.</summary>
public sealed class RunPermissions(AccessMap map, IReadOnlyDictionary<SessionId, AccessScope> scopes)
{
    /// <summary>The refusal for a run that does not exist or is hidden.</summary>
    public static Refusal NotFound { get; } = Refusal.Create(ApiError.NotFound, "The run was not found.");

    public bool IsPrivate(SessionId run) => scopes.GetValueOrDefault(run)?.PrivateTo is not null;

    internal bool Matches(SessionId run, Func<AccessMap, AccessScope, bool> filter) => !scopes.TryGetValue(run, out var scope) || filter(map, scope);

    /// <summary>Applies only the access list. <see cref="RunAuthorizer"/> also hides private runs.</summary>
    public bool CanView(Actor actor, SessionId run) => map.Rules.IsEmpty
        || actor.HasRole(Roles.Auditor)
        || (scopes.TryGetValue(run, out var scope) && map.Allows(actor, AccessPermission.View, scope));

    /// <summary>Returns a refusal unless the actor may start such a run, and therefore control it.</summary>
    public Refusal? CheckControl(Actor actor, SessionId run) => Check(actor, run, scope => scope.RunPermission);

    public Refusal? CheckApproval(Actor actor, SessionId run) => Check(actor, run, _ => AccessPermission.Approve);

    public ImmutableArray<Subject> FilterApprovers(ImmutableArray<Subject> people, SessionId run) =>
        scopes.TryGetValue(run, out var scope) ? map.FilterPeople(people, AccessPermission.Approve, scope) : people;

    private Refusal? Check(Actor actor, SessionId run, Func<AccessScope, AccessPermission> getPermission)
    {
        if (map.Rules.IsEmpty) return null;
        return scopes.TryGetValue(run, out var scope) ? map.Check(actor, getPermission(scope), scope) : NotFound;
    }
}
