using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Retention;
using Cavra.Actors.Queries;
using Cavra.Actors.Retention;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Retention;

/// <summary>
/// The endpoints for retention status, sweep previews and legal holds (docs/guides/retention.md). Admins and auditors can read them. Only
/// admins can place or release a hold.
/// </summary>
internal sealed class RetentionRoutes(IRetentionStore store, RetentionService service)
{
    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/retention").RequireAuthorization(AccessPolicies.Oversight);
        group.Get("", Status, new RouteDoc("Get the retention settings and cleanup progress") { Answer = typeof(RetentionStatusView) });
        group.Get("/plan", Plan, new RouteDoc("Preview what the next retention sweep would delete") { Answer = typeof(Page<RetentionPlanView>) });
        group.Get("/holds", Holds, new RouteDoc("List legal holds") { Answer = typeof(Page<RetentionHold>), Query = Field.Page });
        group.Post("/holds", Hold, new RouteDoc("Place a legal hold on a run or on all runs for a ticket")
        {
            Status = 201,
            Answer = typeof(RetentionHold),
            Body = new("HoldRequest", static body => Held(body)),
            BodyExample = """{"ticket":"INC-4711","reason":"litigation hold 2026-14"}""",
            Codes = [ApiError.AlreadyHeld],
        }).RequireAuthorization(AccessPolicies.Admin);
        group.Delete("/holds/{id}", Lift, new RouteDoc("Release a legal hold. The ID has the form run:7 or ticket:INC-4711") { Answer = typeof(RetentionHold) })
            .RequireAuthorization(AccessPolicies.Admin);
    }

    private async Task Status(HttpContext context)
    {
        if (!await new Query(context).IsGood()) return;
        await Answer.Json(context, StatusCodes.Status200OK, await service.GetStatusAsync(Caller.Of(context).Actor.Tenant, context.RequestAborted));
    }

    private async Task Plan(HttpContext context)
    {
        if (!await new Query(context).IsGood()) return;
        var plans = await service.PlanSweepAsync(Caller.Of(context).Actor.Tenant, context.RequestAborted);
        await Answer.Json(context, StatusCodes.Status200OK, new Page<RetentionPlanView>(plans, null));
    }

    private async Task Holds(HttpContext context) =>
        await Paging.Answer(context, await store.Holds(Caller.Of(context).Actor.Tenant, context.RequestAborted), RetentionService.GetHoldId);

    private async Task Hold(HttpContext context)
    {
        using var body = await RequestBody.Object(context);
        if (body is null) return;
        var (run, ticket, reason) = Held(body);
        if (!await body.IsGood(context)) return;
        await Named.Write(context, await service.PlaceHoldAsync(Named.AuthorOf(context), run, ticket, reason, context.RequestAborted));
    }

    private static (int? Run, string? Ticket, string Reason) Held(JsonBody body)
    {
        var (run, ticket) = (body.Integer("run", "The run ID", 1, int.MaxValue), body.Name("ticket",
            "The ticket ID. Specify either run or ticket", 200));
        var reason = body.MaskedText("reason", "The reason", 2000, required: true) ?? "";
        if (run is null == ticket is null) body.Fail("run", "specify either run or ticket");
        return (run, ticket, reason);
    }

    private async Task Lift(HttpContext context) =>
        await Named.Write(context, await service.LiftHoldAsync(Named.AuthorOf(context), Named.NameOf(context), context.RequestAborted));
}
