using Cavra.Actors.Application.Teams;
using Cavra.Actors.Domain.Schedules;
using Cavra.Actors.Grants;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy.Plans.Admission;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.Standing;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;
using Cavra.Actors.Subjects;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Approvals;

/// <summary>Checks a request for a standing approval, and plans the run that asks for it.</summary>
public sealed class GrantRequestService(
    GrantHolderReader holders,
    GrantVariantPlanner variants,
    TriggerAuthorizer triggers,
    PlanAuthorizer access,
    ISubjectDirectory subjects,
    QuorumProblemRules quorums,
    PolicyDataProvider policy,
    TimeProvider time)
{
    private const int DefaultMaxRuns = 3;
    private const int DefaultPerSeconds = 3600;

    /// <summary>Returns why the tenant cannot have standing approvals, or null.</summary>
    public Refusal? CheckPolicy(TenantId tenant)
    {
        if (policy.GetForTenant(tenant).Settings.AllowsStandingApprovals) return null;
        return Refusal.Create(ApiError.GrantNotOffered,
            "The policy allows no standing approvals. An admin can propose `standing_approvals: offer` with `cavra policy preset team`.");
    }

    public async Task<PlanReply> PlanAsync(GrantRequest request, CancellationToken cancellationToken)
    {
        var actor = request.Run.Actor;
        if (CheckRequest(request) is { } invalid) return new() { Problems = [invalid] };
        var holder = await holders.FindAsync(request.Holder, actor, cancellationToken);
        if (await CheckHolderAsync(request, holder) is { } denied) return new() { Problems = [denied] };
        var planned = await variants.PlanAsync(request, holder!);
        if (planned.Refusal is { } refusal) return new() { Problems = [refusal] };

        var period = request.PerSeconds ?? DefaultPerSeconds;
        var terms = new GrantTerms(request.Holder, actor.Subject, request.Seconds!.Value, request.MaxRuns ?? SuggestLimit(holder!, period), period)
        {
            Owner = holder!.Actor.Owner,
            TriggerDigest = holder.TriggerDigest,
            Schedule = holder.Schedule,
            Hook = holder.Hook,
            OpenInputs = planned.AcceptedInputs,
            SurvivesFailures = holder.Schedule is not null,
        };
        var plan = new GrantRequestPlanner(planned.Items).CreatePlan(terms);
        var approvers = await access.FilterApproversAsync(actor.Tenant, subjects.GetSubjects(actor.Tenant), plan);
        var reply = PlanApproverResolver.BuildPlanReply(new(plan, []), actor.Person, approvers.RemoveAll(person => person.Name == terms.Owner));
        return await quorums.ApplyAsync(actor, reply with { SecretInputs = planned.Items[0].Reply.SecretInputs });
    }

    private Refusal? CheckRequest(GrantRequest request)
    {
        if (request.Run.Actor is not { Source: SessionSource.Person, Owner: null })
            return Refusal.Create(ApiError.PersonRequired, "Only a person can request a standing approval.");
        if (request.Seconds is null or > GrantedRuns.MaxSeconds)
            return Refusal.Create(ApiError.GrantUnbounded, "A standing approval must expire within 90 days. Set its lifetime, as in `--for 30d`.");
        return CheckPolicy(request.Run.Actor.Tenant);
    }

    private async Task<Refusal?> CheckHolderAsync(GrantRequest request, GrantHolder? holder) => holder switch
    {
        null => Refusal.Create(ApiError.NotFound, $"{request.Holder} was not found."),
        { Actor.Source: SessionSource.Agent } => Refusal.Create(ApiError.GrantNotOffered, "An AI agent's runs cannot be approved in advance."),
        { Schedule: { } schedule } => await triggers.CheckControlAsync(request.Run.Actor, Trigger.FromSchedule(holder.Actor.Tenant, schedule)),
        { Hook: { } hook } => await triggers.CheckControlAsync(request.Run.Actor, Trigger.FromHook(hook)),
        _ => null,
    };

    /// <summary>A schedule gets what its busiest period needs, counting a run at each end because runs do not start exactly on time.</summary>
    private int SuggestLimit(GrantHolder holder, int periodSeconds)
    {
        if (holder.Schedule is null || ScheduleCalculator.ForSchedule(holder.Actor.Tenant, holder.Schedule) is not { } times) return DefaultMaxRuns;
        var starts = times.GetUpcomingStarts(time.GetUtcNow(), GrantedRuns.MaxRunsPerPeriod).Select(start => start.At).ToList();
        return starts.Select(first => starts.Count(start => start >= first && start <= first.AddSeconds(periodSeconds))).DefaultIfEmpty(1).Max();
    }
}
