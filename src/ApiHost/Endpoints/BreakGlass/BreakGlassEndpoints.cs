using Cavra.Actors.ApiHost.Endpoints.Accounts;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Idempotency;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.BreakGlass;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.BreakGlass;

/// <summary>
/// Endpoints for break-glass access. One admin requests it, a second admin confirms it, and an auditor reviews and closes it.
/// </summary>
internal sealed class BreakGlassEndpoints(
    IGrainFactory grains, IBreakGlassReader reader, IdempotentRequestExecutor idempotentRequests, EnvironmentAuthorizer environmentAuthorizer,
    RunAuthorizer runs, TimeProvider time)
{
    private const int MaxReasonLength = 2000;

    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/break-glass").RequireAuthorization(AccessPolicies.Read);
        MapQueryEndpoints(group);
        MapCommandEndpoints(group);
        group.MapTypedPost("/{id}/decline", DeclineRequestAsync, new RouteDoc("Withdraw or reject a break-glass request that is not confirmed yet")
        {
            Body = RequestBodyDoc.Empty,
            BodyExample = "{}",
            ErrorCodes = [ApiError.AlreadyConfirmed],
        }).RequireAuthorization(AccessPolicies.Admin);
    }

    private void MapQueryEndpoints(IEndpointRouteBuilder group)
    {
        group.MapGet("", ListRequestsAsync, new RouteDoc("List break-glass requests, newest first")
        {
            ResponseType = typeof(Page<BreakGlassItem>),
            QueryParameters = QueryParameterDoc.PagingParameters
        });
        group.MapGet("/{id}", GetRequestAsync, new RouteDoc("Get a break-glass request") { ResponseType = typeof(BreakGlassItem) });
    }

    private void MapCommandEndpoints(IEndpointRouteBuilder group)
    {
        group
            .MapPost(
                "",
                CreateRequestAsync,
                new RouteDoc("Request break-glass access for a ticket. Another admin must confirm the request")
                {
                    Status = 201,
                    ResponseType = typeof(BreakGlassItem),
                    ResponseExample = BreakGlassExamples.Requested,
                    Body = new("BreakGlassRequest", static body => ReadRequestFields(body)),
                    BodyExample = """{"ticket_id":"INC-1","reason":"both approvers are unreachable","hours":2}""",
                    ErrorCodes = [ApiError.ReviewOpen],
                    SupportsIdempotencyKey = true,
                }
            )
            .RequireAuthorization(AccessPolicies.Admin);
        group
            .MapPost(
                "/{id}/confirm",
                ConfirmRequestAsync,
                new RouteDoc("Confirm and activate another admin's break-glass request")
                {
                    ResponseType = typeof(BreakGlassItem),
                    ResponseExample = BreakGlassExamples.Confirmed,
                    Body = RequestBodyDoc.Empty,
                    BodyExample = "{}",
                    ErrorCodes = [ApiError.SelfConfirm, ApiError.ReviewOpen, ApiError.AlreadyConfirmed, ApiError.BreakGlassOver],
                    SupportsIdempotencyKey = true,
                }
            )
            .RequireAuthorization(AccessPolicies.Admin);
        group
            .MapPost(
                "/{id}/review",
                ReviewRequestAsync,
                new RouteDoc("Review and close a break-glass request. Any emergency access that it still grants is revoked")
                {
                    ResponseType = typeof(BreakGlassItem),
                    ResponseExample = BreakGlassExamples.Reviewed,
                    Body = new("BreakGlassReview", static body => ReadReviewNotes(body)),
                    BodyExample = """{"notes":"used once for INC-1, as agreed"}""",
                    ErrorCodes = [ApiError.SelfReview, ApiError.AlreadyReviewed, ApiError.NothingToReview],
                    SupportsIdempotencyKey = true,
                }
            )
            .RequireAuthorization(AccessPolicies.Auditor);
    }

    private async Task ListRequestsAsync(HttpContext context)
    {
        var query = new QueryParameterReader(context);
        var (limit, cursor) = (query.Limit, query.Cursor);
        if (!await query.ValidateOrWriteProblemAsync()) return;
        var now = time.GetUtcNow();
        await PaginationHelper.WritePageAsync(context, async () =>
        {
            var page = await reader.ListGrantsAsync(AuthenticatedCaller.FromContext(context).Actor.Tenant, limit, cursor, context.RequestAborted);
            var visible = await HideOtherTeamsAsync(context, page.Items);
            return page with
            {
                Items =
                [.. await Task.WhenAll(visible.Select(i => environmentAuthorizer.RedactBreakGlassAsync(context, i.ExpireIfDue(now))))]
            };
        });
    }

    // An emergency change describes its run.
    private ValueTask<ImmutableArray<BreakGlassItem>> HideOtherTeamsAsync(HttpContext context, ImmutableArray<BreakGlassItem> items) =>
        runs.FilterAsync(AuthenticatedCaller.FromContext(context).Actor, items, item => item.SessionId, context.RequestAborted);

    private async Task GetRequestAsync(HttpContext context)
    {
        if (await reader.FindByIdAsync(
            AuthenticatedCaller.FromContext(context).Actor.Tenant, GetRouteId(context), context.RequestAborted) is { } item
            && await HideOtherTeamsAsync(context, [item]) is [_])
            await ApiResponseWriter.WriteJsonAsync(
                context, StatusCodes.Status200OK, await environmentAuthorizer.RedactBreakGlassAsync(context, item.ExpireIfDue(time.GetUtcNow())));
        else
            await ProblemResponseWriter.WriteAsync(context, ApiError.NotFound, "The break-glass request was not found.");
    }

    private async Task CreateRequestAsync(HttpContext context)
    {
        using var body = await RequestBodyReader.ReadJsonObjectAsync(context);
        if (body is null) return;
        var (ticket, reason, hours) = ReadRequestFields(body);
        await ExecuteIdempotentlyAsync(context, body, StatusCodes.Status201Created, async (grain, actor, traceId, idempotency) =>
            await grain.RequestGrantAsync(actor, await DeriveRequestIdAsync(actor.Tenant, idempotency), ticket, reason, hours, traceId)
        );
    }

    private static (string Ticket, string Reason, int Hours) ReadRequestFields(JsonBody body) => (
        body.ReadName("ticket_id", "The ticket ID", 200, required: true) ?? "",
        body.ReadMaskedString("reason", "The reason", MaxReasonLength, required: true) ?? "",
        body.ReadInt32("hours", "Duration in hours (default: 1)", 1, 4) ?? 1);

    private static string ReadReviewNotes(JsonBody body) =>
        body.ReadMaskedString("notes", "A description of what the break-glass access was used for", MaxReasonLength, required: true) ?? "";

    private async Task ConfirmRequestAsync(HttpContext context)
    {
        using var body = await RequestBodyReader.ReadJsonObjectAsync(context, optional: true);
        if (body is null) return;
        await ExecuteIdempotentlyAsync(
            context, body, StatusCodes.Status200OK, (grain, actor, traceId, _) => grain.ConfirmGrantAsync(actor, GetRouteId(context), traceId));
    }

    private async Task<ApiResult<BreakGlassItem>> DeclineRequestAsync(HttpContext context)
    {
        using var body = await RequestBodyReader.ReadJsonObjectAsync(context, optional: true);
        if (body is null || !await body.ValidateOrWriteProblemAsync(context)) return ApiResult<BreakGlassItem>.ProblemWritten;
        var actor = AuthenticatedCaller.GetActorWithIpAddress(context);
        var reply = await grains.GetGrain<IBreakGlass>(actor.Tenant.Value)
            .DeclineGrantAsync(actor, GetRouteId(context), RequestTrace.GetOrCreate(context).TraceId);
        if (reply.Refusal is { } refusal) return refusal;
        return reply.Item!;
    }

    private async Task ReviewRequestAsync(HttpContext context)
    {
        using var body = await RequestBodyReader.ReadJsonObjectAsync(context);
        if (body is null) return;
        var notes = ReadReviewNotes(body);
        await ExecuteIdempotentlyAsync(
            context, body, StatusCodes.Status200OK, (grain, actor, traceId, _) => grain.ReviewGrantAsync(actor, GetRouteId(context), notes, traceId));
    }

    private async Task ExecuteIdempotentlyAsync(
        HttpContext context,
        JsonBody body,
        int successStatus,
        Func<IBreakGlass, Actor, string, IdempotencyMark?, Task<BreakGlassReply>> operation
    )
    {
        var actor = AuthenticatedCaller.GetActorWithIpAddress(context);
        var key = IdempotencyKeyReader.ReadFromRequest(context, body);
        if (!await body.ValidateOrWriteProblemAsync(context)) return;
        var idempotency = key is null ? null : new IdempotencyMark(key, body.ComputeDigest(), $"POST {context.Request.Path}");
        await idempotentRequests.ExecuteOrReplayAsync(context, actor.Tenant, idempotency, checkStoreFirst: true, async _ =>
        {
            var reply = await operation(
                grains.GetGrain<IBreakGlass>(actor.Tenant.Value), actor, RequestTrace.GetOrCreate(context).TraceId, idempotency);
            if (reply.Refusal is { } refusal)
            {
                await ProblemResponseWriter.WriteAsync(context, refusal);
                return true;
            }

            if (successStatus == StatusCodes.Status201Created) context.Response.Headers.Location = $"/api/v1/break-glass/{reply.Item!.BreakGlassId}";
            await idempotentRequests.StoreAndWriteResponseAsync(
                context, actor.Tenant, idempotency, successStatus, ApiResponseWriter.SerializeToUtf8Bytes(reply.Item!));
            return true;
        });
    }

    /// <summary>
    /// Derives the break-glass ID from the idempotency key. Returns the ID of a recent request that was stored without its idempotency
    /// record, or otherwise an unused ID.
    /// </summary>
    private async Task<string> DeriveRequestIdAsync(TenantId tenant, IdempotencyMark? idempotency)
    {
        for (var reuseCount = 0; ; reuseCount++)
        {
            var id = IdempotentIdGenerator.GenerateId("bg-", tenant, idempotency, reuseCount);
            if (await reader.FindByIdAsync(tenant, id, CancellationToken.None) is not { } item
                || item.RequestedAt > time.GetUtcNow() - IdempotentIdGenerator.KeyLifetime)
                return id;
        }
    }

    private static string GetRouteId(HttpContext context) =>
        context.Request.RouteValues["id"] is string { Length: <= 100 } id && !id.Contains('\0', StringComparison.Ordinal) ? id : "";
}
