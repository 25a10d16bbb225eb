using Cavra.Actors.Access;
using Cavra.Actors.Application.Accounts;
using Cavra.Actors.BreakGlass;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy.Teams;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Application.Teams;

/// <summary>Limits private runs, output and artifacts to their requester, approvers and auditors. The access list is applied separately.</summary>
public sealed class RunPrivacy(AccessMapProvider maps, IAccessStore store, IBreakGlassReader breakGlass, TimeProvider time)
{
    private const int MaxBreakGlassRequests = 100;

    /// <summary>Returns whether the actor gets the run's private output and artifacts. The owner of its account or schedule does too.</summary>
    public async ValueTask<bool> CanReadOutputAsync(Actor actor, SessionId run, CancellationToken cancellationToken)
    {
        if (actor.HasRole(Roles.Auditor)) return true;
        if (await store.ListOwnRunsAsync(actor.Tenant, [run], actor.Subject, cancellationToken) is [_]) return true;
        if (!await CanVoteAsync(actor, cancellationToken)) return false;
        var scopes = await store.GetScopesAsync(actor.Tenant, [run], cancellationToken);
        var map = await maps.GetMapForAsync(actor.Tenant, scopes.Values);
        return scopes.TryGetValue(run, out var scope) && map.Allows(actor, AccessPermission.Approve, scope);
    }

    /// <summary>Returns those of the runs that have private output which the actor does not get.</summary>
    public async ValueTask<HashSet<SessionId>> FindWithheldAsync(Actor actor, IEnumerable<SessionId> runs, CancellationToken cancellationToken)
    {
        if (actor.HasRole(Roles.Auditor)) return [];
        var scopes = await store.GetScopesAsync(actor.Tenant, runs, cancellationToken);
        var map = await maps.GetMapForAsync(actor.Tenant, scopes.Values);
        var canVote = await CanVoteAsync(actor, cancellationToken);
        var withheld = scopes.Where(run => run.Value.HasPrivateOutput && !(canVote && map.Allows(actor, AccessPermission.Approve, run.Value)))
            .Select(run => run.Key).ToHashSet();
        if (withheld.Count > 0) withheld.ExceptWith(await store.ListOwnRunsAsync(actor.Tenant, withheld, actor.Subject, cancellationToken));
        return withheld;
    }

    /// <summary>Replaces the output tails that the actor does not get with a notice.</summary>
    public async ValueTask<SessionView> WithholdOutputAsync(Actor actor, SessionView view, CancellationToken cancellationToken)
    {
        if (view.Outputs.IsEmpty || view.RequestedBy == actor.Subject) return view;
        var withheld = view.Outputs.RemoveRange(view.Steps.Where(step => !step.HasPrivateOutput).Select(step => step.StepNumber));
        if (withheld.IsEmpty || await CanReadOutputAsync(actor, view.SessionId, cancellationToken)) return view;
        var notices = withheld.Select(step => KeyValuePair.Create(step.Key, PrivateOutput.Withhold(step.Value)));
        return view with { Outputs = view.Outputs.SetItems(notices) };
    }

    /// <summary>Creates the test for the scopes that the actor may see, given their <see cref="AccessScope.PrivateTo"/>.</summary>
    internal async ValueTask<Func<AccessMap, AccessScope, bool>> CreateFilterAsync(Actor actor, CancellationToken cancellationToken)
    {
        if (actor.HasRole(Roles.Auditor)) return (_, _) => true;
        var canVote = await CanVoteAsync(actor, cancellationToken);
        return (map, scope) => scope.PrivateTo is null
            || scope.PrivateTo == actor.Subject
            || (canVote && map.Allows(actor, AccessPermission.Approve, scope));
    }

    private async ValueTask<bool> CanVoteAsync(Actor actor, CancellationToken cancellationToken)
    {
        if (actor.IsProgram) return false;
        if (actor.HasRole(Roles.Approver)) return true;
        if (!actor.HasRole(Roles.Admin)) return false;
        var requests = await breakGlass.ListGrantsAsync(actor.Tenant, MaxBreakGlassRequests, null, cancellationToken);
        return requests.Items.Any(item => item.ExpireIfDue(time.GetUtcNow()) is { State: BreakGlassState.Active, ConfirmedBy: not null });
    }
}
