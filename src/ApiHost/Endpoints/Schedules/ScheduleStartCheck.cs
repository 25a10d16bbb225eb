using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Domain.Schedules;
using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Schedules;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Schedules;

/// <summary>Plans what a schedule would start, as it would itself.</summary>
internal static class ScheduleStartCheck
{
    /// <summary>
    /// Notes in the body why there is no plan. Answers what else stands against a start now: that may be another at the schedule's dates, and
    /// is no reason not to store it.
    /// </summary>
    public static async Task<ImmutableArray<ScheduleProblem>> Run(IGrainFactory grains, Actor actor, Schedule schedule, JsonBody body)
    {
        if (schedule.RunbookId.Length == 0) return [];
        var request = ScheduleLines.Request(actor.Tenant, schedule with { Owner = actor.Person });
        var reply = await grains.GetGrain<IRunbookCatalog>(actor.Tenant.Value).Plan(request);
        if (reply.Plan is null) Note(reply.Problems[0], body);
        else if (schedule.OnlyReads && reply.Plan.Steps.All(s => s.Omitted is not null))
            body.Fail("only_reads", "leaves nothing to run: the runbook has no steps that are verified as read-only");
        return [.. reply.Problems.Select(p => new ScheduleProblem(p.Code, p.Detail))];
    }

    private static void Note(Refusal refusal, JsonBody body)
    {
        if (refusal.Errors.IsEmpty) body.Fail(FieldOf(refusal.Code), refusal.Detail);
        foreach (var (field, messages) in refusal.Errors)
        {
            foreach (var message in messages) body.Fail(field, message);
        }
    }

    private static string FieldOf(string code) => code switch
    {
        _ when ApiError.IsAnyOf(code, ApiError.EnvironmentNotAllowed, ApiError.EnvironmentProfileNotDerivable) => "environment_profile",
        _ when code == ApiError.ValidationModeNotAllowed => "validation_mode",
        _ when code == ApiError.InputsInvalid => "inputs",
        _ => "runbook_id",
    };
}
