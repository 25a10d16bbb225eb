using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Dispatch;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Application.Sessions;

/// <summary>Decides which locks of other runs a caller may see and take over.</summary>
public sealed class LockTakeoverAuthorizer(IGrainFactory grains, RunAuthorizer access, ServiceAccountAuthorizer accounts)
{
    /// <summary>Adds the locks on offer to the command, if the caller may cancel all of the runs that hold them.</summary>
    public async Task<EditResult<TakeOverLocks>> AuthorizeAsync(TakeOverLocks takeover, SessionId run, CancellationToken cancellationToken)
    {
        var why = await grains.GetGrain<IExecutionSession>(run.Value).ExplainWaitAsync();
        if (why is not { TakeoverOffers.IsDefault: false }) return new(takeover);
        foreach (var offer in why.TakeoverOffers)
        {
            var holder = await grains.GetGrain<IExecutionSession>(offer.HeldBySession.Value).GetViewAsync();
            if (holder is null) return new(takeover);
            var permissions = await access.LoadAsync(holder.TenantId, [holder.SessionId], cancellationToken);
            var refusal = permissions.CheckControl(takeover.Actor, holder.SessionId)
                ?? accounts.CheckScope(takeover.Actor, holder.RunbookId, holder.Environment);
            if (refusal is not null) return new(null, refusal);
        }

        return new(takeover with { Takeovers = why.TakeoverOffers });
    }

    /// <summary>Removes the details and the takeover offers of other teams' runs from the explanation of a wait.</summary>
    public async Task<WhyView> HideOtherTeamsAsync(Actor actor, WhyView why, CancellationToken cancellationToken)
    {
        var offers = why.TakeoverOffers.IsDefault ? [] : why.TakeoverOffers;
        var holders = why.Locks.Select(held => held.HeldBySession).Concat(offers.Select(offer => offer.HeldBySession));
        var permissions = await access.LoadAsync(actor.Tenant, holders, cancellationToken);
        if (offers.Any(offer => permissions.CheckControl(actor, offer.HeldBySession) is not null))
            why = why with { TakeoverOffers = default };
        var hidden = why.Locks.FirstOrDefault(held => !permissions.CanView(actor, held.HeldBySession));
        return hidden is null ? why : why with { WaitingFor = $"target {hidden.Target}, locked by run {hidden.HeldBySession} of another team" };
    }
}
