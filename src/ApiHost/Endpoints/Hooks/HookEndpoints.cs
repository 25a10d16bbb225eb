using Cavra.Actors.ApiHost.Endpoints.Accounts;
using Cavra.Actors.ApiHost.Endpoints.Approvals;
using Cavra.Actors.ApiHost.Endpoints.Credentials;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Approvals;
using Cavra.Actors.Application.Credentials;
using Cavra.Actors.Application.Hooks;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Hooks;
using Cavra.Actors.Policy.Standing;
using Cavra.Actors.Queries;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Hooks;

/// <summary>
/// Endpoints for webhooks (docs/guides/webhooks.md). Providers authenticate deliveries with the hook's secret instead of a token. Any
/// caller with read access can view hooks; only admins can change them.
/// </summary>
internal sealed class HookEndpoints(
    IHookDirectory hooks,
    IHookStore store,
    HookEditor editor,
    HookDeliveryHandler deliveryHandler,
    HookTestHandler testHandler,
    EnvironmentAuthorizer environmentAuthorizer,
    TriggerAuthorizer triggers,
    GrantOfferBuilder offers,
    SecretInputProtector secretInputs,
    IGrainFactory grains
)
{
    // Also applied to each response, because a runbook can make an input secret after the webhook was saved.
    private readonly HookInputSealer _sealer = new(secretInputs);

    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapPost("/hooks/{id}", deliveryHandler.ReceiveDeliveryAsync,
            new RouteDoc("Deliver alerts to a webhook. Authenticate with the webhook secret or a signature")
            {
                Status = 202,
                ResponseType = typeof(HookDelivery),
                Body = RequestBodyDoc.External,
                BodyExample = """{"alerts":[{"status":"firing","labels":{"alertname":"DiskFull"},"startsAt":"2026-01-31T12:00:00Z"}]}""",
            }).AllowAnonymous();
        var group = routes.MapGroup("/api/v1/hooks").RequireAuthorization(AccessPolicies.Read);
        group.EnforceIfMatch(GetCurrentVersionAsync);
        group.MapGet("", ListHooksAsync,
            new RouteDoc("List webhooks") { ResponseType = typeof(Page<Hook>), QueryParameters = QueryParameterDoc.PagingParameters });
        group.MapGet("/{id}", GetHookAsync, new RouteDoc("Get a webhook") { ResponseType = typeof(Hook) });
        group.MapGet("/{id}/deliveries", ListDeliveriesAsync, new RouteDoc("List a webhook's deliveries and their outcomes, newest first")
        {
            ResponseType = typeof(Page<HookDelivery>),
            QueryParameters = QueryParameterDoc.PagingParameters,
        });
        group.MapGet("/{id}/waiting", ListWaitingAlertsAsync,
            new RouteDoc("List queued alerts in processing order. Alerts are queued when the webhook reaches its run limits")
            {
                ResponseType = typeof(Page<HeldBackAlert>),
                QueryParameters = QueryParameterDoc.PagingParameters,
            });
        group.MapPost("/{id}/test", TestHookAsync, new RouteDoc("Test a webhook with a recorded delivery, without starting any runs")
        {
            ResponseType = typeof(HookTrial),
            Body = RequestBodyDoc.External,
            BodyExample = """{"alerts":[]}""",
        });
        MapAdminEndpoints(group);
    }

    private void MapAdminEndpoints(IEndpointRouteBuilder group)
    {
        group.MapPut("/{id}", PutHookAsync, new RouteDoc("Create or replace a webhook. A new webhook's secret is returned only once")
        {
            ResponseType = typeof(SavedHook),
            Body = new("HookRequest", static body => HookBodyReader.Read("", body)),
            BodyExample = HookBodyReader.BodyExample,
            ErrorCodes = [ApiError.VersionConflict, ApiError.HooksFull, ApiError.InsecureTransport, ApiError.GrantWouldEnd],
        }).RequireAuthorization(AccessPolicies.EditRunbooks);
        group.MapPost("/{id}/secret", RotateSecretAsync, new RouteDoc("Rotate a webhook's secret. The old secret stops working immediately")
        {
            ResponseType = typeof(SavedHook),
            Body = new("HookSecretRequest", static body => HookBodyReader.ReadSecret(body)),
            BodyExample = "{}",
            ErrorCodes = [ApiError.VersionConflict, ApiError.InsecureTransport],
        }).RequireAuthorization(AccessPolicies.EditRunbooks);
        group.MapDelete("/{id}/waiting", DiscardWaitingAlertsAsync,
            new RouteDoc("Discard all queued alerts without starting runs for them") { ResponseType = typeof(DroppedAlerts) })
            .RequireAuthorization(AccessPolicies.EditRunbooks);
        group.MapDelete("/{id}", DeleteHookAsync, new RouteDoc("Delete a webhook and its deliveries. Its active runs continue")
        {
            ResponseType = typeof(Hook),
            ErrorCodes = [ApiError.VersionConflict],
        }).RequireAuthorization(AccessPolicies.EditRunbooks);
    }

    private async Task ListHooksAsync(HttpContext context)
    {
        var tenant = AuthenticatedCaller.FromContext(context).Actor.Tenant;
        var waitingCounts = await store.CountWaitingAlertsAsync(tenant, context.RequestAborted);
        var readable = new List<Hook>();
        foreach (var stored in hooks.GetItems(tenant).Values)
        {
            if (await environmentAuthorizer.CanReadAsync(AuthenticatedCaller.FromContext(context).Actor, stored.Hook)
                && await triggers.CanViewAsync(AuthenticatedCaller.FromContext(context).Actor, Trigger.FromHook(stored.Hook)))
                readable.Add(AddWaitingAlertCount(await _sealer.SealAsync(stored.Hook), waitingCounts));
        }

        await PaginationHelper.WritePageAsync(context, readable, h => h.Name);
    }

    private async Task GetHookAsync(HttpContext context)
    {
        if (await FindHookOrWriteProblemAsync(context) is { } hook)
            await ApiResponseWriter.WriteJsonAsync(context, StatusCodes.Status200OK,
                AddWaitingAlertCount(await _sealer.SealAsync(hook), await store.CountWaitingAlertsAsync(hook.Tenant, context.RequestAborted)));
    }

    private static Hook AddWaitingAlertCount(Hook hook, IReadOnlyDictionary<string, int> waitingCounts) =>
        hook with { Waiting = waitingCounts.GetValueOrDefault(hook.HookId) };

    private async Task ListWaitingAlertsAsync(HttpContext context)
    {
        var query = new QueryParameterReader(context);
        var (limit, cursor) = (query.Limit, query.Cursor);
        if (!await query.ValidateOrWriteProblemAsync() || await FindHookOrWriteProblemAsync(context) is not { } hook)
            return;
        await PaginationHelper.WritePageAsync(context, async () =>
        {
            var page = await store.ListWaitingAlertsAsync(hook.Tenant, hook.HookId, limit, cursor, context.RequestAborted);
            return new Page<HeldBackAlert>([.. page.Items.Select(HeldBackAlert.FromWaitingAlert)], page.NextCursor);
        });
    }

    private async Task DiscardWaitingAlertsAsync(HttpContext context)
    {
        var hook = await FindHookOrWriteProblemAsync(context);
        if (hook is null) return;
        var discardedCount = await grains.GetGrain<IHookReceiver>(hook.HookId)
            .DropWaitingAlertsAsync(AuthenticatedCaller.GetActorWithIpAddress(context), RequestTrace.GetOrCreate(context).TraceId);
        await ApiResponseWriter.WriteJsonAsync(context, StatusCodes.Status200OK, new DroppedAlerts(discardedCount));
    }

    private async Task ListDeliveriesAsync(HttpContext context)
    {
        var query = new QueryParameterReader(context);
        var (limit, cursor) = (query.Limit, query.Cursor);
        if (!await query.ValidateOrWriteProblemAsync() || await FindHookOrWriteProblemAsync(context) is not { } hook)
            return;
        await PaginationHelper.WritePageAsync(
            context, () => store.ListDeliveriesAsync(hook.Tenant, hook.HookId, limit, cursor, context.RequestAborted));
    }

    private async Task TestHookAsync(HttpContext context)
    {
        if (await FindHookOrWriteProblemAsync(context) is { } hook) await testHandler.TestDeliveryAsync(context, hook);
    }

    private async Task PutHookAsync(HttpContext context)
    {
        if (!await CredentialEndpoints.RequireSecureTransportAsync(context)) return;
        using var body = await RequestBodyReader.ReadJsonObjectAsync(context);
        if (body is null) return;
        var (hook, secret, version) = HookBodyReader.Read(NamedResourceHelper.GetResourceName(context), body);
        var actor = AuthenticatedCaller.FromContext(context).Actor;
        if (!body.HasErrors)
            await _sealer.ValidateAsync(hook with { Tenant = actor.Tenant }, body.Fail);
        if (!body.HasErrors)
            hook = await HookRuleProfileValidator.CompleteRulesAsync(grains, AuthenticatedCaller.GetActorWithIpAddress(context), hook, body);
        if (!body.HasErrors)
            await HookRuleInputValidator.ValidateAsync(grains, AuthenticatedCaller.GetActorWithIpAddress(context), hook, body);
        if (!await body.ValidateOrWriteProblemAsync(context)) return;
        hook = await _sealer.SealAsync(hook with { Tenant = actor.Tenant });
        var id = hooks.GetItems(actor.Tenant).GetValueOrDefault(hook.Name)?.Hook.HookId ?? "";
        var edited = hook with { Owner = actor.Person, HookId = id };
        var refusal = await triggers.CheckEditAsync(actor, edited) ?? await GrantEditGuard.CheckAsync(context, GrantHolder.FromHook(edited));
        if (refusal is not null)
            await ProblemResponseWriter.WriteAsync(context, refusal);
        else
            await WriteSavedHookAsync(context, await editor.PutHookAsync(hook, secret, NamedResourceHelper.GetAuthor(context, version)));
    }

    private async Task RotateSecretAsync(HttpContext context)
    {
        if (!await CredentialEndpoints.RequireSecureTransportAsync(context)) return;
        using var body = await RequestBodyReader.ReadJsonObjectAsync(context, optional: true);
        if (body is null) return;
        var secret = HookBodyReader.ReadSecret(body);
        if (await body.ValidateOrWriteProblemAsync(context))
            await WriteSavedHookAsync(context,
                await editor.RotateSecretAsync(NamedResourceHelper.GetResourceName(context), secret, NamedResourceHelper.GetAuthor(context)));
    }

    private async Task DeleteHookAsync(HttpContext context) =>
        await NamedResourceHelper.WriteEditResultAsync(
            context, await editor.RemoveHookAsync(NamedResourceHelper.GetResourceName(context), NamedResourceHelper.GetAuthor(context)), h => h.Hook);

    private async Task<Hook?> FindHookOrWriteProblemAsync(HttpContext context)
    {
        var actor = AuthenticatedCaller.FromContext(context).Actor;
        await NamedResourceHelper.RefreshIfMissingAsync(context, hooks);
        if (!hooks.GetItems(actor.Tenant).TryGetValue(NamedResourceHelper.GetResourceName(context), out var hook))
            await NamedResourceHelper.WriteNotFoundAsync(context, "webhook");
        else if (await environmentAuthorizer.CanReadAsync(actor, hook.Hook)) return hook.Hook;
        else await environmentAuthorizer.WriteOutOfScopeProblemAsync(context, $"Webhook {hook.Name}");
        return null;
    }

    private async Task<long?> GetCurrentVersionAsync(HttpContext context)
    {
        await hooks.RefreshAsync(context.RequestAborted);
        return hooks.GetItems(AuthenticatedCaller.FromContext(context).Actor.Tenant)
            .GetValueOrDefault(NamedResourceHelper.GetResourceName(context))?.Hook.Version;
    }

    private async Task WriteSavedHookAsync(HttpContext context, EditResult<StoredHook> edit)
    {
        var offered = edit.Item?.Hook is { } hook
            ? await offers.BuildAsync(hook.Tenant, GrantCoverage.HookPrefix + hook.Name, context.RequestAborted)
            : [];
        await NamedResourceHelper.WriteEditResultAsync(context, edit, h => new SavedHook(h.Hook, edit.Secret) { GrantOffers = offered });
    }
}
