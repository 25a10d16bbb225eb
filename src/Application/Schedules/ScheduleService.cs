using Cavra.Actors.Application.Approvals;
using Cavra.Actors.Application.Clock;
using Cavra.Actors.Application.Credentials;
using Cavra.Actors.Application.Notifications;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Application.Validation;
using Cavra.Actors.Domain.Schedules;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy.Standing;
using Cavra.Actors.Schedules;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Schedules;

/// <summary>Validates schedules before they are saved, and adds the facts that responses show about their next runs.</summary>
public sealed class ScheduleService(
    IGrainFactory grains, IScheduleReader reader, WallClock clock, INotificationChannelDirectory channels, TriggerAuthorizer triggers,
    GrantOfferBuilder offers, ScheduleBlockFinder blocks, SecretInputProtector secretInputs)
{
    private const int UpcomingRunCount = 10;

    private readonly ScheduleOutlookBuilder _outlooks = new(grains, channels);

    /// <summary>Calculates the next runs of a schedule that is not saved.</summary>
    /// <param name="errors">The request's errors so far. The refusal lists them together with the schedule's own.</param>
    public async Task<EditResult<SchedulePreview>> PreviewAsync(
        Actor actor, Schedule schedule, FieldErrors errors, CancellationToken cancellationToken)
    {
        if (await CheckTeamAsync(actor, schedule) is { } refusal) return new(null, refusal);
        var now = clock.Time.GetUtcNow();
        var stored = await reader.FindByNameAsync(actor.Tenant, schedule.Name, cancellationToken);
        // Reuse the saved anchor if the interval is unchanged, so that the run times stay the same.
        var anchor = stored?.Every == schedule.Every ? stored?.Anchor : null;
        schedule = ScheduleRules.ApplyCronDaysDefault(schedule, stored) with { Anchor = anchor ?? now };
        var times = ScheduleRules.ValidateSchedule(actor.Tenant, schedule, now, errors.Fail);
        var problems = await SchedulePlanValidator.ValidatePlanAsync(grains, actor, schedule, errors);
        if (errors.HasErrors) return new(null, errors.ToRefusal());

        var next = times!.GetUpcomingStarts(now, UpcomingRunCount);
        var outlook = schedule.RunbookId.Length == 0 ? null : await _outlooks.BuildAsync(actor.Tenant, schedule with { Owner = actor.Person });
        return new(new() { Next = next, Quiet = times.CountQuietOccurrences(now, next[^1].At), Problems = problems, Outlook = outlook });
    }

    /// <summary>Returns the schedule as it would be stored.</summary>
    /// <param name="errors">The request's errors so far. The refusal lists them together with the schedule's own.</param>
    public async Task<EditResult<Schedule>> PrepareAsync(Actor actor, Schedule schedule, Schedule? stored, FieldErrors errors)
    {
        if (await CheckTeamAsync(actor, schedule) is { } refusal) return new(null, refusal);
        var now = clock.Time.GetUtcNow();
        schedule = ScheduleRules.ApplyCronDaysDefault(schedule, stored);
        ScheduleRules.ValidateSchedule(actor.Tenant, schedule with { Anchor = now }, now, errors.Fail);
        await SchedulePlanValidator.ValidatePlanAsync(grains, actor, schedule, errors);
        if (errors.HasErrors) return new(null, errors.ToRefusal());
        return new(await SealInputsAsync(actor.Tenant, schedule));
    }

    /// <summary>Adds the next run time, the standing approval on offer and any block, for a list.</summary>
    public async Task<Schedule> SummarizeAsync(TenantId tenant, Schedule schedule, CancellationToken cancellationToken)
    {
        var offered = await offers.BuildAsync(tenant, GrantCoverage.SchedulePrefix + schedule.Name, cancellationToken);
        var blocked = await blocks.FindAsync(tenant, schedule, cancellationToken);
        var shown = await AddRunTimesAsync(tenant, schedule, 1);
        return shown with { GrantOffer = offered.FirstOrDefault(), Blocked = blocked };
    }

    /// <summary>Adds the next ten run times, the outlook and any block.</summary>
    public async Task<Schedule> DescribeAsync(TenantId tenant, Schedule schedule, CancellationToken cancellationToken)
    {
        var outlook = await _outlooks.BuildAsync(tenant, schedule);
        var offered = await offers.BuildAsync(tenant, GrantCoverage.SchedulePrefix + schedule.Name, cancellationToken);
        if (offered is [var offer]) outlook = outlook with { GrantOffer = offer };
        var blocked = await blocks.FindAsync(tenant, schedule, cancellationToken);
        var shown = await AddRunTimesAsync(tenant, schedule);
        return shown with { Outlook = outlook, Blocked = blocked };
    }

    /// <summary>Also seals the inputs, because a runbook can make an input secret after the schedule was saved.</summary>
    public async Task<Schedule> AddRunTimesAsync(TenantId tenant, Schedule schedule, int count = UpcomingRunCount)
    {
        var times = schedule.Paused is null ? ScheduleCalculator.ForSchedule(tenant, schedule) : null;
        var shown = await SealInputsAsync(tenant, schedule);
        return shown with { Next = times?.GetUpcomingStarts(clock.Time.GetUtcNow(), count) ?? [] };
    }

    private async Task<Refusal?> CheckTeamAsync(Actor actor, Schedule schedule)
    {
        if (schedule.RunbookId.Length == 0) return null;
        return await triggers.CheckControlAsync(actor, Trigger.FromSchedule(actor.Tenant, schedule with { Owner = actor.Person }));
    }

    private async Task<Schedule> SealInputsAsync(TenantId tenant, Schedule schedule) =>
        schedule with { Inputs = new(await secretInputs.SealInputsAsync(ScheduleRecordFactory.CreatePlanRequest(tenant, schedule))) };
}
