using Cavra.Actors.ApiHost.Endpoints.Accounts;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Idempotency;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.BreakGlass;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.BreakGlass;

/// <summary>
/// Endpoints for break-glass access. One admin requests it, a second admin confirms it, and an auditor reviews and closes it.
/// </summary>
internal sealed class BreakGlassRoutes(
    IGrainFactory grains, IBreakGlassReader reader, IdempotentRequests requests, EnvironmentScope scope, TimeProvider time)
{
    private const int MaxReason = 2000;

    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/break-glass").RequireAuthorization(AccessPolicies.Read);
        group.Get("", List, new RouteDoc("List break-glass requests, newest first") { Answer = typeof(Page<BreakGlassItem>), Query = Field.Page });
        group.Get("/{id}", Get, new RouteDoc("Get a break-glass request") { Answer = typeof(BreakGlassItem) });
        group
            .Post(
                "",
                Ask,
                new RouteDoc("Request break-glass access for a ticket. Another admin must confirm the request")
                {
                    Status = 201,
                    Answer = typeof(BreakGlassItem),
                    AnswerExample = BreakGlassExamples.Requested,
                    Body = new("BreakGlassRequest", static body => Asked(body)),
                    BodyExample = """{"ticket_id":"INC-1","reason":"both approvers are unreachable","hours":2}""",
                    Codes = [ApiError.ReviewOpen],
                    Idempotent = true,
                }
            )
            .RequireAuthorization(AccessPolicies.Admin);
        group
            .Post(
                "/{id}/confirm",
                Confirm,
                new RouteDoc("Confirm and activate another admin's break-glass request")
                {
                    Answer = typeof(BreakGlassItem),
                    AnswerExample = BreakGlassExamples.Confirmed,
                    Body = BodyDoc.Empty,
                    BodyExample = "{}",
                    Codes = [ApiError.SelfConfirm, ApiError.ReviewOpen, ApiError.AlreadyConfirmed, ApiError.BreakGlassOver],
                    Idempotent = true,
                }
            )
            .RequireAuthorization(AccessPolicies.Admin);
        group
            .Post(
                "/{id}/review",
                Review,
                new RouteDoc("Review and close a break-glass request. This ends the access if it is still active")
                {
                    Answer = typeof(BreakGlassItem),
                    AnswerExample = BreakGlassExamples.Reviewed,
                    Body = new("BreakGlassReview", static body => Notes(body)),
                    BodyExample = """{"notes":"used once for INC-1, as agreed"}""",
                    Codes = [ApiError.SelfReview, ApiError.AlreadyReviewed, ApiError.NothingToReview],
                    Idempotent = true,
                }
            )
            .RequireAuthorization(AccessPolicies.Auditor);
    }

    private async Task List(HttpContext context)
    {
        var query = new Query(context);
        var (limit, cursor) = (query.Limit, query.Cursor);
        if (!await query.IsGood()) return;
        var now = time.GetUtcNow();
        await Paging.Answer(context, async () =>
        {
            var page = await reader.List(Caller.Of(context).Actor.Tenant, limit, cursor, context.RequestAborted);
            return page with { Items = [.. await Task.WhenAll(page.Items.Select(i => scope.RestrictAsync(context, i.At(now))))] };
        });
    }

    private async Task Get(HttpContext context)
    {
        if (await reader.Find(Caller.Of(context).Actor.Tenant, Id(context), context.RequestAborted) is { } item)
            await Answer.Json(context, StatusCodes.Status200OK, await scope.RestrictAsync(context, item.At(time.GetUtcNow())));
        else
            await ProblemAnswer.Write(context, ApiError.NotFound, "The break-glass request was not found.");
    }

    private async Task Ask(HttpContext context)
    {
        using var body = await RequestBody.Object(context);
        if (body is null) return;
        var (ticket, reason, hours) = Asked(body);
        await Run(context, body, StatusCodes.Status201Created, async (grain, actor, trace, mark) =>
            await grain.Ask(actor, await NewId(actor.Tenant, mark), ticket, reason, hours, trace)
        );
    }

    private static (string Ticket, string Reason, int Hours) Asked(JsonBody body) => (
        body.Name("ticket_id", "The ticket ID", 200, required: true) ?? "",
        body.MaskedText("reason", "The reason", MaxReason, required: true) ?? "",
        body.Integer("hours", "Duration in hours (default: 1)", 1, 4) ?? 1);

    private static string Notes(JsonBody body) => body.MaskedText("notes", "What the access was used for", MaxReason, required: true) ?? "";

    private async Task Confirm(HttpContext context)
    {
        using var body = await RequestBody.Object(context, optional: true);
        if (body is null) return;
        await Run(context, body, StatusCodes.Status200OK, (grain, actor, trace, _) => grain.Confirm(actor, Id(context), trace));
    }

    private async Task Review(HttpContext context)
    {
        using var body = await RequestBody.Object(context);
        if (body is null) return;
        var notes = Notes(body);
        await Run(context, body, StatusCodes.Status200OK, (grain, actor, trace, _) => grain.Review(actor, Id(context), notes, trace));
    }

    private async Task Run(
        HttpContext context,
        JsonBody body,
        int status,
        Func<IBreakGlass, Actor, string, IdempotencyMark?, Task<BreakGlassReply>> act
    )
    {
        var actor = Caller.ActorOf(context);
        var key = IdempotencyKey.Read(context, body);
        if (!await body.IsGood(context)) return;
        var mark = key is null ? null : new IdempotencyMark(key, body.Digest(), $"POST {context.Request.Path}");
        await requests.Run(context, actor.Tenant, mark, lookFirst: true, async _ =>
        {
            var reply = await act(grains.GetGrain<IBreakGlass>(actor.Tenant.Value), actor, RequestTrace.Of(context).TraceId, mark);
            if (reply.Refusal is { } refusal)
            {
                await ProblemAnswer.Write(context, refusal);
                return true;
            }

            if (status == StatusCodes.Status201Created) context.Response.Headers.Location = $"/api/v1/break-glass/{reply.Item!.BreakGlassId}";
            await requests.Answer(context, actor.Tenant, mark, status, Answer.ToBytes(reply.Item!));
            return true;
        });
    }

    /// <summary>
    /// Derives the break-glass ID from the idempotency key. Returns the ID of a recent request that was stored without its idempotency
    /// record, or otherwise an unused ID.
    /// </summary>
    private async Task<string> NewId(TenantId tenant, IdempotencyMark? mark)
    {
        for (var use = 0; ; use++)
        {
            var id = DerivedId.For("bg-", tenant, mark, use);
            if (await reader.Find(tenant, id, CancellationToken.None) is not { } item || item.RequestedAt > time.GetUtcNow() - DerivedId.Lifetime)
                return id;
        }
    }

    private static string Id(HttpContext context) =>
        context.Request.RouteValues["id"] is string { Length: <= 100 } id && !id.Contains('\0', StringComparison.Ordinal) ? id : "";
}
