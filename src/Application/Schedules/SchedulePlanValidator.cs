using Cavra.Actors.Application.Validation;
using Cavra.Actors.Domain.Schedules;
using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Schedules;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Schedules;

/// <summary>Validates a schedule by compiling the same plan that a scheduled run would use.</summary>
internal static class SchedulePlanValidator
{
    /// <summary>Adds validation errors to <paramref name="errors"/> if the plan cannot be compiled.</summary>
    /// <returns>
    /// The problems that would prevent a run from starting now. If the plan compiles, these do not prevent saving the schedule, because
    /// conditions may differ at the scheduled times.
    /// </returns>
    public static async Task<ImmutableArray<ScheduleProblem>> ValidatePlanAsync(
        IGrainFactory grains, Actor actor, Schedule schedule, FieldErrors errors)
    {
        if (schedule.RunbookId.Length == 0) return [];
        var request = ScheduleRecordFactory.CreatePlanRequest(actor.Tenant, schedule with { Owner = actor.Person });
        var reply = await grains.GetGrain<IRunbookCatalog>(actor.Tenant.Value).PlanSessionAsync(request);
        if (reply.Plan is null) AddValidationErrors(reply.Problems[0], errors);
        else if (schedule.OnlyReads && reply.Plan.Steps.All(s => s.Omitted is not null))
            errors.Fail("only_reads", "cannot be used because the runbook has no steps that are verified as read-only");
        return [.. reply.Problems.Select(p => new ScheduleProblem(p.Code, p.Detail))];
    }

    private static void AddValidationErrors(Refusal refusal, FieldErrors errors)
    {
        errors.Cause ??= refusal.Cause;
        if (refusal.Errors.IsEmpty) errors.Fail(GetFieldForErrorCode(refusal.Code), refusal.Detail);
        foreach (var (field, messages) in refusal.Errors)
        {
            foreach (var message in messages) errors.Fail(field, message);
        }
    }

    private static string GetFieldForErrorCode(string code) => code switch
    {
        _ when ApiError.IsAnyOf(code, ApiError.EnvironmentNotAllowed, ApiError.EnvironmentProfileNotDerivable) => "environment_profile",
        _ when code == ApiError.ValidationModeNotAllowed => "validation_mode",
        _ when code == ApiError.InputsInvalid => "inputs",
        _ => "runbook_id",
    };
}
