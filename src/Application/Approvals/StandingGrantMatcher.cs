using System.Security.Cryptography;
using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Application.People;
using Cavra.Actors.Application.Sessions;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Grants;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy.Databases;
using Cavra.Actors.Policy.Standing;
using Cavra.Actors.Registries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;
using Cavra.Actors.Subjects;

namespace Cavra.Actors.Application.Approvals;

/// <summary>Finds the standing approval for a run that is about to start.</summary>
public sealed class StandingGrantMatcher(
    IGrantStore store,
    GrantUpdater updater,
    StandingGrantReviewer reviewer,
    GrantHolderReader holders,
    AccessMapProvider maps,
    ServiceAccountAuthorizer accounts,
    IRegistryDirectory<BuiltInUser> users,
    IGrainFactory grains,
    TimeProvider time)
{
    /// <summary>Adds the grant to the plan, or the closest one and why it does not fit. An undo suspends the grants of its runs instead.</summary>
    public async Task<PlanReply> AttachAsync(SessionStartRequest start, PlanReply planned, CancellationToken cancellationToken)
    {
        var plan = planned.Plan!;
        if (start.Request.Undo is { } undo) await SuspendUndoneAsync(start.Request.Actor.Tenant, undo, plan);
        if (!CanUseGrant(start, plan)) return planned;
        if (await FindAsync(start, planned, cancellationToken) is not { } found) return planned;

        // The grant must stay ended if the change is reverted.
        if (found.Mismatch is not null)
            await reviewer.ReviewAsync(start.Request.Actor.Tenant, found.Grant, GrantedRuns.MaxVariants, cancellationToken);
        if (found.ApprovesAt(time.GetUtcNow())) planned = found.Preapproved;
        plan = planned.Plan!;
        var match = found.ToMatch(plan) with { DeferredHosts = found.IsCovering ? start.Request.SkippedHosts : default };
        if (found.General?.Plan is { } general) plan = OpenSqlInputs.LimitRows(plan, general);
        plan = plan with { Digest = "", GrantMatch = match };
        return planned with { Plan = plan with { Digest = PlanJson.ComputeDigest(plan) } };
    }

    /// <summary>
    /// Divides an unattended run whose grant covers only some of its hosts. Returns null unless the covered hosts can go ahead alone.
    /// </summary>
    public async Task<(SessionStartRequest Covered, SessionStartRequest Asking)?> SplitAsync(
        SessionStartRequest start, PlanReply planned, CancellationToken cancellationToken)
    {
        if (start.TriggerDigest is null || !start.Request.SkippedHosts.IsDefault || !CanUseGrant(start, planned.Plan!)) return null;
        if (await FindAsync(start, planned, cancellationToken) is not { Uncovered: [_, ..] uncovered } found) return null;
        var hosts = GrantedHosts.ListIndependentHosts(planned.Plan!);
        var others = hosts.RemoveRange(uncovered, StringComparer.Ordinal);
        if (others.IsEmpty || !uncovered.All(hosts.Contains) || !found.Grant.IsInForce(time.GetUtcNow())) return null;

        var covered = start with { Request = start.Request with { SkippedHosts = uncovered } };
        var narrowed = await grains.PlanSessionAsync(covered.Request, cancellationToken);
        if (!narrowed.Problems.IsEmpty || await FindAsync(covered, narrowed, cancellationToken) is not { IsCovering: true }) return null;
        // A ticket has one active run, so the same hosts ask only once at a time.
        var subject = Encoding.UTF8.GetBytes(string.Join(' ', [found.Grant.GrantId, planned.Definition?.InputsDigest, .. uncovered]));
        var ticket = Grant.DeferredTicketPrefix + Convert.ToHexStringLower(SHA256.HashData(subject))[..12];
        var asking = start.Request with { SkippedHosts = others, TicketId = ticket, IsTicketGenerated = true };
        return (covered with { Planned = narrowed }, start with { Request = asking, Idempotency = null });
    }

    internal static bool CanUseGrant(SessionStartRequest start, SessionPlan plan) =>
        start.Request is { Command: null, Undo: null, Emergency: null, Shadow: false }
        && start.Origin?.Window is null
        && plan is { RequestedGrant: null, PolicyPreset: not null }
        && plan.Gates.Any(gate => !gate.Automatic);

    /// <summary>Returns the grant that decides on a run, with the reason if it does not fit, or null if the requester has none.</summary>
    internal async Task<GrantCandidate?> FindAsync(SessionStartRequest start, PlanReply planned, CancellationToken cancellationToken)
    {
        var actor = start.Request.Actor;
        var filter = new GrantFilter { RunbookId = planned.Plan!.RunbookId };
        var all = (await store.ListAsync(actor.Tenant, filter, StandingGrantReviewer.MaxGrants, null, cancellationToken)).Items;
        if (all.IsEmpty) return null;
        var holder = await FindHolderAsync(start, cancellationToken);
        var schedule = start.Origin is { Source: SessionSource.Schedule } origin ? GrantCoverage.SchedulePrefix + origin.Name : null;
        var access = await maps.GetMapAsync(actor.Tenant);
        var grants = all
            .Where(grant => grant.Scope.Environment == planned.Plan.Environment)
            .Where(grant => GrantCoverage.IsHolder(grant.Scope, actor) || grant.Scope.Holder == schedule)
            .Where(grant => !all.Any(other => GrantCoverage.IsReplacedBy(grant, other)))
            .ToList();
        if (grants.Count == 0) return null;
        planned = await PlanPreapprovedAsync(start.Request, planned, cancellationToken);
        List<GrantCandidate> candidates = [];
        foreach (var grant in grants) candidates.Add(Compare(grant, await GeneralizeAsync(start, planned, grant)));
        return candidates.OrderBy(candidate => candidate.Mismatch is not null)
            .ThenBy(candidate => IsOver(candidate.Grant))
            .ThenBy(candidate => candidate.Problem is not null)
            .First();

        GrantCandidate Compare(Grant grant, PlanReply? general)
        {
            var mismatch = GrantCoverage.FindProblem(grant, actor, holder.IsWithin(grant.Scope.Runs!, start.Rule), general ?? planned)
                ?? FindTokenCreator(grant, actor)
                ?? FindInviter(grant, actor)
                ?? reviewer.FindEndedTeam(actor.Tenant, grant);
            return mismatch is not null ? new(grant, mismatch, planned) : new GrantCandidate(grant, null, planned)
            {
                General = general,
                Unapproved = GrantedHosts.ListUnapproved(grant.Scope, general ?? planned),
                Suspended = GrantedHosts.ListHosts(planned.Plan!.Steps).RemoveAll(host => grant.FindSuspension(host) is null),
                StricterPolicy = GrantCoverage.FindStricterPolicy(grant, actor.Tenant, planned.Plan, access),
            };
        }
    }

    /// <summary>Plans the run as its grant was planned. If the runbook has changed meanwhile, the first plan stays.</summary>
    private async Task<PlanReply> PlanPreapprovedAsync(PlanRequest request, PlanReply planned, CancellationToken cancellationToken)
    {
        if (planned.OmitsDefaultProtection) return planned;
        var plan = planned.Plan!;
        var plain = request with { OmitsDefaultProtection = true, Environment = plan.Environment };
        var again = await grains.PlanSessionAsync(plain, cancellationToken);
        var isSameRun = again.Plan is { } other && other.RunbookDigest == plan.RunbookDigest && other.EnvironmentProfile == plan.EnvironmentProfile;
        return isSameRun && again.Problems.Length == planned.Problems.Length ? again : planned;
    }

    /// <summary>Plans the run with placeholders for the grant's open inputs. Returns null if it has none, or the runbook has changed.</summary>
    private async Task<PlanReply?> GeneralizeAsync(SessionStartRequest start, PlanReply planned, Grant grant)
    {
        if (grant.Scope.Runs!.Bounds is not { OpenInputs: { IsDefault: false } open }) return null;
        var general = await grains.PlanSessionAsync(OpenSqlInputs.Generalize(start.Request, open));
        return general.Plan is { } plan && OpenSqlInputs.HaveSameOrigin(planned.Plan!, plan) ? general : null;
    }

    /// <summary>Includes the schedule or webhook only if it is still the one that started the run.</summary>
    private async Task<GrantHolder> FindHolderAsync(SessionStartRequest start, CancellationToken cancellationToken)
    {
        var actor = start.Request.Actor;
        var current = start.TriggerDigest is null ? null : await holders.FindAsync(actor.Subject, actor, cancellationToken);
        return current is not null && current.TriggerDigest == start.TriggerDigest ? current : new(actor, start.TriggerDigest);
    }

    // A suspended grant is not over, so that an older one does not repeat the run that failed.
    private bool IsOver(Grant grant) =>
        grant.GetState(time.GetUtcNow(), grant.Scope.PolicyRevision) is not (GrantState.Active or GrantState.Suspended);

    private string? FindTokenCreator(Grant grant, Actor actor) => grant.Votes
        .Where(vote => vote.MustBeIndependent())
        .Where(vote => accounts.HasCreatedTokenFor(actor with { Subject = vote.By, Owner = vote.Owner }, actor.Subject, time.GetUtcNow()))
        .Select(vote => $"{vote.By} approved it, and created a token for {actor.Subject}.")
        .FirstOrDefault();

    private string? FindInviter(Grant grant, Actor actor) => grant.Votes
        .Where(vote => users.HasInvitedAlone(actor.Tenant, vote.Owner ?? vote.By, actor.Person))
        .Select(vote => $"{vote.By} approved it, and invited {actor.Person}, whom no other admin has confirmed.")
        .FirstOrDefault();

    private async Task SuspendUndoneAsync(TenantId tenant, UndoableChanges undo, SessionPlan plan)
    {
        foreach (var run in undo.Parts.SelectMany(part => part.Undo.ListRuns()).Select(undone => undone.Run).Distinct())
        {
            if (await grains.GetGrain<IExecutionSession>(run.Value).GetViewAsync() is { Grant: { Scope.Runs: not null } grant })
                await updater.SuspendAsync(tenant, grant.GrantId, GrantSuspension.ForUndo(run, plan), time.GetUtcNow());
        }
    }
}
