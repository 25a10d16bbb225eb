using Cavra.Actors.Accounts;
using Cavra.Actors.ApiHost.Hosting;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.ApiHost.Http.OpenApi;
using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Application.Approvals;
using Cavra.Actors.Application.Clock;
using Cavra.Actors.Application.People;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Application.SinglePerson;
using Cavra.Actors.Domain.Accounts;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Queries;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Accounts;

/// <summary>
/// Endpoints for service accounts (docs/guides/sign-in.md). Any caller with read access can view accounts; only admins can change
/// them.
/// </summary>
internal sealed class ServiceAccountEndpoints(
    IAccountStore store,
    IAccountDirectory directory,
    ServiceAccountEditor editor,
    AccessRevoker revoker,
    AccountTokenEndpoints tokenEndpoints,
    PolicyDataProvider policy,
    AccountOwnerChecker owners,
    ApiSettings settings,
    WallClock clock
)
{
    private static readonly RequestBodyDoc ReasonBodyDoc = new("AccountReason", static body => ReadReasonField(body));

    public void Map(IEndpointRouteBuilder routes)
    {
        routes
            .MapGet("/api/v1/me", GetCurrentCallerAsync,
                new RouteDoc("Get the authenticated user or service account. For a service account, the response includes its permissions") { ResponseType = typeof(MeAnswer) })
            .RequireAuthorization(AccessPolicies.Read);
        tokenEndpoints.Map(routes);
        var group = routes.MapGroup("/api/v1/accounts").RequireAuthorization(AccessPolicies.Read);
        group.EnforceIfMatch(async context => (await FindAccountAsync(context))?.Version);
        MapAccountEndpoints(group);
        MapAiAgentEndpoints(group);
    }

    private void MapAccountEndpoints(IEndpointRouteBuilder group)
    {
        group.MapGet("", ListAccountsAsync, new RouteDoc("List service accounts, sorted by name")
        {
            ResponseType = typeof(Page<ServiceAccount>),
            QueryParameters = QueryParameterDoc.PagingParameters
        });
        group.MapGet("/{id}", GetAccountAsync,
            new RouteDoc("Get a service account and its tokens. Token values are never returned") { ResponseType = typeof(ServiceAccount) });
        group.MapTypedGet("/{id}/owner", CheckOwnerAsync, new RouteDoc("Check whether a service account's owner is a known person"));
        group
            .MapPut(
                "/{id}",
                PutAccountAsync,
                new RouteDoc("Create or replace a service account. Existing tokens remain valid")
                {
                    ResponseType = typeof(ServiceAccount),
                    Body = new(
                        "AccountRequest", body => AccountRequestParser.ReadAccount("", body, Actor.ForSystem(new("")), clock.Time.GetUtcNow())),
                    BodyExample = """{"kind":"agent","owner":"olga","runbooks":["rb-disk-*"],"environments":["dev"],"starts_per_day":20}""",
                    ErrorCodes = [ApiError.VersionConflict, ApiError.AccountsFull],
                }
            )
            .RequireAuthorization(AccessPolicies.Admin);
        group
            .MapDelete("/{id}", DeleteAccountAsync, new RouteDoc("Delete a service account and its tokens") { ResponseType = typeof(ServiceAccount) })
            .RequireAuthorization(AccessPolicies.Admin);
        group
            .MapPost("/{id}/enable", EnableAccountAsync, new RouteDoc("Enable a service account") { ResponseType = typeof(ServiceAccount) })
            .RequireAuthorization(AccessPolicies.Admin);
        group
            .MapPost(
                "/{id}/disable",
                DisableAccountAsync,
                new RouteDoc("Disable a service account. Its tokens are rejected until it is enabled again, and its runs that have changed nothing are withdrawn")
                {
                    ResponseType = typeof(ServiceAccount),
                    Body = ReasonBodyDoc,
                    BodyExample = """{"reason":"token seen in a public log"}""",
                }
            )
            .RequireAuthorization(AccessPolicies.Admin);
    }

    private void MapAiAgentEndpoints(IEndpointRouteBuilder group)
    {
        group.MapGet("/agents", GetAiAgentStopStatusAsync,
            new RouteDoc("Check whether requests from AI agents are blocked, and why") { ResponseType = typeof(AgentStopAnswer) });
        group.MapPost("/agents/stop", StopAiAgentsAsync, new RouteDoc("Block all requests from the tenant's AI agents. Their active runs continue")
        {
            ResponseType = typeof(AgentStopAnswer),
            Body = ReasonBodyDoc,
            BodyExample = """{"reason":"agents restart the same service repeatedly"}""",
        }).RequireAuthorization(AccessPolicies.Admin);
        group.MapPost("/agents/resume", ResumeAiAgentsAsync,
            new RouteDoc("Allow requests from the tenant's AI agents again") { ResponseType = typeof(AgentStopAnswer) })
            .RequireAuthorization(AccessPolicies.Admin);
    }

    private async Task GetCurrentCallerAsync(HttpContext context)
    {
        if (!await new QueryParameterReader(context).ValidateOrWriteProblemAsync()) return;
        var caller = AuthenticatedCaller.FromContext(context);
        var actor = caller.Actor;
        var account = ServiceAccount.GetAccountName(actor) is { } name
            ? (await store.LoadRegistryAsync(actor.Tenant, context.RequestAborted)).Items.GetValueOrDefault(name)
            : null;
        await ApiResponseWriter.WriteJsonAsync(context, StatusCodes.Status200OK, new MeAnswer
        {
            TicketUrl = settings.TicketUrl,
            AllowsStandingApprovals = policy.GetForTenant(actor.Tenant).Settings.AllowsStandingApprovals,
            SinglePerson = await context.RequestServices.GetRequiredService<SinglePersonMode>().IsActiveAsync(actor.Tenant),
            ProposalProblem = await context.RequestServices.GetRequiredService<DeciderDirectory>()
                .DescribeMissingAdminAsync(actor.Tenant, actor.Person),
            Subject = actor.Subject,
            Tenant = actor.Tenant.Value,
            Roles = actor.Roles,
            Source = actor.Source,
            Owner = actor.Owner,
            ExpiresAt = caller.TokenExpiresAt,
            Account = account,
        });
    }

    // Read from the store, not the cache: a token's last use and the count of starts in the past day change with every request.
    private async Task ListAccountsAsync(HttpContext context) =>
        await PaginationHelper.WritePageAsync(context,
            (await store.LoadRegistryAsync(AuthenticatedCaller.FromContext(context).Actor.Tenant, context.RequestAborted)).Items.Values, a => a.Name);

    private async Task GetAccountAsync(HttpContext context) =>
        await NamedResourceHelper.WriteItemOrNotFoundAsync(context, await FindAccountAsync(context), "account");

    private async Task<ServiceAccount?> FindAccountAsync(HttpContext context) =>
        (await store.LoadRegistryAsync(AuthenticatedCaller.FromContext(context).Actor.Tenant, context.RequestAborted)).Items.GetValueOrDefault(
            NamedResourceHelper.GetResourceName(context));

    private async Task PutAccountAsync(HttpContext context)
    {
        using var body = await RequestBodyReader.ReadJsonObjectAsync(context);
        if (body is null) return;
        var (account, isReadOnly, version) = AccountRequestParser.ReadAccount(
            NamedResourceHelper.GetResourceName(context), body, AuthenticatedCaller.FromContext(context).Actor, clock.Time.GetUtcNow());
        if (await FindOwnerErrorAsync(context, account.Owner) is { } error) body.Fail("owner", error);
        if (await body.ValidateOrWriteProblemAsync(context))
            await NamedResourceHelper.WriteEditResultAsync(
                context, await editor.PutAccountAsync(account, NamedResourceHelper.GetAuthor(context, version), isReadOnly));
    }

    private async Task<string?> FindOwnerErrorAsync(HttpContext context, string owner)
    {
        var caller = AuthenticatedCaller.FromContext(context).Actor;
        if (settings.IsDevelopment || owner == caller.Person || (await FindAccountAsync(context))?.Owner == owner) return null;
        return await owners.FindErrorAsync(caller.Tenant, owner, hasProvider: !settings.HasOnlyBuiltInAccounts);
    }

    private async Task<ApiResult<AccountOwner>> CheckOwnerAsync(HttpContext context)
    {
        if (await FindAccountAsync(context) is not { } account) return NamedResourceHelper.CreateNotFound("account");
        var tenant = AuthenticatedCaller.FromContext(context).Actor.Tenant;
        return new AccountOwner(account.Owner, settings.IsDevelopment ? null : await owners.FindWarningAsync(tenant, account.Owner));
    }

    private async Task DeleteAccountAsync(HttpContext context) =>
        await RevokeAndWriteAsync(
            context, await editor.RemoveAccountAsync(NamedResourceHelper.GetResourceName(context), NamedResourceHelper.GetAuthor(context)));

    private async Task EnableAccountAsync(HttpContext context) =>
        await NamedResourceHelper.WriteEditResultAsync(
            context, await editor.EnableAccountAsync(NamedResourceHelper.GetResourceName(context), NamedResourceHelper.GetAuthor(context)));

    private async Task DisableAccountAsync(HttpContext context)
    {
        if (await ReadReasonOrWriteProblemAsync(context) is { } reason)
            await RevokeAndWriteAsync(context,
                await editor.DisableAccountAsync(NamedResourceHelper.GetResourceName(context), reason, NamedResourceHelper.GetAuthor(context)));
    }

    private async Task RevokeAndWriteAsync(HttpContext context, EditResult<ServiceAccount> removed)
    {
        if (removed is { Refusal: null, Item: { } account })
        {
            var revoked = await revoker.RevokeAsync(NamedResourceHelper.GetAuthor(context), CancellationToken.None);
            removed = new(account with { Ended = revoked.Ended, ContinuingRuns = revoked.ContinuingRuns });
        }

        await NamedResourceHelper.WriteEditResultAsync(context, removed);
    }

    private async Task GetAiAgentStopStatusAsync(HttpContext context)
    {
        if (!await new QueryParameterReader(context).ValidateOrWriteProblemAsync()) return;
        await ApiResponseWriter.WriteJsonAsync(context, StatusCodes.Status200OK,
            AgentStopAnswer.FromStop(directory.GetAiAgentStop(AuthenticatedCaller.FromContext(context).Actor.Tenant)));
    }

    private async Task StopAiAgentsAsync(HttpContext context)
    {
        if (await ReadReasonOrWriteProblemAsync(context) is { } reason)
            await ApiResponseWriter.WriteJsonAsync(context, StatusCodes.Status200OK,
                AgentStopAnswer.FromStop(await editor.SetAiAgentStopAsync(reason, NamedResourceHelper.GetAuthor(context))));
    }

    private async Task ResumeAiAgentsAsync(HttpContext context) =>
        await ApiResponseWriter.WriteJsonAsync(context, StatusCodes.Status200OK,
            AgentStopAnswer.FromStop(await editor.SetAiAgentStopAsync(null, NamedResourceHelper.GetAuthor(context))));

    private static async ValueTask<string?> ReadReasonOrWriteProblemAsync(HttpContext context)
    {
        using var body = await RequestBodyReader.ReadJsonObjectAsync(context);
        if (body is null) return null;
        var reason = ReadReasonField(body);
        return await body.ValidateOrWriteProblemAsync(context) ? reason : null;
    }

    private static string? ReadReasonField(JsonBody body) =>
        body.ReadMaskedString("reason", "The reason", ServiceAccountRules.MaxTextLength, required: true);
}
