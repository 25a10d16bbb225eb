using System.Text.Json.Nodes;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Idempotency;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Notifications;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Identity;
using Cavra.Actors.Notifications;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Notifications;

/// <summary>The endpoints for notification channels (docs/guides/notifications.md). Only admins can see or change them.</summary>
internal sealed class NotificationChannelEndpoints(
    INotificationChannelDirectory directory, NotificationChannelEditor editor, INotificationLog log, IGrainFactory grains, TimeProvider time)
{
    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/notification-channels").RequireAuthorization(AccessPolicies.Admin);
        group.EnforceIfMatch(async context => (await FindChannelAsync(context))?.Version);
        MapListAndTest(group, "List notification channels and their delivery status", "Queue a test notification for a channel");
        group.MapGet("/{id}", GetChannelAsync, new RouteDoc("Get a notification channel") { ResponseType = typeof(NotificationConnectorView) });
        group.MapPut("/{id}", PutChannelAsync, new RouteDoc("Create or replace a notification channel")
        {
            ResponseType = typeof(NotificationConnectorView),
            Body = new("NotificationChannelRequest", static body =>
            {
                ChannelRequestReader.Read("", body);
                ReadKeepSecrets(body);
            }),
            BodyExample = """{"type":"slack","url":"https://hooks.slack.example/services/T0/B0/example","environments":["prod"]}""",
            ErrorCodes =
                [ApiError.VersionConflict, ApiError.ChannelsFull, ApiError.ChannelConfigured, ApiError.CredentialStore],
        });
        group.MapDelete("/{id}", DeleteChannelAsync, new RouteDoc("Delete a notification channel. Its undelivered notifications are marked as failed")
        {
            ResponseType = typeof(NotificationConnectorView),
            ErrorCodes = [ApiError.VersionConflict, ApiError.ChannelConfigured],
        });
        MapListAndTest(
            routes.MapGroup("/api/v1/notification-connectors").RequireAuthorization(AccessPolicies.Admin),
            "List notification channels (earlier path)", "Queue a test notification (earlier path)");
    }

    private void MapListAndTest(RouteGroupBuilder group, string listSummary, string testSummary)
    {
        group.MapGet("", ListChannelsAsync, new RouteDoc(listSummary) { ResponseType = typeof(Page<NotificationConnectorView>) });
        group.MapPost("/{id}/test", SendTestAsync, new RouteDoc(testSummary)
        {
            ResponseType = typeof(NotificationView),
            Body = RequestBodyDoc.Empty,
            BodyExample = "{}",
            ErrorCodes = [ApiError.ConnectorNotTestable],
            SupportsIdempotencyKey = true,
        });
    }

    private async Task ListChannelsAsync(HttpContext context)
    {
        if (!await new QueryParameterReader(context).ValidateOrWriteProblemAsync()) return;
        await directory.RefreshAsync(context.RequestAborted);
        var counts = await CountDeliveriesAsync(context);
        var views = directory.DescribeAll(GetTenant(context)).Select(channel => NotificationConnectorView.Create(channel, counts));
        await ApiResponseWriter.WriteJsonAsync(context, StatusCodes.Status200OK, new Page<NotificationConnectorView>([.. views], null));
    }

    private async Task GetChannelAsync(HttpContext context)
    {
        var channel = await FindChannelAsync(context);
        var view = channel is not null ? NotificationConnectorView.Create(channel, await CountDeliveriesAsync(context)) : null;
        if (view is { Configured: false })
            view = view with { Saved = await editor.FindSettingsAsync(GetTenant(context), view.Name, context.RequestAborted) };
        await NamedResourceHelper.WriteItemOrNotFoundAsync(context, view, "channel");
    }

    private async Task PutChannelAsync(HttpContext context)
    {
        using var body = await RequestBodyReader.ReadJsonObjectAsync(context);
        if (body is null) return;
        var name = NamedResourceHelper.GetResourceName(context);
        var (channel, settings, version) = ChannelRequestReader.Read(name, body, directory.GetItems(GetTenant(context)).GetValueOrDefault(name));
        var keepsSecrets = ReadKeepSecrets(body);
        if (!await body.ValidateOrWriteProblemAsync(context)) return;
        var warnings = await FindUnmatchedFiltersAsync(GetTenant(context), channel.Filter);
        var counts = await CountDeliveriesAsync(context);
        var author = NamedResourceHelper.GetAuthor(context, version);
        var result = keepsSecrets
            ? await editor.PutKeepingSecretsAsync(channel, settings, author)
            : await editor.PutChannelAsync(channel, settings, author);
        await NamedResourceHelper.WriteEditResultAsync(
            context, result, saved => NotificationConnectorView.Create(directory.Describe(saved), counts) with { Warnings = warnings });
    }

    private static bool ReadKeepSecrets(JsonBody body) =>
        body.Flag("keep_secrets", "Whether to keep the saved secrets and headers that the request omits (default: false)") ?? false;

    private async Task DeleteChannelAsync(HttpContext context)
    {
        var name = NamedResourceHelper.GetResourceName(context);
        var counts = await CountDeliveriesAsync(context);
        var pendingCount = counts.FirstOrDefault(c => c.Connector == NotificationChannel.QueuePrefix + name)?.Pending ?? 0;
        await NamedResourceHelper.WriteEditResultAsync(
            context, await editor.RemoveChannelAsync(name, pendingCount, NamedResourceHelper.GetAuthor(context)),
            removed => NotificationConnectorView.Create(directory.Describe(removed), counts));
    }

    /// <summary>A misspelled filter would silence the channel. It is not an error, because the runbook may be added later.</summary>
    private async Task<ImmutableArray<string>> FindUnmatchedFiltersAsync(TenantId tenant, NotificationFilter filter)
    {
        if (filter.Runbooks.IsEmpty && filter.Owners.IsEmpty) return [];
        var runbooks = await grains.GetGrain<IRunbookCatalog>(tenant.Value).ListRunbooksAsync();
        return
        [
            .. filter.Runbooks.Where(id => !runbooks.Any(r => NotificationFilter.IsSameRunbook(id, r.RunbookId)))
                .Select(id => $"There is no runbook {id} yet."),
            .. filter.Owners.Where(owner => !runbooks.Any(r => owner.Equals(r.Owner, StringComparison.OrdinalIgnoreCase)))
                .Select(owner => $"No runbook has the owner {owner} yet."),
        ];
    }

    private async Task<ConnectorDescription?> FindChannelAsync(HttpContext context)
    {
        await directory.RefreshAsync(context.RequestAborted);
        return directory.DescribeAll(GetTenant(context)).FirstOrDefault(channel => channel.Name == NamedResourceHelper.GetResourceName(context));
    }

    private Task<IReadOnlyList<DeliveryCounts>> CountDeliveriesAsync(HttpContext context) =>
        log.CountDeliveriesAsync(GetTenant(context), context.RequestAborted);

    private static TenantId GetTenant(HttpContext context) => AuthenticatedCaller.FromContext(context).Actor.Tenant;

    private async Task SendTestAsync(HttpContext context)
    {
        using var body = await RequestBodyReader.ReadJsonObjectAsync(context, optional: true);
        if (body is null) return;
        var key = IdempotencyKeyReader.ReadFromRequest(context, body) ?? Guid.NewGuid().ToString("N");
        if (!await body.ValidateOrWriteProblemAsync(context)) return;
        var name = NamedResourceHelper.GetResourceName(context);
        if (await FindChannelAsync(context) is not { } provider)
        {
            await NamedResourceHelper.WriteNotFoundAsync(context, "channel");
            return;
        }

        if (provider.UntestableReason is { } reason)
        {
            await ProblemResponseWriter.WriteAsync(context, ApiError.ConnectorNotTestable, reason);
            return;
        }

        var (author, now) = (NamedResourceHelper.GetAuthor(context), time.GetUtcNow());
        var notification = await log.QueueTestNotificationAsync(
            provider.Subscription.Queue, $"{NotificationEventTypes.Test}:{author.Actor.Tenant.Value}:{key}", BuildTestPayload(author, now),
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
