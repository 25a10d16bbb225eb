using Cavra.Actors.ApiHost.Endpoints.Accounts;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Idempotency;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.Requests;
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
    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/break-glass").RequireAuthorization(AccessPolicies.Read);
        group.MapGet("", ListAsync).WithSummary("List break-glass requests, newest first");
        group.MapGet("/{id}", GetAsync).WithSummary("Get a break-glass request");
        group.MapPost("", RequestAsync)
            .WithSummary("Request break-glass access for a ticket. Another admin must confirm the request")
            .WithStatus(StatusCodes.Status201Created)
            .WithRequestExample("""{"ticket_id":"INC-1","reason":"both approvers are unreachable","hours":2}""")
            .WithResponseExample(BreakGlassExamples.Requested)
            .WithIdempotencyKey()
            .ProducesErrors(ApiError.ReviewOpen)
            .RequireAuthorization(AccessPolicies.Admin);
        group.MapPost("/{id}/confirm", ConfirmAsync)
            .WithSummary("Confirm and activate another admin's break-glass request")
            .AcceptsEmptyBody()
            .WithResponseExample(BreakGlassExamples.Confirmed)
            .WithIdempotencyKey()
            .ProducesErrors(ApiError.SelfConfirm, ApiError.ReviewOpen, ApiError.AlreadyConfirmed, ApiError.BreakGlassOver)
            .RequireAuthorization(AccessPolicies.Admin);
        group.MapPost("/{id}/decline", DeclineAsync)
            .WithSummary("Withdraw or reject a break-glass request that is not confirmed yet")
            .AcceptsEmptyBody()
            .ProducesErrors(ApiError.AlreadyConfirmed)
            .RequireAuthorization(AccessPolicies.Admin);
        group.MapPost("/{id}/review", ReviewAsync)
            .WithSummary("Review and close a break-glass request. Any emergency access that it still grants is revoked")
            .WithRequestExample("""{"notes":"used once for INC-1, as agreed"}""")
            .WithResponseExample(BreakGlassExamples.Reviewed)
            .WithIdempotencyKey()
            .ProducesErrors(ApiError.SelfReview, ApiError.AlreadyReviewed, ApiError.NothingToReview)
            .RequireAuthorization(AccessPolicies.Auditor);
    }

    private static ApiResult<BreakGlassItem> ToResult(BreakGlassReply reply) => new() { Body = reply.Item, Refusal = reply.Refusal };

    /// <summary>Replaces an ID that cannot be stored with one that matches nothing.</summary>
    private static string Sanitize(string id) => id.Length <= 100 && !id.Contains('\0', StringComparison.Ordinal) ? id : "";

    private Task<ApiResult<Page<BreakGlassItem>>> ListAsync(Query<PageQuery> query, ApiCaller caller, HttpContext context) =>
        PaginationHelper.ReadPageAsync(async () =>
        {
            var page = await reader.ListGrantsAsync(caller.Tenant, query.Value.Limit, query.Value.Cursor, context.RequestAborted);
            return page with { Items = [.. await ShowAsync(context, caller, page.Items)] };
        });

    private async Task<ApiResult<BreakGlassItem>> GetAsync(string id, ApiCaller caller, HttpContext context)
    {
        var stored = await reader.FindByIdAsync(caller.Tenant, Sanitize(id), context.RequestAborted);
        if (stored is not null && await ShowAsync(context, caller, [stored]) is [var item]) return item;
        return Refusal.Create(ApiError.NotFound, "The break-glass request was not found.");
    }

    // An emergency change describes its run, so those of other teams are omitted.
    private async Task<BreakGlassItem[]> ShowAsync(HttpContext context, ApiCaller caller, ImmutableArray<BreakGlassItem> items)
    {
        var now = time.GetUtcNow();
        var visible = await runs.FilterAsync(caller.Actor, items, item => item.SessionId, context.RequestAborted);
        return await Task.WhenAll(visible.Select(item => environmentAuthorizer.RedactBreakGlassAsync(context, item.ExpireIfDue(now))));
    }

    private Task<ApiResult<BreakGlassItem>> RequestAsync(BreakGlassRequest request, ApiCaller caller, HttpContext context) =>
        idempotentRequests.ExecuteAsync(context, async () =>
        {
            var id = await DeriveRequestIdAsync(caller.Tenant, caller.Idempotency);
            var reply = await GetGrain(caller).RequestGrantAsync(caller.Actor, id, request.TicketId, request.Reason, request.Hours, caller.TraceId);
            if (reply.Refusal is null) context.Response.Headers.Location = $"/api/v1/break-glass/{reply.Item!.BreakGlassId}";
            return ToResult(reply);
        });

    private Task<ApiResult<BreakGlassItem>> ConfirmAsync(string id, ApiCaller caller, HttpContext context) => idempotentRequests.ExecuteAsync(
        context, async () => ToResult(await GetGrain(caller).ConfirmGrantAsync(caller.Actor, Sanitize(id), caller.TraceId)));

    private async Task<ApiResult<BreakGlassItem>> DeclineAsync(string id, ApiCaller caller) =>
        ToResult(await GetGrain(caller).DeclineGrantAsync(caller.Actor, Sanitize(id), caller.TraceId));

    private Task<ApiResult<BreakGlassItem>> ReviewAsync(string id, BreakGlassReview review, ApiCaller caller, HttpContext context) =>
        idempotentRequests.ExecuteAsync(
            context, async () => ToResult(await GetGrain(caller).ReviewGrantAsync(caller.Actor, Sanitize(id), review.Notes, caller.TraceId)));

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

    private IBreakGlass GetGrain(ApiCaller caller) => grains.GetGrain<IBreakGlass>(caller.Tenant.Value);
}
