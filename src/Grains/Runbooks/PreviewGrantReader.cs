using Cavra.Actors.Grants;
using Cavra.Actors.Policy.Plans.Decisions;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Grains.Runbooks;

/// <summary>Reads the grants under which the preview of an ad hoc command can switch users, if the policy does not allow that anyway.</summary>
internal static class PreviewGrantReader
{
    private const int MaxGrants = 100;

    public static async ValueTask<ImmutableArray<Grant>> ListAsync(
        IGrantStore store, PlanRequest request, Runbook runbook, PolicyData policy, DateTimeOffset now)
    {
        if (policy.Settings is not { ShouldOfferReadGrants: true, CanPreviewWithPrivileges: false })
            return [];
        if (request is not { Command: not null, Actor.Source: SessionSource.Person } || !PrivilegedPreviewRule.MayNeedGrant(runbook))
            return [];
        var filter = new GrantFilter { Holder = request.Actor.Subject, OpenAt = now };
        var page = await store.ListAsync(request.Actor.Tenant, filter, MaxGrants, null, CancellationToken.None);
        return page.Items.RemoveAll(
            grant => grant.Scope is not { Kind: GrantKind.Reads, Ticket: null or { Command: null } }
                || grant.GetState(now, policy.ReadGrantRevision) != GrantState.Active);
    }
}
