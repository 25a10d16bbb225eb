using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Notifications;
using Cavra.Actors.Notifications;
using Cavra.Actors.Queries;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Notifications;

/// <summary>The endpoints for notification channels (docs/guides/notifications.md). Only admins can see or change them.</summary>
internal sealed class NotificationChannelEndpoints(
    INotificationChannelDirectory directory, NotificationChannelEditor editor, ChannelTester tester, INotificationLog log)
{
    public void Map(IEndpointRouteBuilder routes)
    {
        var group = routes.MapGroup("/api/v1/notification-channels").RequireAuthorization(AccessPolicies.Admin);
        group.EnforceIfMatch(GetCurrentVersionAsync);
        MapListAndTest(group, "List notification channels and their delivery status", "Queue a test notification for a channel");
        group.MapGet("/{id}", GetAsync).WithSummary("Get a notification channel");
        group.MapPut("/{id}", PutAsync)
            .WithSummary("Create or replace a notification channel")
            .WithRequestExample("""{"type":"slack","url":"https://hooks.slack.example/services/T0/B0/example","environments":["prod"]}""")
            .ProducesErrors(ApiError.VersionConflict, ApiError.ChannelsFull, ApiError.ChannelConfigured, ApiError.CredentialStore);
        group.MapDelete("/{id}", DeleteAsync)
            .WithSummary("Delete a notification channel. Its undelivered notifications are marked as failed")
            .ProducesErrors(ApiError.VersionConflict, ApiError.ChannelConfigured);
        MapListAndTest(
            routes.MapGroup("/api/v1/notification-connectors").RequireAuthorization(AccessPolicies.Admin),
            "List notification channels (earlier path)", "Queue a test notification (earlier path)");
    }

    private void MapListAndTest(RouteGroupBuilder group, string listSummary, string testSummary)
    {
        group.MapGet("", ListAsync).WithSummary(listSummary).WithQuery<NoQuery>();
        group.MapPost("/{id}/test", TestAsync)
            .WithSummary(testSummary)
            .AcceptsEmptyBody()
            .WithIdempotencyKey()
            .ProducesErrors(ApiError.ConnectorNotTestable);
    }

    private async Task<ApiResult<Page<NotificationConnectorView>>> ListAsync(ApiCaller caller, CancellationToken token)
    {
        await directory.RefreshAsync(token);
        var counts = await log.CountDeliveriesAsync(caller.Tenant, token);
        var views = directory.DescribeAll(caller.Tenant).Select(channel => NotificationConnectorView.Create(channel, counts));
        return new Page<NotificationConnectorView>([.. views], null);
    }

    private async Task<ApiResult<NotificationConnectorView>> GetAsync(string id, ApiCaller caller, CancellationToken token)
    {
        if (await FindAsync(id, caller, token) is not { } channel) return NamedResourceHelper.CreateNotFound("channel");
        var view = NotificationConnectorView.Create(channel, await log.CountDeliveriesAsync(caller.Tenant, token));
        if (view.Configured) return view;
        return view with { Saved = await editor.FindSettingsAsync(caller.Tenant, id, token) };
    }

    private async Task<ApiResult<NotificationConnectorView>> PutAsync(
        string id, NotificationChannelRequest request, ApiCaller caller, CancellationToken token)
    {
        var channel = request.ToChannel(id, directory.GetItems(caller.Tenant).GetValueOrDefault(id));
        var warnings = await tester.FindUnmatchedFiltersAsync(caller.Tenant, channel.Filter);
        var counts = await log.CountDeliveriesAsync(caller.Tenant, token);
        var author = caller.ToAuthor(request.Version);
        var result = request.KeepSecrets
            ? await editor.PutKeepingSecretsAsync(channel, request.ToSettings(), author)
            : await editor.PutChannelAsync(channel, request.ToSettings(), author);
        return ApiResults.From(result, saved => NotificationConnectorView.Create(directory.Describe(saved), counts) with { Warnings = warnings });
    }

    private async Task<ApiResult<NotificationConnectorView>> DeleteAsync(string id, ApiCaller caller, CancellationToken token)
    {
        var counts = await log.CountDeliveriesAsync(caller.Tenant, token);
        var pendingCount = counts.FirstOrDefault(count => count.Connector == NotificationChannel.QueuePrefix + id)?.Pending ?? 0;
        var result = await editor.RemoveChannelAsync(id, pendingCount, caller.ToAuthor());
        return ApiResults.From(result, removed => NotificationConnectorView.Create(directory.Describe(removed), counts));
    }

    private async Task<ApiResult<NotificationView>> TestAsync(string id, ApiCaller caller, CancellationToken token)
    {
        if (await FindAsync(id, caller, token) is not { } channel) return NamedResourceHelper.CreateNotFound("channel");
        return ApiResults.From(await tester.QueueTestAsync(caller.ToAuthor(), channel, caller.Idempotency?.Key, token));
    }

    private async Task<long?> GetCurrentVersionAsync(HttpContext context) =>
        (await FindAsync(NamedResourceHelper.GetResourceName(context), ApiCaller.From(context), context.RequestAborted))?.Version;

    private async Task<ConnectorDescription?> FindAsync(string name, ApiCaller caller, CancellationToken token)
    {
        await directory.RefreshAsync(token);
        return directory.DescribeAll(caller.Tenant).FirstOrDefault(channel => channel.Name == name);
    }
}
