using Cavra.Actors.Application.Approvals;
using Cavra.Actors.Application.Operations;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Domain.Schedules;
using Cavra.Actors.Grants;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy.Standing;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Approvals;
using Cavra.Actors.Schedules;
using Cavra.Actors.Subjects;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Schedules;

/// <summary>Finds the schedules that lack their runbook, their owner, enough approvers, or an approver of their standing approval.</summary>
public sealed class ScheduleBlockFinder(
    IScheduleReader schedules, IScheduleOwnerValidator owners, IGrantStore grants, ISubjectDirectory subjects, DeciderDirectory deciders,
    PlanAuthorizer access, IGrainFactory grains, TimeProvider time)
{
    /// <summary>Lists the blocked schedules that are not paused. An outage only shortens the list, so that it delays no removal.</summary>
    /// <param name="leaving">If given, lists those that disabling this person would block.</param>
    public async Task<ImmutableArray<ScheduleBlock>> ListAsync(TenantId tenant, string? leaving, CancellationToken cancellationToken)
    {
        List<ScheduleBlock?> blocks = [];
        try
        {
            foreach (var schedule in (await schedules.ListSchedulesAsync(tenant, cancellationToken)).Where(schedule => schedule.Paused is null))
            {
                blocks.Add(leaving is null
                    ? await FindAsync(tenant, schedule, cancellationToken)
                    : await PredictAsync(tenant, schedule, leaving, cancellationToken));
            }
        }
        catch (Exception error) when (TransientErrorDetector.IsTransient(error))
        {
            // Each schedule shows its own state later.
        }

        return [.. blocks.OfType<ScheduleBlock>()];
    }

    /// <summary>Returns what blocks the schedule now, or null.</summary>
    public async Task<ScheduleBlock?> FindAsync(TenantId tenant, Schedule schedule, CancellationToken cancellationToken)
    {
        if (await owners.GetDenialReasonAsync(tenant, schedule.Owner) is { } problem)
            return ForOwner(schedule, $"{char.ToUpperInvariant(problem[0])}{problem[1..]}.");
        var reply = await PlanAsync(tenant, schedule);
        if (reply is { Plan: null, Problems: [var refusal, ..] } && ForRunbook(schedule, refusal) is { } missing) return missing;
        if (reply.Plan?.Gates.Any(gate => !gate.Automatic) != true) return null;
        var grant = await FindLatestGrantAsync(tenant, schedule, cancellationToken);
        var removed = grant?.Stop?.RemovedPerson;
        var unmet = reply.Problems.Where(each => each.Code == ApiError.QuorumUnsatisfiable && each.Extra.ContainsKey("quorum"));
        if (unmet.FirstOrDefault() is { } shortage)
            return ForQuorum(schedule, $"{shortage.Extra["quorum"]}", needsGrant: removed is not null);
        return removed is null ? null : ForGrant(schedule, $"{grant!.GrantId} ended when {removed} was disabled");
    }

    private static ScheduleBlock? ForRunbook(Schedule schedule, Refusal refusal)
    {
        if (!ApiError.IsAnyOf(refusal.Code, ApiError.RunbookNotFound, ApiError.RunbookRetired)) return null;
        var repair = refusal.Code == ApiError.RunbookRetired ? "restore" : "apply";
        var remedy = $"Run `cavra runbook {repair}`, or remove the schedule with `cavra schedule remove {schedule.Name}`.";
        return new(schedule.Name, refusal.Detail, remedy);
    }

    private static ScheduleBlock ForOwner(Schedule schedule, string reason)
    {
        var name = schedule.Name;
        var commands = schedule.Paused is null
            ? $"`cavra schedule pause {name} --reason takeover` and `cavra schedule resume {name}`"
            : $"`cavra schedule resume {name}`";
        return new(name, reason, $"To become its owner, run {commands} as an operator.");
    }

    private static ScheduleBlock ForQuorum(Schedule schedule, string quorum, bool needsGrant)
    {
        var then = needsGrant ? $" Then run {FormatGrantCommand(schedule)}." : "";
        return new(
            schedule.Name,
            $"Its runs need {quorum}, and too few people besides its owner can approve.",
            $"Add an approver with `cavra user invite NAME --role approver` or `cavra user edit`.{then}");
    }

    private static ScheduleBlock ForGrant(Schedule schedule, string cause) =>
        new(schedule.Name, $"{cause}, so each run waits for approval.", $"Request a new standing approval with {FormatGrantCommand(schedule)}.");

    private static string FormatGrantCommand(Schedule schedule) => $"`cavra grant request --schedule {schedule.Name} --for 90d`";

    private async Task<ScheduleBlock?> PredictAsync(TenantId tenant, Schedule schedule, string leaving, CancellationToken cancellationToken)
    {
        var grant = await FindLatestGrantAsync(tenant, schedule, cancellationToken);
        var isInForce = grant?.CanApply(time.GetUtcNow()) == true;
        if (schedule.Owner == leaving)
        {
            var block = ForOwner(schedule, $"Its owner is {leaving}.");
            return isInForce ? block with { Remedy = $"{block.Remedy} Then run {FormatGrantCommand(schedule)}." } : block;
        }

        var losesGrant = isInForce && (grant!.Scope.Runs!.Owner == leaving || grant.Votes.Any(vote => (vote.Owner ?? vote.By) == leaving));
        if (await FindLostQuorumAsync(tenant, schedule, leaving) is { } quorum) return ForQuorum(schedule, quorum, losesGrant);
        return losesGrant ? ForGrant(schedule, $"{grant!.GrantId} ends with {leaving}") : null;
    }

    /// <summary>Returns a quorum for which the person is eligible, and which the others cannot meet.</summary>
    private async Task<string?> FindLostQuorumAsync(TenantId tenant, Schedule schedule, string leaving)
    {
        if (!deciders.IsComplete || await PlanAsync(tenant, schedule) is not { Plan: { } plan } reply) return null;
        var others = await access.FilterApproversAsync(tenant, subjects.GetSubjects(tenant).RemoveAll(subject => subject.Person == leaving), plan);
        return plan.Gates.Zip(reply.EligiblePerGate)
            .Where(gate => !gate.First.Automatic && gate.Second.Contains(leaving))
            .Select(gate => gate.First.Quorum)
            .FirstOrDefault(quorum => !QuorumEvaluator.IsSatisfiable(QuorumExpression.Parse(quorum), others, schedule.Owner));
    }

    private Task<PlanReply> PlanAsync(TenantId tenant, Schedule schedule) =>
        grains.GetGrain<IRunbookCatalog>(tenant.Value).PlanSessionAsync(ScheduleRecordFactory.CreatePlanRequest(tenant, schedule));

    /// <summary>Returns the schedule's newest standing approval, even if it was ended, until it would have expired.</summary>
    private async Task<Grant?> FindLatestGrantAsync(TenantId tenant, Schedule schedule, CancellationToken cancellationToken)
    {
        var page = await grants.ListAsync(tenant, new() { Holder = GrantCoverage.SchedulePrefix + schedule.Name }, 1, null, cancellationToken);
        return page.Items.FirstOrDefault(grant => grant.Scope.Runs is not null && grant.ExpiresAt > time.GetUtcNow());
    }
}
