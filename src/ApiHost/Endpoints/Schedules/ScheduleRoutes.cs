using Cavra.Actors.ApiHost.Endpoints.Accounts;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Idempotency;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Clock;
using Cavra.Actors.Domain.Schedules;
using Cavra.Actors.Identity;
using Cavra.Actors.Operations;
using Cavra.Actors.Queries;
using Cavra.Actors.Schedules;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Schedules;

/// <summary>
/// The endpoints for schedules (docs/guides/schedules.md). Any role can read schedules, and operators can change them. Service accounts
/// cannot change schedules, because a schedule could start runs that the account is not allowed to start.
/// </summary>
internal sealed class ScheduleRoutes(
    IGrainFactory grains, IScheduleReader reader, IdempotentRequests requests, IClusterFormat format, EnvironmentScope scope, WallClock clock)
{
    private const int ShownDates = 10;
    private const int MaxReason = 1000;

    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/schedules").RequireAuthorization(AccessPolicies.Read);
        group.GuardVersions(async context => (await reader.Find(Caller.Of(context).Actor.Tenant, NameOf(context), context.RequestAborted))?.Version);
        group.Get("", List, new RouteDoc("List schedules with their next run time and last run, sorted by name")
        {
            Answer = typeof(Page<Schedule>),
            Query = Field.Page,
        });
        group.Get("/{id}", Show, new RouteDoc("Get a schedule and its next ten run times") { Answer = typeof(Schedule) });
        group.Get("/{id}/runs", Runs, new RouteDoc("List a schedule's recent runs, including scheduled runs that were skipped")
        {
            Answer = typeof(ScheduleHistory),
        });
        group.Post("/preview", Preview, new RouteDoc("Preview the next ten run times of a schedule without saving it")
        {
            Answer = typeof(SchedulePreview),
            Body = new("SchedulePreviewRequest", static body => Previewed(body)),
            BodyExample = """{"cron":"0 3 * * *","time_zone":"Europe/Berlin","quiet":["sat-sun"]}""",
        }).RequireAuthorization(AccessPolicies.Operator);
        group.Put("/{id}", Put, new RouteDoc("Create or replace a schedule")
        {
            Answer = typeof(Schedule),
            Body = new("ScheduleRequest", static body => Stored("", body)),
            BodyExample = ScheduleBody.Example,
            Codes = [ApiError.VersionConflict, ApiError.SchedulesFull],
        }).RequireAuthorization(AccessPolicies.Acceptance);
        group.Delete("/{id}", Remove, new RouteDoc("Delete a schedule and its history. Its active runs continue") { Answer = typeof(Schedule) })
            .RequireAuthorization(AccessPolicies.Acceptance);
        MapCommands(group);
    }

    private void MapCommands(RouteGroupBuilder group)
    {
        group.Post("/{id}/run", Run, new RouteDoc("Start a scheduled run now, even if the schedule is paused or in a blackout period")
        {
            Status = 201,
            Answer = typeof(ScheduleRun),
            Body = BodyDoc.Empty,
            BodyExample = "{}",
            Codes = [ApiError.ScheduleRunning, ApiError.TicketBusy, ApiError.PolicyDenied, ApiError.InputsInvalid, ApiError.QuorumUnsatisfiable],
            Idempotent = true,
        }).RequireAuthorization(AccessPolicies.Operator);
        group.Post("/{id}/pause", Pause, new RouteDoc("Pause a schedule")
        {
            Answer = typeof(Schedule),
            Body = new("ScheduleReason", static body => ReasonIn(body)),
            BodyExample = """{"reason":"the storage is being moved"}""",
        }).RequireAuthorization(AccessPolicies.Acceptance);
        group.Post("/{id}/resume", Resume, new RouteDoc("Resume a paused schedule, starting at its next scheduled time")
        {
            Answer = typeof(Schedule),
            Body = BodyDoc.Empty,
            BodyExample = "{}",
        }).RequireAuthorization(AccessPolicies.Acceptance);
    }

    private async Task List(HttpContext context)
    {
        var query = new Query(context);
        var (limit, cursor) = (query.Limit, query.Cursor);
        if (!await query.IsGood()) return;
        var tenant = Caller.Of(context).Actor.Tenant;
        var all = new List<Schedule>();
        foreach (var schedule in await reader.List(tenant, context.RequestAborted))
        {
            if (await scope.CanReadAsync(Caller.Of(context).Actor, schedule.EnvironmentProfile, schedule.RunbookId)) all.Add(schedule);
        }

        await Paging.Answer(context, () =>
        {
            var page = Paging.Cut(all, s => s.Name, limit, cursor);
            return Task.FromResult(page with { Items = [.. page.Items.Select(s => WithDates(tenant, s, 1))] });
        });
    }

    private async Task Show(HttpContext context)
    {
        var tenant = Caller.Of(context).Actor.Tenant;
        if (await reader.Find(tenant, NameOf(context), context.RequestAborted) is not { } schedule) await Named.Missing(context, "schedule");
        else if (!await RefuseOutOfScopeAsync(context, schedule))
            await Answer.Json(context, StatusCodes.Status200OK, WithDates(tenant, schedule, ShownDates));
    }

    private async Task Runs(HttpContext context)
    {
        var tenant = Caller.Of(context).Actor.Tenant;
        if (await reader.Find(tenant, NameOf(context), context.RequestAborted) is { } schedule && await RefuseOutOfScopeAsync(context, schedule))
            return;
        if (await reader.Runs(tenant, NameOf(context), context.RequestAborted) is { } runs)
            await Answer.Json(context, StatusCodes.Status200OK, new ScheduleHistory(runs));
        else await Named.Missing(context, "schedule");
    }

    private async Task Preview(HttpContext context)
    {
        var actor = Caller.Of(context).Actor;
        using var body = await RequestBody.Object(context);
        if (body is null) return;
        var now = clock.Time.GetUtcNow();
        var schedule = Previewed(body);
        if (schedule.RunbookId.Length > 0 && await RefuseOutOfScopeAsync(context, schedule)) return;
        // Reuse the saved anchor if the interval is unchanged, so that the run times stay the same.
        var stored = await reader.Find(actor.Tenant, schedule.Name, context.RequestAborted);
        schedule = ScheduleRules.WithCronDays(schedule, stored) with { Anchor = stored?.Every == schedule.Every ? stored?.Anchor ?? now : now };
        var times = ScheduleRules.Check(actor.Tenant, schedule, now, body.Fail);
        var problems = await ScheduleStartCheck.Run(grains, actor, schedule, body);
        if (!await body.IsGood(context)) return;
        var next = times!.Upcoming(now, ShownDates);
        var preview = new SchedulePreview { Next = next, Quiet = times.CountQuiet(now, next[^1].At), Problems = problems };
        await Answer.Json(context, StatusCodes.Status200OK, preview);
    }

    private async Task<bool> RefuseOutOfScopeAsync(HttpContext context, Schedule schedule)
    {
        if (await scope.CanReadAsync(Caller.Of(context).Actor, schedule.EnvironmentProfile, schedule.RunbookId)) return false;
        await scope.WriteRefusalAsync(context, $"Schedule {schedule.Name}");
        return true;
    }

    private static Schedule Previewed(JsonBody body) =>
        ScheduleBody.Read(body.Name("name", "The schedule name, which is used to calculate the jitter", Schedule.MaxName) ?? "preview", body, datesOnly: true);

    private static (Schedule Schedule, long? Version) Stored(string name, JsonBody body) => (ScheduleBody.Read(name, body), body.Version());

    private static string? ReasonIn(JsonBody body) => body.MaskedText("reason", "The reason", MaxReason, required: true);

    private async Task Put(HttpContext context)
    {
        var actor = Caller.ActorOf(context);
        using var body = await RequestBody.Object(context);
        if (body is null) return;
        var (schedule, version) = Stored(NameOf(context), body);
        schedule = ScheduleRules.WithCronDays(schedule, await reader.Find(actor.Tenant, schedule.Name, context.RequestAborted));
        ScheduleRules.Check(actor.Tenant, schedule with { Anchor = clock.Time.GetUtcNow() }, clock.Time.GetUtcNow(), body.Fail);
        await ScheduleStartCheck.Run(grains, actor, schedule, body);
        if (schedule.OnlyReads && format.Level < FormatLevel.Fourth)
            body.Fail("only_reads", "cannot be used until all servers are upgraded, because older servers would run every step");
        version ??= IfMatch.Version(context);
        if (await body.IsGood(context)) await Write(context, await GrainOf(context).Put(actor, schedule, version, RequestTrace.Of(context).TraceId));
    }

    private async Task Remove(HttpContext context)
    {
        var by = Named.AuthorOf(context);
        await Write(context, await GrainOf(context).Remove(by.Actor, by.TraceId, by.Seen));
    }

    private async Task Run(HttpContext context)
    {
        var actor = Caller.ActorOf(context);
        using var body = await RequestBody.Object(context, optional: true);
        if (body is null) return;
        var key = IdempotencyKey.Read(context, body);
        if (!await body.IsGood(context)) return;
        var mark = key is null ? null : new IdempotencyMark(key, body.Digest(), $"POST {context.Request.Path}");
        await requests.Run(context, actor.Tenant, mark, lookFirst: true, async _ =>
        {
            var reply = await GrainOf(context).Run(actor, DerivedId.For("", actor.Tenant, mark), RequestTrace.Of(context).TraceId);
            if (reply.Refusal is { } refusal)
            {
                await ProblemAnswer.Write(context, refusal);
                return true;
            }

            context.Response.Headers.Location = $"/api/v1/executions/{reply.Run!.SessionId}";
            await requests.Answer(context, actor.Tenant, mark, StatusCodes.Status201Created, Answer.ToBytes(reply.Run));
            return true;
        });
    }

    private async Task Pause(HttpContext context)
    {
        using var body = await RequestBody.Object(context);
        if (body is null) return;
        var reason = ReasonIn(body);
        if (!await body.IsGood(context)) return;
        var by = Named.AuthorOf(context);
        await Write(context, await GrainOf(context).Pause(by.Actor, reason!, by.TraceId, by.Seen));
    }

    private async Task Resume(HttpContext context)
    {
        using var body = await RequestBody.Object(context, optional: true);
        if (body is null || !await body.IsGood(context)) return;
        var by = Named.AuthorOf(context);
        await Write(context, await GrainOf(context).Resume(by.Actor, by.TraceId, by.Seen));
    }

    private Task Write(HttpContext context, ScheduleReply reply) => reply.Refusal is { } refusal
        ? ProblemAnswer.Write(context, refusal)
        : Answer.Json(
            context, reply.IsNew ? StatusCodes.Status201Created : StatusCodes.Status200OK,
            WithDates(Caller.Of(context).Actor.Tenant, reply.Schedule!, ShownDates));

    private Schedule WithDates(TenantId tenant, Schedule schedule, int count) => schedule with
    {
        Next = schedule.Paused is null ? ScheduleTimes.Of(tenant, schedule)?.Upcoming(clock.Time.GetUtcNow(), count) ?? [] : [],
    };

    // An invalid schedule name maps to a placeholder grain with no stored state, because the grain key must still be parseable.
    private ISchedule GrainOf(HttpContext context) => grains.GetGrain<ISchedule>(ScheduleKey.Of(Caller.Of(context).Actor.Tenant, NameOf(context)));

    private static string NameOf(HttpContext context) =>
        context.Request.RouteValues["id"] is string name && ScheduleRules.IsName(name) ? name : "-";
}
