using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Idempotency;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Notifications;

/// <summary>The endpoints that list and resend outgoing notifications, including dead letters.</summary>
internal sealed class NotificationRoutes(INotificationLog log, IdempotentRequests requests, TimeProvider time)
{
    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/notifications").RequireAuthorization(AccessPolicies.Admin);
        group.Get(
            "",
            List,
            new RouteDoc("List notifications sent to connectors, newest first")
            {
                Answer = typeof(Page<NotificationView>),
                Query =
                [
                    new("state", "Filter by state (default: all)", Schema: Field.OneOf("pending, delivered, dead, all")),
                    new("connector", "Filter by connector"),
                    .. Field.Page,
                ],
            }
        );
        group.Post(
            "/{id}/resend",
            Resend,
            new RouteDoc("Resend a notification, regardless of its state")
            {
                Answer = typeof(NotificationView),
                Body = BodyDoc.Empty,
                BodyExample = "{}",
                Idempotent = true,
            }
        );
    }

    private async Task List(HttpContext context)
    {
        var query = new Query(context);
        var state = query.Text("state") ?? "all";
        if (state is not ("pending" or "delivered" or "dead" or "all")) query.Fail<string>("state", "must be one of pending, delivered, dead, all");
        var connector = query.Text("connector");
        var (limit, cursor) = (query.Limit, query.Cursor);
        if (!await query.IsGood()) return;
        await Paging.Answer(context, () => log.List(Caller.Of(context).Actor.Tenant, state, connector, limit, cursor, context.RequestAborted));
    }

    private async Task Resend(HttpContext context)
    {
        var actor = Caller.ActorOf(context);
        using var body = await RequestBody.Object(context, optional: true);
        if (body is null) return;
        var key = IdempotencyKey.Read(context, body);
        if (!await body.IsGood(context)) return;
        var text = context.Request.RouteValues["id"] as string;
        if (!long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var id))
        {
            await Missing(context);
            return;
        }

        var mark = key is null ? null : new IdempotencyMark(key, body.Digest(), $"POST {context.Request.Path}");
        await requests.Run(context, actor.Tenant, mark, lookFirst: true, async _ =>
        {
            var audit = new AuditEntry(
                time.GetUtcNow(),
                actor.Subject,
                actor.Tenant,
                "notification.resend",
                $"notification:{id}",
                "ok",
                actor.Ip,
                RequestTrace.Of(context).TraceId
            );
            if (
                await log.Resend(actor.Tenant, id, audit, mark, view => Encoding.UTF8.GetString(Answer.ToBytes(view)), context.RequestAborted) is
                { } sent
            )
                await Answer.Json(context, StatusCodes.Status200OK, sent);
            else await Missing(context);
            return true;
        });
    }

    private static Task Missing(HttpContext context) => ProblemAnswer.Write(context, ApiError.NotFound, "The notification was not found.");
}
