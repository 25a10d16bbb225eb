using Cavra.Actors.Domain.Schedules;
using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Schedules;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Application.Schedules;

/// <summary>
/// Gives a schedule the profile that a run would get if it started now. The profile is stored, so that a later change to the inventory,
/// the runbook or the policy cannot move the schedule to another environment or a weaker profile.
/// </summary>
public static class ScheduleProfileSelector
{
    /// <summary>Returns the schedule with its profile. If there is no plan, <see cref="SchedulePlanValidator"/> reports why.</summary>
    public static async Task<Schedule> SelectAsync(
        IGrainFactory grains, Actor actor, Schedule schedule, TargetEnvironment? environment)
    {
        if (schedule.EnvironmentProfile is not null || schedule.RunbookId.Length == 0) return schedule;
        var request = ScheduleRecordFactory.CreatePlanRequest(actor.Tenant, schedule with { Owner = actor.Person }) with
        {
            Environment = environment,
            KeepsCriticalDefault = false,
        };
        if ((await grains.PlanSessionAsync(request)).Plan?.EnvironmentProfile is { } profile)
            // A schedule without a profile follows its runbook's only environment, in the strictest profile.
            return environment is null && profile != EnvironmentProfile.ProdStandard ? schedule : schedule with { EnvironmentProfile = profile };
        var inferred = environment is null
            ? (await grains.PlanSessionAsync(request with { InferAmong = [.. Enum.GetValues<TargetEnvironment>()] })).Plan
            : null;
        return schedule with
        {
            EnvironmentProfile = environment switch
            {
                TargetEnvironment.Prod => EnvironmentProfile.ProdCritical,
                TargetEnvironment.Staging => EnvironmentProfile.StagingStandard,
                TargetEnvironment.Dev => EnvironmentProfile.DevFlex,
                _ => inferred?.EnvironmentProfile,
            },
        };
    }
}
