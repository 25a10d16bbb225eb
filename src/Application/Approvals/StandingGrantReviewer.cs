using Cavra.Actors.Application.Credentials;
using Cavra.Actors.Approvals;
using Cavra.Actors.Grants;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy.Standing;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Approvals;

/// <summary>Ends the standing approvals whose runbook or trigger has changed, and announces those that expire soon.</summary>
public sealed class StandingGrantReviewer(
    IGrantStore store, GrantUpdater updater, GrantHolderReader holders, IGrainFactory grains,
    DeciderDirectory deciders, TimeProvider time)
{
    /// <summary>The most grants of one runbook that are considered, newest first.</summary>
    internal const int MaxGrants = 200;

    private const int MaxNoticeSeconds = 7 * 86_400;

    public async Task ReviewTenantAsync(TenantId tenant, CancellationToken cancellationToken)
    {
        string? cursor = null;
        do
        {
            var page = await store.ListAsync(tenant, new() { OpenAt = time.GetUtcNow() }, MaxGrants, cursor, cancellationToken);
            foreach (var grant in page.Items) await ReviewAsync(tenant, grant, GrantedRuns.MaxVariants, cancellationToken);
            cursor = page.NextCursor;
        }
        while (cursor is not null);
    }

    /// <summary>Returns the grant as it is after the review.</summary>
    /// <param name="maxVariants">The number of input combinations to plan again.</param>
    public async Task<Grant> ReviewAsync(TenantId tenant, Grant grant, int maxVariants, CancellationToken cancellationToken)
    {
        var now = time.GetUtcNow();
        if (grant.Scope.Runs is not { } runs || !grant.CanApply(now)) return grant;
        var filter = new GrantFilter { RunbookId = runs.RunbookId, Holder = grant.Scope.Holder };
        var others = await store.ListAsync(tenant, filter, MaxGrants, null, cancellationToken);
        var successor = others.Items.FirstOrDefault(other => GrantCoverage.IsReplacedBy(grant, other));
        var reason = successor is null ? await FindChangeAsync(tenant, grant, maxVariants, cancellationToken) : $"{successor.GrantId} replaced it.";
        if (reason is not null)
        {
            var stop = new GrantStop(GrantState.Ended, reason, now);
            await updater.StopAsync(tenant, grant.GrantId, stop, shouldNotify: successor is null);
            return grant with { Stop = stop };
        }

        var noticeSeconds = Math.Min(MaxNoticeSeconds, (grant.ExpiresAt - grant.GrantedAt).TotalSeconds / 4);
        if (grant.RemindedAt is null && now.AddSeconds(noticeSeconds) >= grant.ExpiresAt) await updater.RemindAsync(tenant, grant.GrantId, now);
        return grant;
    }

    /// <summary>Returns a refusal if saving this schedule or webhook would end one of its grants.</summary>
    public async Task<Refusal?> CheckEditAsync(GrantHolder edited, CancellationToken cancellationToken)
    {
        List<string> ended = [];
        foreach (var grant in await ListUsableAsync(edited.Actor.Tenant, new() { Holder = edited.Actor.Subject }, cancellationToken))
        {
            if (await FindChangeAsync(grant, edited, 1) is not null) ended.Add(grant.GrantId);
        }

        return GrantCoverage.RefuseEdit(ended);
    }

    /// <summary>Lists the standing approvals that are active, or can be resumed.</summary>
    public async Task<List<Grant>> ListUsableAsync(TenantId tenant, GrantFilter filter, CancellationToken cancellationToken)
    {
        List<Grant> usable = [];
        foreach (var grant in (await store.ListAsync(tenant, filter with { OpenAt = time.GetUtcNow() }, MaxGrants, null, cancellationToken)).Items)
        {
            if (await ReviewAsync(tenant, grant, 1, cancellationToken) is { Scope.Runs: not null, Stop: null or { CanResume: true } })
                usable.Add(grant);
        }

        return usable;
    }

    /// <summary>Returns the digest of the runbook that each standing approval binds, by grant ID, without reviewing them.</summary>
    /// <param name="runbookId">Null for all runbooks.</param>
    public async Task<ImmutableArray<NamedValue>> ListDigestsAsync(TenantId tenant, string? runbookId, CancellationToken cancellationToken)
    {
        var filter = new GrantFilter { RunbookId = runbookId, OpenAt = time.GetUtcNow() };
        List<Grant> grants = [];
        string? cursor = null;
        do
        {
            var page = await store.ListAsync(tenant, filter, MaxGrants, cursor, cancellationToken);
            grants.AddRange(page.Items.Where(grant => grant is { Scope.Runs: not null, Stop: null or { CanResume: true } }));
            cursor = page.NextCursor;
        }
        while (cursor is not null);
        return ListDigests(grants);
    }

    public static ImmutableArray<NamedValue> ListDigests(IEnumerable<Grant> grants) =>
        [.. grants.Select(grant => new NamedValue(grant.GrantId, grant.Scope.Runs!.Bounds?.DefinitionDigest ?? grant.Scope.Runs.RunbookDigest))];

    internal string? FindEndedTeam(TenantId tenant, Grant grant) =>
        grant.Votes.Any(vote => vote.Basis == VoteBasis.TeamOfTwo) && !deciders.IsTeamOfTwo(tenant)
            ? "Its requester confirmed it in a team of two, which has ended."
            : null;

    private async Task<string?> FindChangeAsync(TenantId tenant, Grant grant, int maxVariants, CancellationToken cancellationToken)
    {
        var runs = grant.Scope.Runs!;
        var holder = await holders.FindAsync(grant.Scope.Holder, new() { Subject = runs.RequestedBy, Tenant = tenant }, cancellationToken);
        if (holder is null) return $"{grant.Scope.Holder} was deleted.";
        return FindEndedTeam(tenant, grant) ?? await FindChangeAsync(grant, holder, maxVariants);
    }

    private async Task<string?> FindChangeAsync(Grant grant, GrantHolder holder, int maxVariants)
    {
        var runs = grant.Scope.Runs!;
        if (!holder.IsWithin(runs)) return GrantCoverage.DescribeChangedHolder(grant);
        var request = new PlanRequest
        {
            Actor = holder.Actor,
            TicketId = GeneratedTicket.Prefix + grant.GrantId,
            IsTicketGenerated = true,
            RunbookId = runs.RunbookId,
            EnvironmentProfile = runs.EnvironmentProfile,
            ValidationMode = holder.Schedule?.ValidationMode,
            OmitsDefaultProtection = true,
            IsForFutureRuns = runs.Bounds is { OpenInputs.IsDefault: false },
            OnlyReads = holder.Schedule is { OnlyReads: true },
            SecretOwner = holder is { Schedule: null, Hook: null } ? SecretInputProtector.GrantOwner : holder.Actor.Subject,
        };
        // With bounds, targets end no grant, so one plan shows every change.
        foreach (var variant in runs.Variants.Take(runs.Bounds is null ? maxVariants : 1))
        {
            var planned = await grains.PlanSessionAsync(request with { InputsJson = holder.Schedule?.Inputs.Json ?? variant.Inputs.Json });
            if (planned.Problems.Any(IsRunbookProblem)) return "The runbook was changed or removed.";

            // Without a plan, nothing is known to have changed, and no run can start.
            if (planned.Plan is not null && GrantBinding.DescribeDifference(runs, planned) is { } difference) return difference;
        }

        return null;
    }

    private static bool IsRunbookProblem(Refusal problem) =>
        ApiError.IsAnyOf(problem.Code, ApiError.RunbookNotFound, ApiError.RunbookRetired, ApiError.InputsInvalid);
}
