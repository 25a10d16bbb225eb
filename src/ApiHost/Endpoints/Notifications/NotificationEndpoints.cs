using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Idempotency;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Notifications;

/// <summary>The endpoints that list and resend outgoing notifications, including dead letters.</summary>
internal sealed class NotificationEndpoints(
    INotificationLog notificationLog, IdempotentRequestExecutor requests, RunAudience audience, TimeProvider time)
{
    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/notifications").RequireAuthorization(AccessPolicies.Admin);
        group.MapGet(
            "",
            ListNotificationsAsync,
            new RouteDoc("List notifications sent to connectors, newest first")
            {
                ResponseType = typeof(Page<NotificationView>),
                QueryParameters =
                [
                    new("state", "Filter by state (default: all)", Schema: QueryParameterDoc.CreateEnumSchema("pending, delivered, dead, all")),
                    new("connector", "Filter by connector"),
                    .. QueryParameterDoc.PagingParameters,
                ],
            }
        );
        group.MapPost(
            "/{id}/resend",
            ResendNotificationAsync,
            new RouteDoc("Resend a notification, regardless of its state")
            {
                ResponseType = typeof(NotificationView),
                Body = RequestBodyDoc.Empty,
                BodyExample = "{}",
                SupportsIdempotencyKey = true,
            }
        );
    }

    private async Task ListNotificationsAsync(HttpContext context)
    {
        var query = new QueryParameterReader(context);
        var state = query.ReadText("state") ?? "all";
        if (state is not ("pending" or "delivered" or "dead" or "all")) query.Fail<string>("state", "must be one of pending, delivered, dead, all");
        var connector = query.ReadText("connector");
        var (limit, cursor) = (query.Limit, query.Cursor);
        if (!await query.ValidateOrWriteProblemAsync()) return;
        await PaginationHelper.WritePageAsync(context, async () =>
        {
            var page = await notificationLog.ListNotificationsAsync(
                AuthenticatedCaller.FromContext(context).Actor.Tenant, state, connector, limit, cursor, context.RequestAborted);
            var items = new List<NotificationView>();
            foreach (var item in page.Items) items.Add(await HideRestrictedAsync(context, item));
            return page with { Items = [.. items] };
        });
    }

    private async Task ResendNotificationAsync(HttpContext context)
    {
        var actor = AuthenticatedCaller.GetActorWithIpAddress(context);
        using var body = await RequestBodyReader.ReadJsonObjectAsync(context, optional: true);
        if (body is null) return;
        var key = IdempotencyKeyReader.ReadFromRequest(context, body);
        if (!await body.ValidateOrWriteProblemAsync(context)) return;
        var idText = context.Request.RouteValues["id"] as string;
        if (!long.TryParse(idText, NumberStyles.None, CultureInfo.InvariantCulture, out var id))
        {
            await WriteNotFoundAsync(context);
            return;
        }

        var mark = key is null ? null : new IdempotencyMark(key, body.ComputeDigest(), $"POST {context.Request.Path}");
        await requests.ExecuteOrReplayAsync(context, actor.Tenant, mark, checkStoreFirst: true, async _ =>
        {
            var audit = new AuditEntry(
                time.GetUtcNow(),
                actor.Subject,
                actor.Tenant,
                "notification.resend",
                $"notification:{id}",
                "ok",
                actor.Ip,
                RequestTrace.GetOrCreate(context).TraceId
            );
            if (
                await notificationLog.ResendNotificationAsync(actor.Tenant, id, audit, mark,
                    async view => Encoding.UTF8.GetString(ApiResponseWriter.SerializeToUtf8Bytes(await HideRestrictedAsync(context, view))),
                    context.RequestAborted) is
                { } notification
            )
                await ApiResponseWriter.WriteJsonAsync(context, StatusCodes.Status200OK, await HideRestrictedAsync(context, notification));
            else await WriteNotFoundAsync(context);
            return true;
        });
    }

    /// <summary>An admin manages all deliveries, but sees nothing of another team's run, and no private command.</summary>
    private async Task<NotificationView> HideRestrictedAsync(HttpContext context, NotificationView view)
    {
        var actor = AuthenticatedCaller.FromContext(context).Actor;
        if (view.SessionId is not { } session)
            return view;
        if (await audience.IsPrivateAsync(actor.Tenant, session, context.RequestAborted))
            view = view with { Title = null };
        if (await audience.CanViewAsync(actor.Tenant, session, actor.Roles, context.RequestAborted))
            return view;

        // The error of a failed ticket search names the ticket.
        var error = view.LastStatus == StatusCodes.Status404NotFound ? "HTTP 404" : view.LastError;
        return view with { SessionId = null, ApprovalId = null, TicketId = null, Title = null, LastError = error };
    }

    private static Task WriteNotFoundAsync(HttpContext context) =>
        ProblemResponseWriter.WriteAsync(context, ApiError.NotFound, "The notification was not found.");
}
