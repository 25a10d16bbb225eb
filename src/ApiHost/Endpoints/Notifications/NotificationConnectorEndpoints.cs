using System.Text.Json.Nodes;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Idempotency;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Notifications;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Queries;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Notifications;

/// <summary>A notification connector from the server's configuration. Secrets and URL paths are never included.</summary>
internal sealed record NotificationConnectorView
{
    /// <summary>The connector's name.</summary>
    public required string Name { get; init; }

    /// <summary>The connector's type, such as <c>slack</c> or <c>pagerduty</c>.</summary>
    public required string Type { get; init; }

    /// <summary>The host name that notifications are sent to.</summary>
    public required string Host { get; init; }

    /// <summary>Whether the connector is enabled.</summary>
    public required bool Enabled { get; init; }

    /// <summary>The events that the connector sends.</summary>
    public required ImmutableArray<string> Events { get; init; }

    /// <summary>Why a test notification cannot be sent, or null if it can.</summary>
    public string? UntestableReason { get; init; }

    /// <summary>The number of the tenant's notifications that are waiting to be delivered.</summary>
    public required int Pending { get; init; }

    /// <summary>The number of the tenant's notifications that failed permanently.</summary>
    public required int Failed { get; init; }

    /// <summary>When a notification of the tenant was last delivered. Delivered notifications are kept for 7 days.</summary>
    public DateTimeOffset? LastDeliveredAt { get; init; }
}

/// <summary>The endpoints that list the configured notification connectors and send a test notification.</summary>
internal sealed class NotificationConnectorEndpoints(IReadOnlyList<ConnectorDescription> connectors, INotificationLog log, TimeProvider time)
{
    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/notification-connectors").RequireAuthorization(AccessPolicies.Admin);
        group.MapGet("", ListConnectorsAsync, new RouteDoc("List the configured notification connectors and their delivery status")
        {
            ResponseType = typeof(Page<NotificationConnectorView>),
        });
        group.MapPost("/{id}/test", SendTestAsync, new RouteDoc("Queue a test notification for a connector")
        {
            ResponseType = typeof(NotificationView),
            Body = RequestBodyDoc.Empty,
            BodyExample = "{}",
            ErrorCodes = [ApiError.ConnectorNotTestable],
            SupportsIdempotencyKey = true,
        });
    }

    private async Task ListConnectorsAsync(HttpContext context)
    {
        if (!await new QueryParameterReader(context).ValidateOrWriteProblemAsync()) return;
        var counts = await log.CountDeliveriesAsync(AuthenticatedCaller.FromContext(context).Actor.Tenant, context.RequestAborted);
        var views = connectors.Select(provider =>
        {
            var count = counts.FirstOrDefault(c => c.Connector == provider.Name);
            return new NotificationConnectorView
            {
                Name = provider.Name,
                Type = provider.Type,
                Host = provider.Host,
                Enabled = provider.Enabled,
                Events = provider.Events,
                UntestableReason = provider.UntestableReason,
                Pending = count?.Pending ?? 0,
                Failed = count?.Failed ?? 0,
                LastDeliveredAt = count?.LastDeliveredAt,
            };
        });
        await ApiResponseWriter.WriteJsonAsync(context, StatusCodes.Status200OK, new Page<NotificationConnectorView>([.. views], null));
    }

    private async Task SendTestAsync(HttpContext context)
    {
        using var body = await RequestBodyReader.ReadJsonObjectAsync(context, optional: true);
        if (body is null) return;
        var key = IdempotencyKeyReader.ReadFromRequest(context, body) ?? Guid.NewGuid().ToString("N");
        if (!await body.ValidateOrWriteProblemAsync(context)) return;
        var name = NamedResourceHelper.GetResourceName(context);
        if (connectors.FirstOrDefault(p => p.Name == name) is not { } provider)
        {
            await NamedResourceHelper.WriteNotFoundAsync(context, "connector");
            return;
        }

        if (provider.UntestableReason is { } reason)
        {
            await ProblemResponseWriter.WriteAsync(context, ApiError.ConnectorNotTestable, reason);
            return;
        }

        var (author, now) = (NamedResourceHelper.GetAuthor(context), time.GetUtcNow());
        var notification = await log.QueueTestNotificationAsync(
            name, $"{NotificationEventTypes.Test}:{author.Actor.Tenant.Value}:{key}", BuildTestPayload(author, now),
            author.CreateAuditEntry(now, NotificationEventTypes.Test, $"connector:{name}", null), context.RequestAborted);
        await ApiResponseWriter.WriteJsonAsync(context, StatusCodes.Status200OK, notification);
    }

    private static string BuildTestPayload(ChangeAuthor author, DateTimeOffset now) => new JsonObject
    {
        ["event"] = NotificationEventTypes.Test,
        ["tenant_id"] = author.Actor.Tenant.Value,
        ["title"] = $"Test notification from Cavra, sent by {author.Actor.Subject}. No action is needed.",
        ["requested_by"] = author.Actor.Subject,
        ["at"] = WireTimeFormatter.FormatTimestamp(now),
        ["link"] = "/notifications",
    }.ToJsonString();
}
