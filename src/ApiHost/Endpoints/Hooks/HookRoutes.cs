using Cavra.Actors.ApiHost.Endpoints.Accounts;
using Cavra.Actors.ApiHost.Endpoints.Credentials;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Hooks;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Hooks;
using Cavra.Actors.Queries;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Hooks;

/// <summary>
/// Endpoints for webhooks (docs/guides/webhooks.md). Providers authenticate deliveries with the hook's secret instead of a token. Any
/// caller with read access can view hooks; only admins can change them.
/// </summary>
internal sealed class HookRoutes(
    IHookDirectory hooks,
    IHookStore store,
    HookEditor editor,
    ReceiveDelivery receive,
    TryDelivery trial,
    EnvironmentScope scope,
    IGrainFactory grains
)
{
    public void Map(IEndpointRouteBuilder routes)
    {
        routes.Post("/hooks/{id}", receive.Handle, new RouteDoc("Deliver alerts to a webhook. Authenticate with the webhook secret or a signature")
        {
            Status = 202,
            Answer = typeof(HookDelivery),
            Body = BodyDoc.Foreign,
            BodyExample = """{"alerts":[{"status":"firing","labels":{"alertname":"DiskFull"},"startsAt":"2026-01-31T12:00:00Z"}]}""",
        }).AllowAnonymous();
        var group = routes.MapGroup("/api/v1/hooks").RequireAuthorization(AccessPolicies.Read);
        group.GuardVersions(VersionOf);
        group.Get("", List, new RouteDoc("List webhooks") { Answer = typeof(Page<Hook>), Query = Field.Page });
        group.Get("/{id}", Show, new RouteDoc("Get a webhook") { Answer = typeof(Hook) });
        group.Get("/{id}/deliveries", Deliveries, new RouteDoc("List a webhook's deliveries and their outcomes, newest first")
        {
            Answer = typeof(Page<HookDelivery>),
            Query = Field.Page,
        });
        group.Get("/{id}/waiting", Waiting, new RouteDoc("List alerts that are queued because of a webhook's limits, in the order that they will start")
        {
            Answer = typeof(Page<HeldBackAlert>),
            Query = Field.Page,
        });
        group.Post("/{id}/test", Try, new RouteDoc("Test a webhook with a recorded delivery, without starting any runs")
        {
            Answer = typeof(HookTrial),
            Body = BodyDoc.Foreign,
            BodyExample = """{"alerts":[]}""",
        });
        Changes(group);
    }

    private void Changes(IEndpointRouteBuilder group)
    {
        group.Put("/{id}", Put, new RouteDoc("Create or replace a webhook. A new webhook's secret is returned only once")
        {
            Answer = typeof(SavedHook),
            Body = new("HookRequest", static body => HookBody.Read("", body)),
            BodyExample = HookBody.Example,
            Codes = [ApiError.VersionConflict, ApiError.HooksFull, ApiError.InsecureTransport],
        }).RequireAuthorization(AccessPolicies.Admin);
        group.Post("/{id}/secret", Rotate, new RouteDoc("Rotate a webhook's secret. The old secret stops working immediately")
        {
            Answer = typeof(SavedHook),
            Body = new("HookSecretRequest", static body => HookBody.SecretOf(body)),
            BodyExample = "{}",
            Codes = [ApiError.VersionConflict, ApiError.InsecureTransport],
        }).RequireAuthorization(AccessPolicies.Admin);
        group.Delete("/{id}/waiting", Drop, new RouteDoc("Discard all queued alerts without starting their runs") { Answer = typeof(DroppedAlerts) })
            .RequireAuthorization(AccessPolicies.Admin);
        group.Delete("/{id}", Remove, new RouteDoc("Delete a webhook and its deliveries. Its active runs continue")
        {
            Answer = typeof(Hook),
            Codes = [ApiError.VersionConflict],
        }).RequireAuthorization(AccessPolicies.Admin);
    }

    private async Task List(HttpContext context)
    {
        var tenant = Caller.Of(context).Actor.Tenant;
        var waiting = await store.Waiting(tenant, context.RequestAborted);
        var readable = new List<Hook>();
        foreach (var stored in hooks.Of(tenant).Values)
        {
            if (await scope.CanReadAsync(Caller.Of(context).Actor, stored.Hook)) readable.Add(With(stored.Hook, waiting));
        }

        await Paging.Answer(context, readable, h => h.Name);
    }

    private async Task Show(HttpContext context)
    {
        if (await Find(context) is { } hook)
            await Answer.Json(context, StatusCodes.Status200OK, With(hook, await store.Waiting(hook.Tenant, context.RequestAborted)));
    }

    private static Hook With(Hook hook, IReadOnlyDictionary<string, int> waiting) =>
        hook with { Waiting = waiting.GetValueOrDefault(hook.HookId) };

    private async Task Waiting(HttpContext context)
    {
        var query = new Query(context);
        var (limit, cursor) = (query.Limit, query.Cursor);
        if (!await query.IsGood() || await Find(context) is not { } hook) return;
        await Paging.Answer(context, async () =>
        {
            var page = await store.Waiting(hook.Tenant, hook.HookId, limit, cursor, context.RequestAborted);
            return new Page<HeldBackAlert>([.. page.Items.Select(HeldBackAlert.Of)], page.NextCursor);
        });
    }

    private async Task Drop(HttpContext context)
    {
        if (await Find(context) is not { } hook) return;
        var dropped = await grains.GetGrain<IHookReceiver>(hook.HookId).DropWaiting(Caller.ActorOf(context), RequestTrace.Of(context).TraceId);
        await Answer.Json(context, StatusCodes.Status200OK, new DroppedAlerts(dropped));
    }

    private async Task Deliveries(HttpContext context)
    {
        var query = new Query(context);
        var (limit, cursor) = (query.Limit, query.Cursor);
        if (!await query.IsGood() || await Find(context) is not { } hook) return;
        await Paging.Answer(context, () => store.Deliveries(hook.Tenant, hook.HookId, limit, cursor, context.RequestAborted));
    }

    private async Task Try(HttpContext context)
    {
        if (await Find(context) is { } hook) await trial.Handle(context, hook);
    }

    private async Task Put(HttpContext context)
    {
        if (!await CredentialRoutes.IsPrivate(context)) return;
        using var body = await RequestBody.Object(context);
        if (body is null) return;
        var (hook, secret, version) = HookBody.Read(Named.NameOf(context), body);
        if (!body.HasErrors) await HookStartCheck.Run(grains, Caller.ActorOf(context), hook, body);
        if (await body.IsGood(context)) await Write(context, await editor.Put(hook, secret, Named.AuthorOf(context, version)));
    }

    private async Task Rotate(HttpContext context)
    {
        if (!await CredentialRoutes.IsPrivate(context)) return;
        using var body = await RequestBody.Object(context, optional: true);
        if (body is null) return;
        var secret = HookBody.SecretOf(body);
        if (await body.IsGood(context)) await Write(context, await editor.Rotate(Named.NameOf(context), secret, Named.AuthorOf(context)));
    }

    private async Task Remove(HttpContext context) =>
        await Named.Write(context, await editor.Remove(Named.NameOf(context), Named.AuthorOf(context)), h => h.Hook);

    private async Task<Hook?> Find(HttpContext context)
    {
        var actor = Caller.Of(context).Actor;
        if (!hooks.Of(actor.Tenant).TryGetValue(Named.NameOf(context), out var hook)) await Named.Missing(context, "webhook");
        else if (await scope.CanReadAsync(actor, hook.Hook)) return hook.Hook;
        else await scope.WriteRefusalAsync(context, $"Webhook {hook.Name}");
        return null;
    }

    private async Task<long?> VersionOf(HttpContext context)
    {
        await hooks.Refresh(context.RequestAborted);
        return hooks.Of(Caller.Of(context).Actor.Tenant).GetValueOrDefault(Named.NameOf(context))?.Hook.Version;
    }

    private static Task Write(HttpContext context, Edit<StoredHook> edit) =>
        Named.Write(context, edit, h => new SavedHook(h.Hook, edit.Secret));
}
