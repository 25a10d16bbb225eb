using Cavra.Actors.ApiHost.Endpoints.Accounts;
using Cavra.Actors.ApiHost.Endpoints.Approvals;
using Cavra.Actors.ApiHost.Endpoints.Credentials;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.Requests;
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
        routes.MapPost("/hooks/{id}", deliveryHandler.ReceiveDeliveryAsync)
            .WithSummary("Deliver alerts to a webhook. Authenticate with the webhook secret or a signature")
            .AcceptsAnyJson()
            .WithRequestExample("""{"alerts":[{"status":"firing","labels":{"alertname":"DiskFull"},"startsAt":"2026-01-31T12:00:00Z"}]}""")
            .WithStatus(StatusCodes.Status202Accepted).ProducesJson<HookDelivery>()
            .AllowAnonymous();
        var group = routes.MapGroup("/api/v1/hooks").RequireAuthorization(AccessPolicies.Read);
        group.EnforceIfMatch(GetCurrentVersionAsync);
        group.MapGet("", ListAsync).WithSummary("List webhooks");
        group.MapGet("/{id}", GetAsync).WithSummary("Get a webhook");
        group.MapGet("/{id}/deliveries", ListDeliveriesAsync).WithSummary("List a webhook's deliveries and their outcomes, newest first");
        group.MapGet("/{id}/waiting", ListWaitingAlertsAsync)
            .WithSummary("List queued alerts in processing order. Alerts are queued when the webhook reaches its run limits");
        group.MapPost("/{id}/test", TestAsync)
            .WithSummary("Test a webhook with a recorded delivery, without starting any runs")
            .AcceptsAnyJson().WithRequestExample("""{"alerts":[]}""");

        var editors = group.MapGroup("").RequireAuthorization(AccessPolicies.EditRunbooks);
        editors.MapPut("/{id}", PutAsync)
            .WithSummary("Create or replace a webhook. A new webhook's secret is returned only once")
            .WithGuard(SecureTransportGuard.Check).WithRequestExample(HookRequest.Example)
            .ProducesErrors(ApiError.HooksFull, ApiError.InsecureTransport, ApiError.GrantWouldEnd);
        editors.MapPost("/{id}/secret", RotateSecretAsync)
            .WithSummary("Rotate a webhook's secret. The old secret stops working immediately")
            .WithGuard(SecureTransportGuard.Check).AllowEmptyBody().WithRequestExample("{}")
            .ProducesErrors(ApiError.InsecureTransport);
        editors.MapDelete("/{id}/waiting", DiscardWaitingAlertsAsync).WithSummary("Discard all queued alerts without starting runs for them");
        editors.MapDelete("/{id}", DeleteAsync).WithSummary("Delete a webhook and its deliveries. Its active runs continue");
    }

    private async Task<ApiResult<Page<Hook>>> ListAsync(Query<PageQuery> query, ApiCaller caller, CancellationToken token)
    {
        var waitingCounts = await store.CountWaitingAlertsAsync(caller.Tenant, token);
        List<Hook> readable = [];
        foreach (var hook in hooks.GetItems(caller.Tenant).Values.Select(stored => stored.Hook))
        {
            if (await environmentAuthorizer.CanReadAsync(caller.Actor, hook) && await triggers.CanViewAsync(caller.Actor, Trigger.FromHook(hook)))
                readable.Add(await DescribeAsync(hook, waitingCounts));
        }

        return PaginationHelper.ToPage(readable, hook => hook.Name, query.Value);
    }

    private async Task<ApiResult<Hook>> GetAsync(string id, ApiCaller caller, CancellationToken token)
    {
        var found = await FindAsync(id, caller, token);
        if (found.Item is not { } hook) return found.Refusal!;
        return await DescribeAsync(hook, await store.CountWaitingAlertsAsync(hook.Tenant, token));
    }

    private async Task<ApiResult<Page<HeldBackAlert>>> ListWaitingAlertsAsync(
        string id, Query<PageQuery> query, ApiCaller caller, CancellationToken token)
    {
        var found = await FindAsync(id, caller, token);
        if (found.Item is not { } hook) return found.Refusal!;
        return await PaginationHelper.ReadPageAsync(async () =>
        {
            var page = await store.ListWaitingAlertsAsync(hook.Tenant, hook.HookId, query.Value.Limit, query.Value.Cursor, token);
            return new Page<HeldBackAlert>([.. page.Items.Select(HeldBackAlert.FromWaitingAlert)], page.NextCursor);
        });
    }

    private async Task<ApiResult<DroppedAlerts>> DiscardWaitingAlertsAsync(string id, ApiCaller caller, CancellationToken token)
    {
        var found = await FindAsync(id, caller, token);
        if (found.Item is not { } hook) return found.Refusal!;
        return new DroppedAlerts(await grains.GetGrain<IHookReceiver>(hook.HookId).DropWaitingAlertsAsync(caller.Actor, caller.TraceId));
    }

    private async Task<ApiResult<Page<HookDelivery>>> ListDeliveriesAsync(
        string id, Query<PageQuery> query, ApiCaller caller, CancellationToken token)
    {
        var found = await FindAsync(id, caller, token);
        if (found.Item is not { } hook) return found.Refusal!;
        return await PaginationHelper.ReadPageAsync(
            () => store.ListDeliveriesAsync(hook.Tenant, hook.HookId, query.Value.Limit, query.Value.Cursor, token));
    }

    private async Task<ApiResult<HookTrial>> TestAsync(string id, ApiCaller caller, HttpContext context)
    {
        var found = await FindAsync(id, caller, context.RequestAborted);
        return found.Item is { } hook ? await testHandler.TestDeliveryAsync(context, hook) : found.Refusal!;
    }

    private async Task<ApiResult<SavedHook>> PutAsync(string id, HookRequest request, RequestErrors errors, ApiCaller caller, HttpContext context)
    {
        var hook = await HookValidator.ValidateAsync(grains, _sealer, caller.Actor, request.ToHook(id) with { Tenant = caller.Tenant }, errors);
        if (errors.HasErrors) return errors.ToRefusal();
        hook = await _sealer.SealAsync(hook);
        var hookId = hooks.GetItems(caller.Tenant).GetValueOrDefault(id)?.Hook.HookId ?? "";
        var edited = hook with { Owner = caller.Actor.Person, HookId = hookId };
        var refusal = await triggers.CheckEditAsync(caller.Actor, edited) ?? await GrantEditGuard.CheckAsync(context, GrantHolder.FromHook(edited));
        if (refusal is not null) return refusal;
        return await AddOffersAsync(await editor.PutHookAsync(hook, request.Secret, caller.ToAuthor(request.Version)), context.RequestAborted);
    }

    private async Task<ApiResult<SavedHook>> RotateSecretAsync(string id, HookSecretRequest request, ApiCaller caller, CancellationToken token) =>
        await AddOffersAsync(await editor.RotateSecretAsync(id, request.Secret, caller.ToAuthor()), token);

    private async Task<ApiResult<Hook>> DeleteAsync(string id, ApiCaller caller) =>
        ApiResults.From(await editor.RemoveHookAsync(id, caller.ToAuthor()), stored => stored.Hook);

    private async Task<EditResult<Hook>> FindAsync(string id, ApiCaller caller, CancellationToken token)
    {
        // Another server may have stored it just now.
        if (!hooks.GetItems(caller.Tenant).ContainsKey(id)) await hooks.RefreshAsync(token);
        if (!hooks.GetItems(caller.Tenant).TryGetValue(id, out var stored)) return new(null, NamedResourceHelper.CreateNotFound("webhook"));
        if (await environmentAuthorizer.CanReadAsync(caller.Actor, stored.Hook)) return new(stored.Hook);
        return new(null, environmentAuthorizer.CreateOutOfScopeRefusal(caller.Actor, $"Webhook {stored.Name}"));
    }

    private async Task<long?> GetCurrentVersionAsync(HttpContext context)
    {
        await hooks.RefreshAsync(context.RequestAborted);
        return hooks.GetItems(ApiCaller.From(context).Tenant).GetValueOrDefault(NamedResourceHelper.GetResourceName(context))?.Hook.Version;
    }

    private async Task<Hook> DescribeAsync(Hook hook, IReadOnlyDictionary<string, int> waitingCounts) =>
        await _sealer.SealAsync(hook) with { Waiting = waitingCounts.GetValueOrDefault(hook.HookId) };

    private async Task<ApiResult<SavedHook>> AddOffersAsync(EditResult<StoredHook> edit, CancellationToken token)
    {
        var offered = edit.Item?.Hook is { } hook ? await offers.BuildAsync(hook.Tenant, GrantCoverage.HookPrefix + hook.Name, token) : [];
        return ApiResults.From(edit, stored => new SavedHook(stored.Hook, edit.Secret) { GrantOffers = offered });
    }
}
