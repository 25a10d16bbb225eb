using Cavra.Actors.ApiHost.Endpoints.Accounts;
using Cavra.Actors.ApiHost.Endpoints.Approvals;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Idempotency;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Approvals;
using Cavra.Actors.Application.Schedules;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Domain.Schedules;
using Cavra.Actors.Queries;
using Cavra.Actors.Schedules;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Schedules;

/// <summary>
/// The endpoints for schedules (docs/guides/schedules.md). Any role can read schedules, and operators can change them. Service accounts
/// cannot change schedules, because a schedule could start runs that the account is not allowed to start.
/// </summary>
internal sealed class ScheduleEndpoints(
    IGrainFactory grains, IScheduleReader reader, ScheduleService service, IdempotentRequestExecutor requests, EnvironmentAuthorizer scope,
    TriggerAuthorizer triggers)
{
    private static readonly Refusal NotFound = NamedResourceHelper.CreateNotFound("schedule");

    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/schedules").RequireAuthorization(AccessPolicies.Read);
        group.EnforceIfMatch(async context =>
            (await FindAsync(NamedResourceHelper.GetResourceName(context), ApiCaller.From(context), context.RequestAborted))?.Version);
        group.MapGet("", ListAsync).WithSummary("List schedules with their next run time and last run, sorted by name");
        group.MapGet("/{id}", GetAsync).WithSummary("Get a schedule and its next ten run times");
        group.MapGet("/{id}/runs", GetHistoryAsync).WithSummary("List a schedule's recent runs, including scheduled runs that were skipped");

        var operators = group.MapGroup("").RequireAuthorization(AccessPolicies.Operator);
        operators.MapPost("/preview", PreviewAsync)
            .WithSummary("Preview the next ten run times of a schedule without saving it")
            .WithRequestExample("""{"cron":"0 3 * * *","time_zone":"Europe/Berlin","quiet":["sat-sun"]}""");
        operators.MapPost("/{id}/run", RunNowAsync)
            .WithSummary("Start a scheduled run now, even if the schedule is paused or in a blackout period")
            .AcceptsEmptyBody().WithIdempotencyKey().WithStatus(StatusCodes.Status201Created)
            .ProducesErrors(ApiError.ScheduleRunning, ApiError.TicketBusy, ApiError.TicketRequired, ApiError.PolicyDenied, ApiError.InputsInvalid)
            .ProducesErrors(ApiError.QuorumUnsatisfiable);

        var people = group.MapGroup("").RequireAuthorization(AccessPolicies.HumanOperator);
        people.MapPut("/{id}", PutAsync)
            .WithSummary("Create or replace a schedule")
            .WithRequestExample(
                """{"runbook_id":"rb-disk-pressure","environment_profile":"dev-flex","cron":"0 3 * * *","time_zone":"Europe/Berlin","quiet":["sat-sun"]}""")
            .ProducesErrors(ApiError.SchedulesFull, ApiError.GrantWouldEnd);
        people.MapDelete("/{id}", DeleteAsync).WithSummary("Delete a schedule and its history. Its active runs continue");
        people.MapPost("/{id}/pause", PauseAsync).WithSummary("Pause a schedule").WithRequestExample("""{"reason":"the storage is being moved"}""");
        people.MapPost("/{id}/resume", ResumeAsync).WithSummary("Resume a paused schedule. The next run starts at the usual time").AcceptsEmptyBody();
    }

    private async Task<ApiResult<Page<Schedule>>> ListAsync(Query<PageQuery> query, ApiCaller caller, CancellationToken token)
    {
        List<Schedule> visible = [];
        foreach (var schedule in await reader.ListSchedulesAsync(caller.Tenant, token))
        {
            if (await CheckScopeAsync(caller, schedule) is not null) continue;
            if (await triggers.CanViewAsync(caller.Actor, Trigger.FromSchedule(caller.Tenant, schedule))) visible.Add(schedule);
        }

        var result = PaginationHelper.ToPage(visible, schedule => schedule.Name, query.Value);
        if (result.Body is not { } page) return result;
        List<Schedule> items = [];
        foreach (var schedule in page.Items) items.Add(await service.SummarizeAsync(caller.Tenant, schedule, token));
        return page with { Items = [.. items] };
    }

    private async Task<ApiResult<Schedule>> GetAsync(string id, ApiCaller caller, CancellationToken token)
    {
        if (await FindAsync(id, caller, token) is not { } schedule) return NotFound;
        if (await CheckScopeAsync(caller, schedule) is { } refusal) return refusal;
        return await service.DescribeAsync(caller.Tenant, schedule, token);
    }

    private async Task<ApiResult<ScheduleHistory>> GetHistoryAsync(string id, ApiCaller caller, CancellationToken token)
    {
        if (await FindAsync(id, caller, token) is not { } schedule) return NotFound;
        if (await CheckScopeAsync(caller, schedule) is { } refusal) return refusal;
        return await reader.GetHistoryAsync(caller.Tenant, id, token) is { } runs ? new ScheduleHistory(runs) : NotFound;
    }

    private async Task<ApiResult<SchedulePreview>> PreviewAsync(
        SchedulePreviewRequest request, RequestErrors errors, ApiCaller caller, CancellationToken token)
    {
        var schedule = request.ToSchedule(request.Name, request.RunbookId, errors);
        schedule = await ScheduleProfileSelector.SelectAsync(grains, caller.Actor, schedule, request.Environment);
        if (schedule.RunbookId.Length > 0 && await CheckScopeAsync(caller, schedule) is { } refusal) return refusal;
        return ApiResults.From(await service.PreviewAsync(caller.Actor, schedule, errors, token));
    }

    private async Task<ApiResult<Schedule>> PutAsync(string id, ScheduleRequest request, RequestErrors errors, ApiCaller caller, HttpContext context)
    {
        var requested = request.ToSchedule(ToGrainName(id), request.RunbookId, errors);
        requested = await ScheduleProfileSelector.SelectAsync(grains, caller.Actor, requested, request.Environment);
        var stored = await FindAsync(id, caller, context.RequestAborted);
        var prepared = await service.PrepareAsync(caller.Actor, requested, stored, errors);
        if (prepared.Item is not { } schedule) return prepared.Refusal!;
        var edited = GrantHolder.FromSchedule(caller.Tenant, schedule with { Owner = caller.Actor.Person, Anchor = stored?.Anchor });
        if (await GrantEditGuard.CheckAsync(context, edited) is { } warning) return warning;
        var reply = await GetGrain(id, caller).SaveScheduleAsync(caller.Actor, schedule, request.Version ?? caller.ExpectedVersion, caller.TraceId);
        return await DescribeAsync(reply, caller, context.RequestAborted);
    }

    private async Task<ApiResult<Schedule>> DeleteAsync(string id, ApiCaller caller)
    {
        var reply = await GetGrain(id, caller).DeleteScheduleAsync(caller.Actor, caller.TraceId, caller.ExpectedVersion);
        return reply.Refusal is { } refusal ? refusal : await service.AddRunTimesAsync(caller.Tenant, reply.Schedule!);
    }

    private Task<ApiResult<ScheduleRun>> RunNowAsync(string id, ApiCaller caller, HttpContext context) =>
        requests.ExecuteAsync<ScheduleRun>(context, async () =>
        {
            var requestId = IdempotentIdGenerator.GenerateId("", caller.Tenant, caller.Idempotency);
            var reply = await GetGrain(id, caller).RunNowAsync(caller.Actor, requestId, caller.TraceId);
            if (reply.Refusal is { } refusal) return refusal;
            context.Response.Headers.Location = $"/api/v1/executions/{reply.Run!.SessionId}";
            return reply.Run;
        });

    private async Task<ApiResult<Schedule>> PauseAsync(string id, ScheduleReason request, ApiCaller caller, CancellationToken token)
    {
        var reply = await GetGrain(id, caller).PauseAsync(caller.Actor, request.Reason, caller.TraceId, caller.ExpectedVersion);
        return await DescribeAsync(reply, caller, token);
    }

    private async Task<ApiResult<Schedule>> ResumeAsync(string id, ApiCaller caller, CancellationToken token)
    {
        var reply = await GetGrain(id, caller).ResumeAsync(caller.Actor, caller.TraceId, caller.ExpectedVersion);
        return await DescribeAsync(reply, caller, token);
    }

    private async Task<ApiResult<Schedule>> DescribeAsync(ScheduleReply reply, ApiCaller caller, CancellationToken token)
    {
        if (reply.Refusal is { } refusal) return refusal;
        var schedule = await service.DescribeAsync(caller.Tenant, reply.Schedule!, token);
        return reply.IsNew ? ApiResults.Created(schedule) : schedule;
    }

    private async Task<Refusal?> CheckScopeAsync(ApiCaller caller, Schedule schedule) =>
        await scope.CanReadAsync(caller.Actor, schedule.EnvironmentProfile, schedule.RunbookId)
            ? null
            : scope.CreateOutOfScopeRefusal(caller.Actor, $"Schedule {schedule.Name}");

    private async Task<Schedule?> FindAsync(string id, ApiCaller caller, CancellationToken token) =>
        await reader.FindByNameAsync(caller.Tenant, ToGrainName(id), token);

    private ISchedule GetGrain(string id, ApiCaller caller) => grains.GetGrain<ISchedule>(ScheduleGrainKey.Create(caller.Tenant, ToGrainName(id)));

    // An invalid schedule name maps to a placeholder grain with no stored state, because the grain key must still be parseable.
    private static string ToGrainName(string id) => ScheduleRules.IsValidName(id) ? id : "-";
}
