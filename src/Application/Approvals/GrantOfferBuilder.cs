using Cavra.Actors.Application.Sessions;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Grants;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Approvals;

/// <summary>Reports whether a run, schedule or webhook has a standing approval, or how to request one.</summary>
public sealed class GrantOfferBuilder(
    GrantRequestService requests,
    GrantHolderReader holders,
    GrantVariantPlanner variants,
    StandingGrantMatcher matcher,
    StandingGrantReviewer reviewer,
    IGrantStore store,
    TimeProvider time)
{
    /// <summary>Returns an offer for the schedule, or for each rule of the webhook, whose runs would wait for approval.</summary>
    public async Task<ImmutableArray<GrantOffer>> BuildAsync(TenantId tenant, string name, CancellationToken cancellationToken)
    {
        try
        {
            return requests.CheckPolicy(tenant) is null ? await ListOffersAsync(tenant, name, cancellationToken) : [];
        }
        catch (Exception error) when (error is StoreUnavailableException or TimeoutException)
        {
            // The change is already saved, and its response can have a secret that is shown only once.
            return [];
        }
    }

    /// <summary>Returns a warning if a run that started now would pass the approvals in its plan under a grant, or null.</summary>
    public async Task<string?> DescribeCoverageAsync(PlanRequest request, PlanReply planned, CancellationToken cancellationToken)
    {
        var start = new SessionStartRequest(request) { Origin = request.Origin };
        if (!StandingGrantMatcher.CanUseGrant(start, planned.Plan!) || requests.CheckPolicy(request.Actor.Tenant) is not null) return null;
        return await matcher.FindAsync(start, planned, cancellationToken) is { } found && found.ApprovesAt(time.GetUtcNow())
            ? $"The standing approval {found.Grant.GrantId} covers this run, so it makes its changes without waiting for an approver."
            : null;
    }

    private async Task<ImmutableArray<GrantOffer>> ListOffersAsync(TenantId tenant, string name, CancellationToken cancellationToken)
    {
        var filter = new GrantFilter { Holder = name, OpenAt = time.GetUtcNow() };
        List<Grant> active = [];
        foreach (var grant in (await store.ListAsync(tenant, filter, StandingGrantReviewer.MaxGrants, null, cancellationToken)).Items)
        {
            if (await reviewer.ReviewAsync(tenant, grant, 1, cancellationToken) is { Stop: null, Scope.Runs: not null }) active.Add(grant);
        }

        if (await holders.FindAsync(name, Actor.ForSystem(tenant), cancellationToken) is not { } holder) return [];
        var run = new PlanRequest { Actor = holder.Actor, TicketId = GeneratedTicket.Prefix, IsTicketGenerated = true, EnvironmentProfile = default };
        List<GrantOffer?> offers = [];
        if (holder.Schedule is not null) offers.Add(await BuildOfferAsync(new(run, name), holder, null, cancellationToken));
        foreach (var rule in holder.Hook?.Rules ?? [])
        {
            var started = Trigger.CreateRequest(holder.Actor, rule);
            if (started is { DerivesProfile: false, EnvironmentProfile: EnvironmentProfile.DevFlex or EnvironmentProfile.ProdCritical }) continue;
            var existing = active.Find(grant => grant.Scope.Runs!.RunbookId == started.RunbookId && holder.IsWithin(grant.Scope.Runs, rule.Name));
            offers.Add(await BuildOfferAsync(new(run, name) { Rule = rule.Name }, holder, existing, cancellationToken));
        }

        return [.. offers.OfType<GrantOffer>()];
    }

    private static string FormatCommand(GrantRequest request, GrantHolder holder, ImmutableArray<string> openInputs)
    {
        var selector = holder.Hook is { } hook ? $"--hook {hook.Name}" : $"--schedule {holder.Schedule!.Name}";
        if (holder.Hook is { Rules.Length: > 1 }) selector += $" --rule {ShellQuoting.Quote(request.Rule!)}";
        return $"cavra grant request {selector} --for 90d" + string.Concat(openInputs.Select(input => $" --allow {input}=VALUE"));
    }

    /// <param name="existing">The grant to name if alerts choose the inputs, so that no run can be planned.</param>
    private async Task<GrantOffer?> BuildOfferAsync(GrantRequest request, GrantHolder holder, Grant? existing, CancellationToken cancellationToken)
    {
        var planned = await variants.PlanAsync(request, holder);
        var offer = new GrantOffer { Rule = request.Rule, OpenInputs = planned.OpenInputs };
        if (planned is { Refusal: { } refusal, OpenInputs.IsEmpty: true })
            return refusal.Code == ApiError.GrantUnbounded ? offer with { Problem = refusal.Detail } : null;
        if (existing is not null && planned.Items.IsEmpty) return offer with { GrantId = existing.GrantId };
        var start = new SessionStartRequest(request.Run) { TriggerDigest = holder.TriggerDigest, Rule = request.Rule };
        foreach (var (_, reply) in planned.Items)
        {
            var found = await matcher.FindAsync(start, reply, cancellationToken);
            if (found is { Problem: null } or { Unapproved.IsEmpty: false } && found.Grant.IsInForce(time.GetUtcNow()))
                return offer with { GrantId = found.Grant.GrantId, UncoveredHosts = found.Uncovered };
        }

        return offer with { NextCommand = FormatCommand(request, holder, planned.OpenInputs) };
    }
}
