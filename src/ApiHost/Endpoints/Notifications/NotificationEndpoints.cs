using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Idempotency;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Notifications;
using Cavra.Actors.Queries;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Notifications;

internal sealed record NotificationQuery : PageQuery
{
    [AllowedValues("pending", "delivered", "dead", "all"), Description("Filter by state (default: all)")]
    public string State { get; init; } = "all";

    [Description("Filter by connector")]
    public string? Connector { get; init; }
}

/// <summary>The endpoints that list and resend outgoing notifications, including dead letters.</summary>
internal sealed class NotificationEndpoints(
    INotificationLog log, IdempotentRequestExecutor requests, NotificationRedactor redactor, TimeProvider time)
{
    private static readonly Refusal NotFound = Refusal.Create(ApiError.NotFound, "The notification was not found.");

    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/notifications").RequireAuthorization(AccessPolicies.Admin);
        group.MapGet("", ListAsync).WithSummary("List notifications sent to connectors, newest first");
        group.MapPost("/{id}/resend", ResendAsync)
            .WithSummary("Resend a notification, regardless of its state")
            .AcceptsEmptyBody()
            .WithIdempotencyKey();
    }

    private Task<ApiResult<Page<NotificationView>>> ListAsync(Query<NotificationQuery> query, ApiCaller caller, CancellationToken token) =>
        PaginationHelper.ReadPageAsync(async () =>
        {
            var filter = query.Value;
            var page = await log.ListNotificationsAsync(caller.Tenant, filter.State, filter.Connector, filter.Limit, filter.Cursor, token);
            List<NotificationView> items = [];
            foreach (var item in page.Items) items.Add(await redactor.RedactAsync(caller.Actor, item, token));
            return page with { Items = [.. items] };
        });

    private async Task<ApiResult<NotificationView>> ResendAsync(string id, ApiCaller caller, HttpContext context, CancellationToken token)
    {
        if (!long.TryParse(id, NumberStyles.None, CultureInfo.InvariantCulture, out var number)) return NotFound;
        return await requests.ExecuteAsync<NotificationView>(context, async () =>
        {
            // The log stores the response with the change, so that a crash between them cannot send the notification twice.
            var audit = caller.ToAuthor().CreateAuditEntry(time.GetUtcNow(), "notification.resend", $"notification:{number}", null);
            if (await log.ResendNotificationAsync(caller.Tenant, number, audit, caller.Idempotency, SerializeAsync, token) is not { } resent)
                return NotFound;
            return await redactor.RedactAsync(caller.Actor, resent, token);
        });

        async Task<string> SerializeAsync(NotificationView view) =>
            Encoding.UTF8.GetString(ApiResponseWriter.SerializeToUtf8Bytes(await redactor.RedactAsync(caller.Actor, view, token)));
    }
}
