using Cavra.Actors.ApiHost.Endpoints.Accounts;
using Cavra.Actors.ApiHost.Endpoints.Approvals;
using Cavra.Actors.ApiHost.Endpoints.Executions;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Idempotency;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Approvals;
using Cavra.Actors.Application.Clock;
using Cavra.Actors.Application.Credentials;
using Cavra.Actors.Application.Notifications;
using Cavra.Actors.Application.Schedules;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Domain.Schedules;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy.Standing;
using Cavra.Actors.Queries;
using Cavra.Actors.Schedules;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Schedules;

/// <summary>
/// The endpoints for schedules (docs/guides/schedules.md). Any role can read schedules, and operators can change them. Service accounts
/// cannot change schedules, because a schedule could start runs that the account is not allowed to start.
/// </summary>
internal sealed class ScheduleEndpoints(
    IGrainFactory grains, IScheduleReader reader, IdempotentRequestExecutor requests, EnvironmentAuthorizer scope,
    WallClock clock, INotificationChannelDirectory channels, TriggerAuthorizer triggers, GrantOfferBuilder offers, ScheduleBlockFinder blocks,
    SecretInputProtector secretInputs)
{
    private const int UpcomingRunCount = 10;
    private const int MaxReasonLength = 1000;

    private readonly ScheduleOutlookBuilder _outlooks = new(grains, channels);

    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/schedules").RequireAuthorization(AccessPolicies.Read);
        group.EnforceIfMatch(async context => (await reader.FindByNameAsync(
            AuthenticatedCaller.FromContext(context).Actor.Tenant, GetScheduleName(context), context.RequestAborted))?.Version);
        group.MapGet("", ListSchedulesAsync, new RouteDoc("List schedules with their next run time and last run, sorted by name")
        {
            ResponseType = typeof(Page<Schedule>),
            QueryParameters = QueryParameterDoc.PagingParameters,
        });
        group.MapGet("/{id}", GetScheduleAsync, new RouteDoc("Get a schedule and its next ten run times") { ResponseType = typeof(Schedule) });
        group.MapGet("/{id}/runs", GetScheduleHistoryAsync, new RouteDoc("List a schedule's recent runs, including scheduled runs that were skipped")
        {
            ResponseType = typeof(ScheduleHistory),
        });
        group.MapPost("/preview", PreviewScheduleAsync, new RouteDoc("Preview the next ten run times of a schedule without saving it")
        {
            ResponseType = typeof(SchedulePreview),
            Body = new("SchedulePreviewRequest", static body => ReadEnvironment(body, ReadPreviewRequest(body))),
            BodyExample = """{"cron":"0 3 * * *","time_zone":"Europe/Berlin","quiet":["sat-sun"]}""",
        }).RequireAuthorization(AccessPolicies.Operator);
        group.MapPut("/{id}", PutScheduleAsync, new RouteDoc("Create or replace a schedule")
        {
            ResponseType = typeof(Schedule),
            Body = new("ScheduleRequest", static body => ReadEnvironment(body, ReadPutRequest("", body).Schedule)),
            BodyExample = ScheduleRequestReader.ExampleBody,
            ErrorCodes = [ApiError.VersionConflict, ApiError.SchedulesFull, ApiError.GrantWouldEnd],
        }).RequireAuthorization(AccessPolicies.HumanOperator);
        group.MapDelete("/{id}", DeleteScheduleAsync,
            new RouteDoc("Delete a schedule and its history. Its active runs continue") { ResponseType = typeof(Schedule) })
            .RequireAuthorization(AccessPolicies.HumanOperator);
        MapActionEndpoints(group);
    }

    private void MapActionEndpoints(RouteGroupBuilder group)
    {
        group.MapPost("/{id}/run", RunScheduleNowAsync,
            new RouteDoc("Start a scheduled run now, even if the schedule is paused or in a blackout period")
            {
                Status = 201,
                ResponseType = typeof(ScheduleRun),
                Body = RequestBodyDoc.Empty,
                BodyExample = "{}",
                ErrorCodes = [ApiError.ScheduleRunning, ApiError.TicketBusy, ApiError.TicketRequired, ApiError.PolicyDenied, ApiError.InputsInvalid,
                    ApiError.QuorumUnsatisfiable],
                SupportsIdempotencyKey = true,
            }).RequireAuthorization(AccessPolicies.Operator);
        group.MapPost("/{id}/pause", PauseScheduleAsync, new RouteDoc("Pause a schedule")
        {
            ResponseType = typeof(Schedule),
            Body = new("ScheduleReason", static body => ReadReason(body)),
            BodyExample = """{"reason":"the storage is being moved"}""",
        }).RequireAuthorization(AccessPolicies.HumanOperator);
        group.MapPost("/{id}/resume", ResumeScheduleAsync, new RouteDoc("Resume a paused schedule. The next run starts at the usual time")
        {
            ResponseType = typeof(Schedule),
            Body = RequestBodyDoc.Empty,
            BodyExample = "{}",
        }).RequireAuthorization(AccessPolicies.HumanOperator);
    }

    private async Task ListSchedulesAsync(HttpContext context)
    {
        var query = new QueryParameterReader(context);
        var (limit, cursor) = (query.Limit, query.Cursor);
        if (!await query.ValidateOrWriteProblemAsync()) return;
        var tenant = AuthenticatedCaller.FromContext(context).Actor.Tenant;
        var visible = new List<Schedule>();
        foreach (var schedule in await reader.ListSchedulesAsync(tenant, context.RequestAborted))
        {
            if (await scope.CanReadAsync(AuthenticatedCaller.FromContext(context).Actor, schedule.EnvironmentProfile, schedule.RunbookId)
                && await triggers.CanViewAsync(AuthenticatedCaller.FromContext(context).Actor, Trigger.FromSchedule(tenant, schedule)))
                visible.Add(schedule);
        }

        await PaginationHelper.WritePageAsync(context, async () =>
        {
            var page = PaginationHelper.CreatePage(visible, s => s.Name, limit, cursor);
            List<Schedule> items = [];
            foreach (var schedule in page.Items)
            {
                var offered = await offers.BuildAsync(tenant, GrantCoverage.SchedulePrefix + schedule.Name, context.RequestAborted);
                var blocked = await blocks.FindAsync(tenant, schedule, context.RequestAborted);
                var shown = await SealInputsAsync(tenant, schedule);
                items.Add(WithNextRunTimes(tenant, shown, 1) with { GrantOffer = offered.FirstOrDefault(), Blocked = blocked });
            }

            return page with { Items = [.. items] };
        });
    }

    private async Task GetScheduleAsync(HttpContext context)
    {
        var tenant = AuthenticatedCaller.FromContext(context).Actor.Tenant;
        if (await reader.FindByNameAsync(tenant, GetScheduleName(context), context.RequestAborted) is not { } schedule)
            await NamedResourceHelper.WriteNotFoundAsync(context, "schedule");
        else if (!await RejectIfOutOfScopeAsync(context, schedule))
            await ApiResponseWriter.WriteJsonAsync(context, StatusCodes.Status200OK, await WithDetailsAsync(context, schedule));
    }

    private async Task GetScheduleHistoryAsync(HttpContext context)
    {
        var tenant = AuthenticatedCaller.FromContext(context).Actor.Tenant;
        if (await reader.FindByNameAsync(tenant, GetScheduleName(context), context.RequestAborted) is { } schedule
            && await RejectIfOutOfScopeAsync(context, schedule))
            return;
        if (await reader.GetHistoryAsync(tenant, GetScheduleName(context), context.RequestAborted) is { } runs)
            await ApiResponseWriter.WriteJsonAsync(context, StatusCodes.Status200OK, new ScheduleHistory(runs));
        else await NamedResourceHelper.WriteNotFoundAsync(context, "schedule");
    }

    private async Task PreviewScheduleAsync(HttpContext context)
    {
        var actor = AuthenticatedCaller.FromContext(context).Actor;
        using var body = await RequestBodyReader.ReadJsonObjectAsync(context);
        if (body is null) return;
        var now = clock.Time.GetUtcNow();
        var schedule = ReadPreviewRequest(body);
        schedule = await ScheduleProfileSelector.SelectAsync(grains, actor, schedule, ReadEnvironment(body, schedule));
        if (schedule.RunbookId.Length > 0 && await RejectIfOutOfScopeAsync(context, schedule)) return;
        if (await RejectIfOtherTeamsAsync(context, schedule)) return;
        // Reuse the saved anchor if the interval is unchanged, so that the run times stay the same.
        var stored = await reader.FindByNameAsync(actor.Tenant, schedule.Name, context.RequestAborted);
        schedule = ScheduleRules.ApplyCronDaysDefault(schedule, stored) with
        {
            Anchor = stored?.Every == schedule.Every
                ? stored?.Anchor ?? now
                : now
        };
        var times = ScheduleRules.ValidateSchedule(actor.Tenant, schedule, now, body.Fail);
        var problems = await SchedulePlanValidator.ValidatePlanAsync(grains, actor, schedule, body);
        if (!await body.ValidateOrWriteProblemAsync(context)) return;
        var next = times!.GetUpcomingStarts(now, UpcomingRunCount);
        var preview = new SchedulePreview { Next = next, Quiet = times.CountQuietOccurrences(now, next[^1].At), Problems = problems };
        if (schedule.RunbookId.Length > 0)
            preview = preview with { Outlook = await _outlooks.BuildAsync(actor.Tenant, schedule with { Owner = actor.Person }) };

        await ApiResponseWriter.WriteJsonAsync(context, StatusCodes.Status200OK, preview);
    }

    private async Task<bool> RejectIfOutOfScopeAsync(HttpContext context, Schedule schedule)
    {
        if (await scope.CanReadAsync(AuthenticatedCaller.FromContext(context).Actor, schedule.EnvironmentProfile, schedule.RunbookId)) return false;
        await scope.WriteOutOfScopeProblemAsync(context, $"Schedule {schedule.Name}");
        return true;
    }

    private async Task<bool> RejectIfOtherTeamsAsync(HttpContext context, Schedule requested)
    {
        if (requested.RunbookId.Length == 0) return false;
        var actor = AuthenticatedCaller.FromContext(context).Actor;
        var refusal = await triggers.CheckControlAsync(actor, Trigger.FromSchedule(actor.Tenant, requested with { Owner = actor.Person }));
        if (refusal is not null) await ProblemResponseWriter.WriteAsync(context, refusal);
        return refusal is not null;
    }

    private static Schedule ReadPreviewRequest(JsonBody body) =>
        ScheduleRequestReader.Read(body.ReadName("name", "The schedule name, which is used to calculate the jitter (delay) before each run", Schedule.MaxNameLength)
            ?? "preview", body, isPreview: true);

    private static (Schedule Schedule, long? Version) ReadPutRequest(string name, JsonBody body) =>
        (ScheduleRequestReader.Read(name, body), body.ReadExpectedVersion());

    private static TargetEnvironment? ReadEnvironment(JsonBody body, Schedule schedule) =>
        PlanRequestReader.ReadEnvironment(body, schedule.EnvironmentProfile);

    private static string? ReadReason(JsonBody body) => body.ReadMaskedString("reason", "The reason", MaxReasonLength, required: true);

    private async Task PutScheduleAsync(HttpContext context)
    {
        var actor = AuthenticatedCaller.GetActorWithIpAddress(context);
        using var body = await RequestBodyReader.ReadJsonObjectAsync(context);
        if (body is null) return;
        var (schedule, version) = ReadPutRequest(GetScheduleName(context), body);
        schedule = await ScheduleProfileSelector.SelectAsync(grains, actor, schedule, ReadEnvironment(body, schedule));
        if (await RejectIfOtherTeamsAsync(context, schedule)) return;
        var stored = await reader.FindByNameAsync(actor.Tenant, schedule.Name, context.RequestAborted);
        schedule = ScheduleRules.ApplyCronDaysDefault(schedule, stored);
        ScheduleRules.ValidateSchedule(actor.Tenant, schedule with { Anchor = clock.Time.GetUtcNow() }, clock.Time.GetUtcNow(), body.Fail);
        await SchedulePlanValidator.ValidatePlanAsync(grains, actor, schedule, body);
        version ??= IfMatchPrecondition.GetExpectedVersion(context);
        if (!await body.ValidateOrWriteProblemAsync(context)) return;
        schedule = await SealInputsAsync(actor.Tenant, schedule);
        var edited = GrantHolder.FromSchedule(actor.Tenant, schedule with { Owner = actor.Person, Anchor = stored?.Anchor });
        if (await GrantEditGuard.CheckAsync(context, edited) is { } warning)
            await ProblemResponseWriter.WriteAsync(context, warning);
        else
            await WriteScheduleResponseAsync(
                context, await GetScheduleGrain(context).SaveScheduleAsync(actor, schedule, version, RequestTrace.GetOrCreate(context).TraceId));
    }

    private async Task DeleteScheduleAsync(HttpContext context)
    {
        var author = NamedResourceHelper.GetAuthor(context);
        await WriteScheduleResponseAsync(
            context, await GetScheduleGrain(context).DeleteScheduleAsync(author.Actor, author.TraceId, author.ExpectedVersion));
    }

    private async Task RunScheduleNowAsync(HttpContext context)
    {
        var actor = AuthenticatedCaller.GetActorWithIpAddress(context);
        using var body = await RequestBodyReader.ReadJsonObjectAsync(context, optional: true);
        if (body is null) return;
        var key = IdempotencyKeyReader.ReadFromRequest(context, body);
        if (!await body.ValidateOrWriteProblemAsync(context)) return;
        var mark = key is null ? null : new IdempotencyMark(key, body.ComputeDigest(), $"POST {context.Request.Path}");
        await requests.ExecuteOrReplayAsync(context, actor.Tenant, mark, checkStoreFirst: true, async _ =>
        {
            var reply = await GetScheduleGrain(context)
                .RunNowAsync(actor, IdempotentIdGenerator.GenerateId("", actor.Tenant, mark), RequestTrace.GetOrCreate(context).TraceId);
            if (reply.Refusal is { } refusal)
            {
                await ProblemResponseWriter.WriteAsync(context, refusal);
                return true;
            }

            context.Response.Headers.Location = $"/api/v1/executions/{reply.Run!.SessionId}";
            await requests.StoreAndWriteResponseAsync(
                context, actor.Tenant, mark, StatusCodes.Status201Created, ApiResponseWriter.SerializeToUtf8Bytes(reply.Run));
            return true;
        });
    }

    private async Task PauseScheduleAsync(HttpContext context)
    {
        using var body = await RequestBodyReader.ReadJsonObjectAsync(context);
        if (body is null) return;
        var reason = ReadReason(body);
        if (!await body.ValidateOrWriteProblemAsync(context)) return;
        var author = NamedResourceHelper.GetAuthor(context);
        await WriteScheduleResponseAsync(
            context, await GetScheduleGrain(context).PauseAsync(author.Actor, reason!, author.TraceId, author.ExpectedVersion));
    }

    private async Task ResumeScheduleAsync(HttpContext context)
    {
        using var body = await RequestBodyReader.ReadJsonObjectAsync(context, optional: true);
        if (body is null || !await body.ValidateOrWriteProblemAsync(context)) return;
        var author = NamedResourceHelper.GetAuthor(context);
        await WriteScheduleResponseAsync(context, await GetScheduleGrain(context).ResumeAsync(author.Actor, author.TraceId, author.ExpectedVersion));
    }

    private async Task WriteScheduleResponseAsync(HttpContext context, ScheduleReply reply) => await (reply.Refusal is { } refusal
        ? ProblemResponseWriter.WriteAsync(context, refusal)
        : ApiResponseWriter.WriteJsonAsync(
            context, reply.IsNew ? StatusCodes.Status201Created : StatusCodes.Status200OK, await WithDetailsAsync(context, reply.Schedule!)));

    private async Task<Schedule> WithDetailsAsync(HttpContext context, Schedule schedule)
    {
        var tenant = AuthenticatedCaller.FromContext(context).Actor.Tenant;
        var outlook = HttpMethods.IsDelete(context.Request.Method) ? null : await _outlooks.BuildAsync(tenant, schedule);
        var offered = await offers.BuildAsync(tenant, GrantCoverage.SchedulePrefix + schedule.Name, context.RequestAborted);
        if (offered is [var offer] && outlook is not null)
            outlook = outlook with { GrantOffer = offer };
        var blocked = outlook is null ? null : await blocks.FindAsync(tenant, schedule, context.RequestAborted);
        schedule = await SealInputsAsync(tenant, schedule);
        return WithNextRunTimes(tenant, schedule, UpcomingRunCount) with { Outlook = outlook, Blocked = blocked };
    }

    /// <summary>Also applied to each response, because a runbook can make an input secret after the schedule was saved.</summary>
    private async Task<Schedule> SealInputsAsync(TenantId tenant, Schedule schedule) =>
        schedule with { Inputs = new(await secretInputs.SealInputsAsync(ScheduleRecordFactory.CreatePlanRequest(tenant, schedule))) };

    private Schedule WithNextRunTimes(TenantId tenant, Schedule schedule, int count) => schedule with
    {
        Next = schedule.Paused is null
            ? ScheduleCalculator.ForSchedule(tenant, schedule)?.GetUpcomingStarts(clock.Time.GetUtcNow(), count) ?? []
            : [],
    };

    // An invalid schedule name maps to a placeholder grain with no stored state, because the grain key must still be parseable.
    private ISchedule GetScheduleGrain(HttpContext context) =>
        grains.GetGrain<ISchedule>(ScheduleGrainKey.Create(AuthenticatedCaller.FromContext(context).Actor.Tenant, GetScheduleName(context)));

    private static string GetScheduleName(HttpContext context) =>
        context.Request.RouteValues["id"] is string name && ScheduleRules.IsValidName(name) ? name : "-";
}
