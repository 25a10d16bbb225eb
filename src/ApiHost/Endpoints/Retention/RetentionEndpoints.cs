using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Retention;
using Cavra.Actors.Queries;
using Cavra.Actors.Retention;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Retention;

/// <summary>
/// The endpoints for retention status, sweep previews and legal holds (docs/guides/evidence.md). Admins and auditors can read them. Only
/// admins can place or release a hold.
/// </summary>
internal sealed class RetentionEndpoints(IRetentionStore store, RetentionService service)
{
    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/retention").RequireAuthorization(AccessPolicies.AdminOrAuditor);
        group.MapGet("", GetRetentionStatusAsync,
            new RouteDoc("Get the retention settings and cleanup progress") { ResponseType = typeof(RetentionStatusView) });
        group.MapGet("/plan", PreviewRetentionSweepAsync,
            new RouteDoc("Preview what the next retention cleanup would delete") { ResponseType = typeof(Page<RetentionPlanView>) });
        group.MapGet("/holds", ListLegalHoldsAsync,
            new RouteDoc("List legal holds") { ResponseType = typeof(Page<RetentionHold>), QueryParameters = QueryParameterDoc.PagingParameters });
        group.MapPost("/holds", PlaceLegalHoldAsync, new RouteDoc("Place a legal hold on a run or on all runs for a ticket")
        {
            Status = 201,
            ResponseType = typeof(RetentionHold),
            Body = new("HoldRequest", static body => ReadHoldRequest(body)),
            BodyExample = """{"ticket":"INC-4711","reason":"litigation hold 2026-14"}""",
            ErrorCodes = [ApiError.AlreadyHeld],
        }).RequireAuthorization(AccessPolicies.Admin);
        group.MapDelete("/holds/{id}", ReleaseLegalHoldAsync,
            new RouteDoc("Release a legal hold. The ID has the form run:7 or ticket:INC-4711") { ResponseType = typeof(RetentionHold) })
            .RequireAuthorization(AccessPolicies.Admin);
    }

    private async Task GetRetentionStatusAsync(HttpContext context)
    {
        if (!await new QueryParameterReader(context).ValidateOrWriteProblemAsync()) return;
        await ApiResponseWriter.WriteJsonAsync(context, StatusCodes.Status200OK,
            await service.GetStatusAsync(AuthenticatedCaller.FromContext(context).Actor.Tenant, context.RequestAborted));
    }

    private async Task PreviewRetentionSweepAsync(HttpContext context)
    {
        if (!await new QueryParameterReader(context).ValidateOrWriteProblemAsync()) return;
        var plans = await service.PlanSweepAsync(AuthenticatedCaller.FromContext(context).Actor.Tenant, context.RequestAborted);
        await ApiResponseWriter.WriteJsonAsync(context, StatusCodes.Status200OK, new Page<RetentionPlanView>(plans, null));
    }

    private async Task ListLegalHoldsAsync(HttpContext context) =>
        await PaginationHelper.WritePageAsync(context, await store.ListLegalHoldsAsync(
            AuthenticatedCaller.FromContext(context).Actor.Tenant, context.RequestAborted), RetentionService.GetHoldId);

    private async Task PlaceLegalHoldAsync(HttpContext context)
    {
        using var body = await RequestBodyReader.ReadJsonObjectAsync(context);
        if (body is null) return;
        var (sessionId, ticketId, reason) = ReadHoldRequest(body);
        if (!await body.ValidateOrWriteProblemAsync(context)) return;
        await NamedResourceHelper.WriteEditResultAsync(
            context, await service.PlaceHoldAsync(NamedResourceHelper.GetAuthor(context), sessionId, ticketId, reason, context.RequestAborted));
    }

    private static (int? Run, string? Ticket, string Reason) ReadHoldRequest(JsonBody body)
    {
        var (sessionId, ticketId) = (body.ReadInt32("run", "The run ID", 1, int.MaxValue), body.ReadName("ticket",
            "The ticket ID. Specify either run or ticket", 200));
        var reason = body.ReadMaskedString("reason", "The reason", 2000, required: true) ?? "";
        if (sessionId is null == ticketId is null) body.Fail("run", "specify either run or ticket");
        // The CLI refuses such a path, because a proxy could resolve it to another hold.
        if (ticketId is not null && UrlDotSegmentDetector.FindDotSegment($"http://server/ticket:{Uri.EscapeDataString(ticketId)}") is not null)
            body.Fail("ticket", "must not have . or .. as a path segment; place a hold on each of its runs instead");
        return (sessionId, ticketId, reason);
    }

    private async Task ReleaseLegalHoldAsync(HttpContext context) =>
        await NamedResourceHelper.WriteEditResultAsync(context, await service.LiftHoldAsync(
            NamedResourceHelper.GetAuthor(context), NamedResourceHelper.GetResourceName(context), context.RequestAborted));
}
